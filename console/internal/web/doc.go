// Package web is what all subjects of the console share. It knows requests, people, rights and rendering, and imports
// no subject.
//
//	request -> who sent it (Sessions) -> his roles (Rights) -> the Endpoint of a Subject
//	        -> its result, as a page within the frame or as JSON below /api/v1
//
// A subject keeps those services of a Core that it needs:
//
//	Setup     which tenant an owner has, and which settings
//	Rights    who somebody is, which owners he sees, and what he may change
//	Gate      saves changes, if the visitor may make all of them; nothing else writes to the Book
//	Sessions  cookies and links, which are sealed, so that any pod can read those of another
//	Turns     places for requests of which only a few may run at once
//	Log       the audit trail, and our own faults
//
// The types that package console has released are declared here, as subjects cannot import that. What else the console
// asks of a Site is declared in package backend, and has a default here.
package web
