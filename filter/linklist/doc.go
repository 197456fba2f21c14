// Package linklist finds links that are on lists of phishing and malware, which an operator names by URL.
//
//	server or file --> fetch --> readEdition --> Set (the last good edition of each list)
//	filter.Links --> Module --> links.listed
//
// Lists are fetched in the background, so no message waits for one, and no server learns of a message's links.
// An edition has only a hash of each entry.
//
// Lists have mistakes, and name hosts that many people share. So an entry is weighed when a link matches it, by the
// domains that are ours and the shared hosts that are known at that time.
package linklist
