package sender

import (
	"bytes"
	"cmp"
	"net/mail"
	"slices"
	"strings"
	"time"

	"sluice/filter"
	"sluice/mail/dkim"
	"sluice/mail/wire"
	"sluice/stream/mime"
)

// An Arrival is what a site's own servers have noted in the header of a message that they stored.
type Arrival struct {
	// Entry is the position of the Received field by which the message came in, or -1. The site has written that field
	// and all above it.
	Entry int
	// Outside reports that this field names a client on the Internet.
	Outside bool
	Time    time.Time // of the topmost Received field that has one; else zero
	// Identities are the results of authentication. Without any, nobody knows whether the message was authenticated.
	Identities []filter.Identity
	Envelope   filter.Envelope // has the reverse-path that SPF was checked for
}

// ReadArrival reads the header of a stored message. hostname is this installation's.
//
// Anybody can write Authentication-Results. So only those count that stand above the entry or, as Google's and
// Sluice's do, right below it in the name of the site, which removes forgeries of them (RFC 8601 section 5).
func ReadArrival(header []mime.Field, hostname string) Arrival {
	a, server, next := Arrival{Entry: -1}, "", len(header)
	microsoft, hops := false, 0
	for i, f := range header {
		if !isField(f, "Received") {
			continue
		}
		hops++
		if a.Outside || hops > mostHops {
			next = i
			break
		}
		value := string(f.Value[:min(len(f.Value), longestReceived)])
		words := splitWords(value)
		if a.Time.IsZero() {
			a.Time, _ = mail.ParseDate(strings.Join(strings.Fields(value[strings.LastIndexByte(value, ';')+1:]), " "))
		}
		a.Entry, server = i, findServer(words)
		microsoft = microsoft || hops == 1 && server == "outlook.com"
		if len(words) > 0 && words[0].is("from") {
			h := parseHop(words[1:])
			a.Outside = h.Addr.IsGlobalUnicast() && !h.Addr.IsPrivate() && (h.Helo == "" || filter.RegisteredDomain(h.Helo) != server)
		}
	}
	above, below := header[:a.Entry+1], header[a.Entry+1:next]
	switch first := slices.IndexFunc(header, isResults); {
	case first < 0:
	case microsoft, a.Entry < 0: // QUIRK: Microsoft 365's own hops look like strangers', and its results have no name
		a.addResults(header[first].Value)
	case first < a.Entry:
		a.addResultsOf(above, nameService(header[first].Value))
	default:
		a.addResultsOf(below, server, filter.RegisteredDomain(dkim.Domain(hostname)))
	}
	if at := slices.IndexFunc(above, func(f mime.Field) bool { return isField(f, "Received-SPF") }); at >= 0 {
		a.addResults(append([]byte("spf="), bytes.TrimSpace(bytes.ReplaceAll(above[at].Value, []byte(";"), []byte(" ")))...))
	}
	return a
}

func isField(f mime.Field, name string) bool { return bytes.EqualFold(f.Name, []byte(name)) }

func isResults(f mime.Field) bool { return isField(f, "Authentication-Results") }

// findServer returns the registered domain of the server that has written a Received field, or "".
func findServer(words []word) string {
	if at := slices.IndexFunc(words, func(w word) bool { return w.is("by") }); at >= 0 && at+1 < len(words) {
		return filter.RegisteredDomain(strings.TrimSuffix(words[at+1].text, ";"))
	}
	return ""
}

// nameService returns the registered domain of the authserv-id of an Authentication-Results field (RFC 8601 section 2.2).
func nameService(value []byte) string {
	id, _, _ := bytes.Cut(value, []byte(";"))
	if words := splitWords(string(id)); len(words) > 0 {
		return cmp.Or(filter.RegisteredDomain(words[0].text), words[0].text)
	}
	return ""
}

// addResultsOf adds the results in those of the fields that one of the services has written.
func (a *Arrival) addResultsOf(fields []mime.Field, services ...string) {
	for _, f := range fields {
		if isResults(f) && slices.Contains(services, nameService(f.Value)) {
			a.addResults(f.Value)
		}
	}
}

// addResults adds the results for SPF, DKIM and DMARC in the value of an Authentication-Results field. Parsers that
// follow the grammar refuse what Microsoft and Google write.
func (a *Arrival) addResults(value []byte) {
	var bare strings.Builder
	for _, w := range splitWords(string(value[:min(len(value), 2*longestReceived)])) {
		if !w.comment {
			bare.WriteString(w.text + " ")
		}
	}
	for result := range strings.SplitSeq(bare.String(), ";") {
		words := strings.Fields(result)
		if len(words) == 0 || len(a.Identities) == mostHops {
			continue
		}
		var i filter.Identity
		i.Method, i.Result, _ = strings.Cut(words[0], "=")
		names, known := domainProperties[i.Method]
		if !known {
			continue
		}
		address := findProperty(words[1:], names)
		i.Domain = dkim.Domain(address[strings.LastIndexByte(address, '@')+1:])
		i.Authenticates = i.Result == "pass" && i.Domain != ""
		if i.Method == "spf" && a.Envelope.From.IsNull() {
			a.Envelope.From, _ = wire.ParsePath(address) // Microsoft notes only the domain
		}
		a.Identities = append(a.Identities, i)
	}
}

// domainProperties has the properties that name the domain of each method's result, the better one first.
var domainProperties = map[string][]string{
	"spf":   {"smtp.mailfrom=", "envelope-from=", "smtp.helo="},
	"dkim":  {"header.d=", "header.i="},
	"dmarc": {"header.from="},
}

func findProperty(words, names []string) string {
	for _, name := range names {
		for _, w := range words {
			if value, is := strings.CutPrefix(w, name); is {
				return strings.Trim(value, `"<>`)
			}
		}
	}
	return ""
}
