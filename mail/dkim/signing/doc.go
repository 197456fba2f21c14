// Package signing has the DKIM keys of an installation, and chooses those that sign a message.
// Package dkim makes the signatures.
//
//	key.go      reads and makes keys, and writes their records
//	keyring.go  which keys sign for a domain
//	added.go    keys that tenants add at run time
//	watch.go    asks the DNS which keys it has: at the start, after a reload and hourly
//	records.go  whether the SPF, DKIM, DMARC and PTR records of senders fit, for check-config
//	domain.go   the same for one domain, for the console
//
// Pods share nothing here: each asks the DNS, and any key that it confirms is as good as another.
package signing
