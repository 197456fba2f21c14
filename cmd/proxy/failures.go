package main

import (
	"fmt"
	"net/http"

	"sluice/console"
)

// Incomplete reports whether this pod has stores, and has not got people's changes from them or from
// another pod yet. The console asks it.
func (s site) Incomplete() bool { return s.Durable() && s.book.Incomplete() }

// withRecords refuses requests while people's changes may be missing from the answer.
func (p *program) withRecords(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if (site{p}).Incomplete() {
			answer(w, http.StatusServiceUnavailable, "what people have changed is not known yet: no store and no other pod has answered")
			return
		}
		h(w, r)
	}
}

// quietProblems returns the failures in spite of which mail flows: of DNS lists, and of new
// certificates.
func (p *program) quietProblems(conf *loaded) (all []console.Problem) {
	if conf.built.Lists != nil {
		for _, name := range conf.built.Lists.Off() {
			all = append(all, console.Problem{
				What:   fmt.Sprintf("The DNS list %s does not work, and is not asked for now", name),
				Remedy: "Mail is judged without it. The log and \"sluice check-config --connect\" say why.", Soon: true,
			})
		}
	}
	if why := p.badCertificate.Load(); why != nil {
		all = append(all, console.Problem{
			What:   "A certificate's files have changed, and cannot be used: " + *why,
			Remedy: "Correct the files. All certificates stay as they were until then.", Soon: true,
		})
	}
	return all
}
