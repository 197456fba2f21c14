// Package encryption encrypts outgoing mail to the keys that an operator has named, and opens incoming
// PGP/MIME mail so that modules can scan it.
//
//	key.go        reads OpenPGP keys and S/MIME certificates, and says how long they last
//	directory.go  which recipient has which key, and the step that replaces his copy
//	entity.go     divides a message into what stays readable and what is encrypted
//	encrypt.go    PGP/MIME (RFC 3156) and S/MIME (RFC 8551)
//	already.go    recognises mail that is encrypted already
//	open.go       private keys, and decryption in two passes
//	module.go     the module that shows decrypted content to the others
//
// It looks for no keys, verifies no signatures, and never changes incoming mail.
package encryption
