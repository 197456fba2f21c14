package stream

import (
	"sluice/filter"
	"sluice/mail/dkim"
)

// A RecordAuth has results of RFC 8601 section 2.7, such as "pass". "" means not checked.
type RecordAuth struct {
	SPF, DKIM, DMARC string
	DKIMDomain       string // of the best signature, which DKIM is about; foreign text
}

// recordAuth fills in what the modules have found out about the sender.
func (tx *transaction) recordAuth(r *Record) {
	r.Auth = summarizeAuth(tx.run.Identities(), r.Author.Address.Domain)
	if r.Auth.DKIM == "" && r.Auth.DMARC != "" {
		r.Auth.DKIM = "none" // DMARC follows the signatures, and only a signature has an identity
	}
}

// summarizeAuth returns one result for each method. author is the domain in From.
func summarizeAuth(all []filter.Identity, author string) (a RecordAuth) {
	best := -1
	for _, i := range all {
		switch i.Method {
		case "spf":
			a.SPF = i.Result
		case "dmarc":
			a.DMARC = i.Result
		case "dkim":
			if rank := rankSignature(&i, author); rank > best {
				best, a.DKIM, a.DKIMDomain = rank, i.Result, i.Domain
			}
		}
	}
	return a
}

// rankSignature puts a valid signature above one that may be valid, and that above all others. Among equals the
// author's own is the best.
func rankSignature(i *filter.Identity, author string) (rank int) {
	switch dkim.Status(i.Result) {
	case dkim.Pass:
		rank = 4
	case dkim.TempError:
		rank = 2
	}
	if i.Domain != "" && (i.Domain == author || filter.RegisteredDomain(i.Domain) == filter.RegisteredDomain(author)) {
		rank++
	}
	return rank
}
