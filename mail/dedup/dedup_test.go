package dedup

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sluice/mail/wire"
)

func from(local string) wire.Path { return wire.PathOf(local, "x.test") }

func TestSender(t *testing.T) {
	for local, want := range map[string]string{
		"prvs=4711abcdef=joe":                     "joe",
		"PRVS=4711abcdef=Joe":                     "Joe",
		"prvs=4711abcdef=list-12-ann=y.test":      "list-12-ann=y.test",
		"msprvs1=17462jsGUaHlY=bounces-26954":     "bounces-26954",
		"btv1==471abcdef01==joe":                  "joe",
		"SRS0=Xy1z=AB=a.test=joe":                 "a.test=joe",
		"srs0+Xy1z=AB=a.test=joe":                 "a.test=joe",
		"SRS1=Qw=f.test==Xy1z=AB=a.test=joe":      "a.test=joe",
		"SRS1-Qw=f.test=+Xy1z=AB=a.test=joe":      "a.test=joe",
		"ann+SRS=Xy1z=AB=a.test=joe":              "ann+a.test=joe",
		"prvs=4711abcdef=SRS0=Xy1z=AB=a.test=joe": "a.test=joe",
	} {
		if got := Sender(from(local)); got != from(want) {
			t.Errorf("%s: %q, want %q", local, got.Local(), want)
		}
	}
	for _, local := range []string{
		"Joe", "joe+1", "list-12-ann=y.test", "prvs=joe", "prvs=1=", "srs=a=b=c", "srs0x=a=b=c", "SRS0=a=b",
		"SRS1=a=b=", "SRS1=a=b==", "ann+srs=a=b", "not-prvs=1=joe",
	} {
		if got := Sender(from(local)); got != from(local) {
			t.Errorf("%s has no tag, but became %q", local, got.Local())
		}
	}
	if !Sender(wire.Path{}).IsNull() {
		t.Error("the null path has changed")
	}
}

func TestSeries(t *testing.T) {
	for local, want := range map[string]string{
		"Joe.Smith":                           "joe.smith",
		"":                                    "",
		"news+ann=y.test":                     "news+ann=y.test", // kept, as the triplet has the recipient anyway
		"list-return-1234-ann=y.test":         "list-return-#",
		"bounce-md_30912345.65a1b2c3.v1-abcd": "bounce-md_#",
		"0100018c5b3e4a7f-1a2b3c4d":           "#",
		"group+bncBCX5ZZ4QYDE":                "group+#",
		"prvs=4711abcdef=joe":                 "joe",
		"msprvs1=17462jsGUaHlY=bounces-26954": "bounces-#",
		"btv1==471abcdef01==joe":              "joe",
		"SRS0=Xy1z=AB=a.test=joe":             "a.test=joe",
		"SRS0+Xy1z=AB=a.test=joe":             "a.test=joe",
		"SRS1=Qw=f.test==Xy1z=AB=a.test=joe":  "a.test=joe",
		"ann+SRS=Xy1z=AB=a.test=joe":          "ann+a.test=joe",
		"jürgen7":                             "#",
	} {
		if got := Series(from(local)); got != want {
			t.Errorf("%s: %q, want %q", local, got, want)
		}
	}
}

// FuzzSender checks that a sender never becomes the null path, and that its series has no digit.
func FuzzSender(f *testing.F) {
	for _, s := range []string{"a1", "SRS0=a", "SRS1=a=b=", "prvs=", "=", "é1=\xff9", "+srs=1=2=3"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, local string) {
		if got := Sender(from(local)).Local(); len(got) > len(local) || got == "" && local != "" {
			t.Errorf("%q became %q", local, got)
		}
		if got := Series(from(local)); strings.ContainsAny(got, "0123456789") || len(got) > len(strings.ToLower(local))+1 {
			t.Errorf("%q is of the series %q", local, got)
		}
	})
}

// A sample is a message whose parts a test can change.
type sample struct {
	local  string
	fields []string
	body   Sum
}

func (s sample) header() []byte { return []byte(strings.Join(s.fields, "") + "\r\n") }
func (s sample) identify() Sum  { return Identify(from(s.local), ReadHeader(s.header()).Sum, s.body) }

// readersFields count for releases too; hiddenFields only for retries.
var (
	readersFields = []string{
		"Subject", "From", "To", "Cc", "Reply-To", "Date", "Message-ID", "Sender", "Content-Type", "Content-Disposition",
		"List-Unsubscribe", "Delivered-To", "Never-Heard-Of", "Received-By", "Receive", "X-Priority", "x-message-flag", "Xref",
	}
	hiddenFields = []string{"X-Unknown", "x-sending-ip"}
)

