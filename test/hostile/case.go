package hostile

import (
	"slices"
	"sync"
)

// A Case is one message with the result that a filter must reach.
type Case struct {
	// Row numbers the kinds of tricks. The comment of each function that returns cases names its kind.
	Row     int
	Name    string // unique together with Row
	Message []byte
	Want    Want
}

// A Want is the result for a message under the default policy.
type Want struct {
	// Found means that the filter finds EICAR, perhaps with blanks after it, as the content of a
	// part, and treats the message as one that carries it openly.
	Found bool
	// Or lists rules, one of which may be reported instead of Found.
	Or []string
	// Refused means that the client gets a 5xx, for any reason.
	Refused bool
	// Marked means that the message is at least tagged.
	Marked bool
	// Rules lists rules that must all be among the findings.
	Rules []string
	// Link is a URL that must be reported, after all redirects are unwrapped.
	Link string
}

// Cases returns all cases, in the order of their rows. All callers get the same slice,
// since packing the archives takes a second, and many with the race detector.
var Cases = sync.OnceValue(func() []Case {
	return slices.Concat(
		fieldCases(), boundaryCases(), outsideCases(), headerEndCases(), octetCases(),
		base64Cases(), printableCases(), encodingCases(), embeddedCases(), tnefCases(),
		nestedCases(), externalCases(), charsetCases(), nameCases(), typeCases(),
		zipCases(), zipLieCases(), polyglotCases(), archiveCases(), unsupportedCases(), encryptedCases(),
		macroCases(), officeCases(), pdfCases(), htmlCases(), cryptoCases(), linkCases(),
		viewCases(), programCases(), fileCases(), spellingCases(), tradeCases(),
	)
})

// found wants EICAR to be found, and all of the rules.
func found(rules ...string) Want { return Want{Found: true, Refused: true, Rules: rules} }

// foundOr wants EICAR to be found, or one of the rules.
func foundOr(rules ...string) Want { return Want{Found: true, Or: rules} }

// refused wants a 5xx, and all of the rules.
func refused(rules ...string) Want { return Want{Refused: true, Rules: rules} }

// noted wants all of the rules.
func noted(rules ...string) Want { return Want{Rules: rules} }

// linked wants the URL to be reported, and all of the rules.
func linked(url string, rules ...string) Want { return Want{Link: url, Rules: rules} }
