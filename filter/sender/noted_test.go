package sender

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sluice/stream/mime"
)

const (
	storedBy = "Received: from mx.y.test by store.y.test with LMTP; 2 Mar 2026 10:00:00 +0000\n"
	cameIn   = "Received: from out.x.test (out.x.test [192.0.2.1]) by mx.y.test; 1 Mar 2026 10:00:00 +0000\n"
	wentOut  = "Received: from pc (pc [198.51.100.1]) by out.x.test; 1 Mar 2026 09:00:00 +0000\n"
	signed   = "Authentication-Results: mx.y.test; dkim=pass (2048-bit key; unprotected) header.d=x.test\n"
)

// arrivals are headers of mail from a@x.test, a field a line.
var arrivals = map[string]struct {
	header, name string
	noted        bool
}{
	"OpenDKIM":          {storedBy + signed + cameIn, "x.test", true},
	"below the entry":   {storedBy + cameIn + signed + wentOut, "x.test", true},
	"Sluice's own name": {cameIn + "Authentication-Results: filter.test; spf=pass smtp.mailfrom=b@mail.x.test\n", "x.test", true},
	"policyd-spf":       {"Received-SPF: Pass (mailfrom) identity=mailfrom; client-ip=192.0.2.1; envelope-from=b@x.test; receiver=y.test\n" + cameIn, "x.test", true},
	"Google": {"Received: by 2002:a05::1 with SMTP id 1;\nReceived: from out.x.test (out.x.test. [192.0.2.1]) by mx.google.com with ESMTPS;\n" +
		"Authentication-Results: mx.google.com; dkim=pass header.i=@x.test header.s=a; spf=fail (google.com: no; really) smtp.mailfrom=b@z.test\n", "x.test", true},
	"Microsoft": {"Received: from a.prod.outlook.com (2603:10a6::1) by b.prod.outlook.com with HTTPS;\n" +
		"Received: from c.protection.outlook.com (2603:10a6::2) by d.outlook.office365.com;\n" +
		"Authentication-Results: spf=pass (sender IP is 192.0.2.1) smtp.mailfrom=x.test; dkim=none (message not signed) header.d=none;dmarc=bestguesspass action=none header.from=x.test;\n" +
		cameIn, "x.test", true},
	"it failed":                    {"Authentication-Results: mx.y.test; dkim=fail header.d=x.test\n" + cameIn + signed, "", true},
	"another domain has signed":    {"Authentication-Results: mx.y.test; dkim=pass header.d=z.test\n" + cameIn, "", true},
	"a pass in a comment":          {"Authentication-Results: mx.y.test; arc=pass (i=1; dkim=pass header.d=x.test)\n" + cameIn, "", false},
	"the sender's own results":     {cameIn + "Authentication-Results: out.x.test; dkim=pass header.d=x.test\n", "", false},
	"in our name, but below a hop": {cameIn + wentOut + signed, "", false},
	"the sender's Received-SPF":    {cameIn + "Received-SPF: pass envelope-from=b@x.test\n", "", false},
}

func splitLines(header string) (fields []mime.Field) {
	for line := range strings.Lines(header) {
		name, value, _ := strings.Cut(line, ":")
		fields = append(fields, mime.Field{Name: []byte(name), Value: []byte(value)})
	}
	return fields
}

func TestReadArrival(t *testing.T) {
	for name, c := range arrivals {
		a := ReadArrival(splitLines(c.header), "filter.test")
		s := Identify(Facts{From: [][]byte{[]byte("a@x.test")}, Envelope: &a.Envelope, Identities: a.Identities})
		if s.Name != c.name || len(a.Identities) > 0 != c.noted {
			t.Errorf("%s: %q by %+v", name, s.Name, a.Identities)
		}
	}
	if a := ReadArrival(splitLines(storedBy+signed+cameIn+wentOut), ""); a.Entry != 2 || !a.Outside || a.Time.Day() != 2 {
		t.Errorf("%+v", a)
	}
}

// checkSenderProvesNothing checks that no fields below the site's own change the results.
func checkSenderProvesNothing(t *testing.T, written string) {
	ReadArrival(splitLines(written), "")
	a := ReadArrival(splitLines("Authentication-Results: mx.y.test; spf=none\n"+cameIn+written), "")
	if len(a.Identities) != 1 || a.Identities[0].Authenticates || a.Entry != 1 {
		t.Errorf("%q: %+v", written, a)
	}
}

func TestSenderProvesNothing(t *testing.T) {
	pieces := []string{"(", ";", "Received:", "Authentication-Results:"}
	for _, c := range arrivals {
		pieces = slices.AppendSeq(pieces, strings.Lines(c.header))
	}
	slices.Sort(pieces)
	for seed := range 300 {
		checkSenderProvesNothing(t, strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Example(seed), ""))
	}
}

func FuzzReadArrival(f *testing.F) {
	for _, c := range arrivals {
		f.Add(c.header)
	}
	f.Fuzz(checkSenderProvesNothing)
}