func fieldOf(names ...string) *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		lines := rapid.SliceOfN(rapid.StringMatching(`[a-c:.]{1,3}|Received: a`), 1, 3).Draw(t, "lines")
		return rapid.SampledFrom(names).Draw(t, "name") + ": " + strings.Join(lines, "\r\n\t") + "\r\n"
	})
}

func drawSample(t *rapid.T, names ...string) sample {
	return sample{
		local:  rapid.StringMatching(`[a-c][a-c0-9+=-]{0,8}`).Draw(t, "local"),
		fields: rapid.SliceOfN(fieldOf(names...), 1, 8).Draw(t, "fields"),
	}
}

// drawAttempt returns s as a server may send it: with some tag, and with fields of these names.
func drawAttempt(t *rapid.T, s sample, names ...string) sample {
	s.fields = slices.Clone(s.fields)
	for _, field := range rapid.SliceOfN(fieldOf(names...), 0, 5).Draw(t, "added") {
		if rapid.Bool().Draw(t, "lower") {
			field = strings.ToLower(field)
		}
		s.fields = slices.Insert(s.fields, rapid.IntRange(0, len(s.fields)).Draw(t, "at"), field)
	}
	s.local = rapid.StringMatching(`|prvs=[0-9a-f]{10}=|btv1==[0-9a-f]{11}==`).Draw(t, "tag") + s.local
	return s
}

// drawChange returns s with one change that a reader could see.
func drawChange(t *rapid.T, s sample, names ...string) sample {
	s.fields = slices.Clone(s.fields)
	i := rapid.IntRange(0, len(s.fields)-1).Draw(t, "field")
	switch rapid.IntRange(0, 3).Draw(t, "change") {
	case 0:
		s.fields = slices.Delete(s.fields, i, i+1)
	case 1:
		s.fields = slices.Insert(s.fields, i, fieldOf(names...).Draw(t, "new"))
	case 2:
		s.fields[i] = strings.TrimSuffix(s.fields[i], "\r\n") + "z\r\n"
	case 3:
		s.fields[i] += " z\r\n"
	}
	return s
}

func TestAttemptsAreOneMessage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSample(t, slices.Concat(readersFields, hiddenFields)...)
		if drawAttempt(t, s, traceFields...).identify() != s.identify() {
			t.Error("trace fields or a tag make another message")
		}
		if SumShown(drawAttempt(t, s, slices.Concat(traceFields, hiddenFields)...).header()) != SumShown(s.header()) {
			t.Error("hidden fields make another message for a release")
		}
	})
}

func TestChangeMakesAnotherMessage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := slices.Concat(readersFields, hiddenFields)
		s := drawSample(t, all...)
		body, number, upper := s, s, s
		body.body[rapid.IntRange(0, len(s.body)-1).Draw(t, "octet")]++
		number.local += "7"
		upper.local = strings.ToUpper(s.local)
		for what, other := range map[string]sample{"header": drawChange(t, s, all...), "body": body, "number": number, "case": upper} {
			if drawAttempt(t, other, traceFields...).identify() == s.identify() {
				t.Errorf("another %s is taken for a retry", what)
			}
		}
		s = drawSample(t, readersFields...)
		if SumShown(drawChange(t, s, readersFields...).header()) == SumShown(s.header()) {
			t.Error("another header has the same release")
		}
	})
	if Identify(wire.PathOf("a", "b.test"), Sum{}, Sum{}) == Identify(wire.PathOf("ab", ".test"), Sum{}, Sum{}) {
		t.Error("two reverse-paths are one")
	}
}

// In each of these headers some mail program shows what stands in place of TEXT.
func TestTextCannotHideInTraceField(t *testing.T) {
	for _, header := range []string{
		"Received: a\nSubject: TEXT\r\n\r\n",
		"Received: a\rSubject: TEXT\r\n\r\n",
		"Received: a\x00TEXT\r\n\r\n",
		"Received: a\r\n \r\n TEXT\r\n\r\n",
		"Subject: a\n\nHello\r\nReceived: TEXT\r\n\r\n",
		"Subject: a\r\nno field\r\nReceived: TEXT\r\n\r\n",
		" folded\r\nReceived: TEXT\r\n\r\n",
		"Received : TEXT\r\n\r\n",
		"Received: TEXT",
	} {
		a, b := []byte(header), []byte(strings.Replace(header, "TEXT", "OTHER", 1))
		if ReadHeader(a).Sum == ReadHeader(b).Sum || SumShown(a) == SumShown(b) {
			t.Errorf("%q hides its text", header)
		}
	}
}

