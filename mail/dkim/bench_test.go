package dkim

import (
	"strings"
	"testing"
)

// BenchmarkMessage verifies an ordinary message: 50 kB, signed with RSA-2048.
func BenchmarkMessage(b *testing.B) {
	text := strings.Repeat("Most mail is text, and much of that is HTML in lines like this one.\r\n", 350)
	html := strings.Repeat("    <td style=\"padding: 0\">\r\n      Words between tags</td>\r\n", 400)
	message := sign("From: a@x.test\r\nTo: b@y.test\r\nSubject: hello\r\n\r\n" + text + html)
	if got := verify(now, message); got[0].Status != Pass {
		b.Fatal(got)
	}
	benchmark(b, message)
}

// BenchmarkHostile verifies a message that is made to be expensive: the largest header, with as
// many signatures as are verified, each of which covers all of it.
func BenchmarkHostile(b *testing.B) {
	many := func(f func(string, ...string) string, with ...string) string {
		one, _, _ := strings.Cut(f("From: a@x.test\r\n\r\n", with...), "From: ")
		return strings.Repeat(one, MaxSignatures)
	}
	short := many(sign, "h", "from"+strings.Repeat(":a", 5000))
	all := many(sign, "h", "from:subject")
	rest := MaxHeader - 2000
	for name, message := range map[string]string{
		"fields":     short + strings.Repeat("a:\r\n", (rest-len(short))/4),
		"field":      all + "Subject:" + strings.Repeat(" a", (rest-len(all))/2) + "\r\n",
		"signatures": strings.Repeat(all[:len(all)/MaxSignatures], rest*MaxSignatures/len(all)),
		"tags":       "DKIM-Signature: " + strings.Repeat("a=;", rest/3) + "\r\n",
		"names":      many(sign, "h", "from"+strings.Repeat(":", rest/MaxSignatures-500)),
	} {
		b.Run(name, func(b *testing.B) { benchmark(b, message+"From: a@x.test\r\n\r\n") })
	}
}

// benchmark verifies a message as the program does: in pieces, and with reused memory.
func benchmark(b *testing.B, message string) {
	content, records := []byte(message), []string{record("rsa")}
	m := &Message{Now: now}
	b.SetBytes(int64(len(content)))
	b.ReportAllocs()
	for b.Loop() {
		m.Reset()
		m.Now = now
		for rest := content; len(rest) > 0; {
			n := min(64<<10, len(rest))
			m.Write(rest[:n])
			rest = rest[n:]
		}
		m.Close()
		for _, s := range m.Signatures() {
			s.Verify(records, nil)
		}
		if !m.HeaderEnded() {
			b.Fatal("the header was not read")
		}
	}
}