func TestHeaderSizeAndID(t *testing.T) {
	for message, want := range map[string]Header{
		"":                                  {},
		"\r\nMessage-ID: <1@x>\r\n\r\n":     {Size: 2},
		"message-id:\r\n <1@x>\r\n\r\nbody": {Size: 23, HasID: true},
		"Message-ID: <>\r\n\r\n":            {Size: 18},
		"Message-ID:\r\n\r\n":               {Size: 15},
	} {
		if got := ReadHeader([]byte(message)); got.Size != want.Size || got.HasID != want.HasID {
			t.Errorf("%q: %d octets, id %t", message, got.Size, got.HasID)
		}
	}
}

// FuzzHeader checks that a trace field on top changes nothing, and any other field does.
func FuzzHeader(f *testing.F) {
	for _, s := range []string{"", "\r\n", "A: b\r\n c\r\n\r\nd", "Received: a\n\r\n", ":\r", "Message-ID:\r\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		sum := ReadHeader(message).Sum
		folded := bytes.HasPrefix(message, []byte(" ")) || bytes.HasPrefix(message, []byte("\t"))
		if !folded && ReadHeader(append([]byte("Received: a\r\n"), message...)).Sum != sum {
			t.Error("a trace field counts")
		}
		if ReadHeader(append([]byte("Subject: a\r\n"), message...)).Sum == sum {
			t.Error("a subject does not count")
		}
	})
}

var usualHeader = []byte(strings.Repeat("Received: from a.test (a.test [192.0.2.1])\r\n\tby b.test with ESMTPS id 4A1B2C3D\r\n\tfor <ann@y.test>; Thu, 17 Dec 2026 10:00:00 +0000\r\n", 3) +
	"DKIM-Signature: v=1; a=rsa-sha256; d=x.test; s=one;" + strings.Repeat("\r\n\t"+strings.Repeat("b", 70), 7) + "\r\n" +
	"From: Bo <bo@x.test>\r\nTo: ann@y.test\r\nSubject: Minutes of Tuesday\r\nDate: Thu, 17 Dec 2026 10:00:00 +0000\r\n" +
	"Message-ID: <1@x.test>\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nX-Campaign: 7\r\n\r\n")

// Releases and other pods have sums of earlier versions.
func TestSumsNeverChange(t *testing.T) {
	for want, header := range map[string]Sum{"6657c7e3d57d28f2": ReadHeader(usualHeader).Sum, "0ef210eed1948c9b": SumShown(usualHeader)} {
		if got := Identify(from("bo"), header, Sum{1}); hex.EncodeToString(got[:8]) != want {
			t.Errorf("%x, want %s", got[:8], want)
		}
	}
}

func BenchmarkIdentify(b *testing.B) {
	b.ReportAllocs()
	b.SetBytes(int64(len(usualHeader)))
	for b.Loop() {
		Identify(from("prvs=4711abcdef=bo"), ReadHeader(usualHeader).Sum, Sum{1})
	}
}

func TestIdentifyDoesNotAllocate(t *testing.T) {
	// The race detector makes pools drop a quarter of their values, which the average rounds away.
	if n := testing.AllocsPerRun(100, func() { Identify(from("prvs=4711abcdef=bo"), ReadHeader(usualHeader).Sum, Sum{1}) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestCovers(t *testing.T) {
	here, there := Attempt{Net: "a"}, Attempt{Net: "b"}
	with := func(a Attempt, p Proof, domain string) Attempt { a.Proof, a.Domain = p, domain; return a }
	did := func(a Attempt, action string) Attempt { a.Action = action; return a }
	deferred := func(a Attempt) Attempt { a.Deferred = true; return a }
	for what, c := range map[string]struct {
		first, next Attempt
		want        bool
	}{
		"same network":                       {did(here, "tag"), here, true},
		"another network":                    {here, there, false},
		"two servers that SPF names":         {did(with(here, Named, "x"), "tag"), with(there, Named, "x"), true},
		"servers of two domains":             {with(here, Named, "x"), with(there, Named, "z"), false},
		"one signer":                         {with(here, Signed, "x"), with(there, Signed, "x"), true},
		"a stranger's own signature":         {with(here, Signed, "z"), with(there, Signed, "x"), false},
		"a stranger has it tagged":           {did(with(here, Signed, "x"), "tag"), with(there, Signed, "x"), false},
		"a stranger, then the real server":   {with(here, Signed, "x"), with(there, Named, "x"), false},
		"the real server, then a stranger":   {with(here, Named, "x"), there, false},
		"deferred, another network":          {deferred(here), there, true},
		"deferred, and the DNS fails":        {deferred(with(here, Named, "x")), there, true},
		"deferred stranger, the real server": {deferred(here), with(there, Named, "x"), false},
		"deferred, quarantined each time":    {deferred(did(here, "quarantine")), did(there, "quarantine"), true},
		"deferred, quarantined only first":   {deferred(did(here, "quarantine")), did(there, "tag"), false},
	} {
		if got := c.first.Covers(c.next); got != c.want {
			t.Errorf("%s: %t", what, got)
		}
	}
}
