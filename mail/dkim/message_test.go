package dkim

import (
	"crypto/sha256"
	"strings"
	"testing"
)

const plain = "From: Ann <ann@x.test>\r\nTo: bob@y.test\r\nSubject: Some\r\n\tnews\r\nX-Other: 1\r\n\r\nHello  Bob,\r\n\r\n how are \t you? \r\n\r\n\r\n"

// A signature is valid for exactly what it covers.
func TestVerify(t *testing.T) {
	before, after := "DKIM-Signature: v=1", "Hello"
	for _, c := range []struct {
		name    string
		message string
		want    Result
	}{
		{"relaxed", sign(plain), Result{Status: Pass}},
		{"simple", sign(plain, "c", "simple/simple"), Result{Status: Pass}},
		{"default form is simple", sign(plain, "c", "simple"), Result{Status: Pass}},
		{"mixed", sign(plain, "c", "relaxed/simple"), Result{Status: Pass}},
		{"Ed25519", sign(plain, "a", "ed25519-sha256", "s", "ed"), Result{Status: Pass}},
		{"no body", sign("From: a@x.test\r\n\r\n", "c", "relaxed/relaxed"), Result{Status: Pass}},
		{"no body, simple", sign("From: a@x.test\r\n\r\n", "c", "simple/simple"), Result{Status: Pass}},
		{"a field twice, lowest first", sign("Received: b\r\nReceived: a\r\n"+plain, "h", "from:received"), Result{Status: Pass}},
		{"a field above is free", "Received: c\r\n" + sign("Received: b\r\nReceived: a\r\n"+plain, "h", "from:received:received"), Result{Status: Pass}},
		{"a field that is not there", sign(plain, "h", "from:from:reply-to : Subject"), Result{Status: Pass}},
		{"a field named twice, in other letters", sign(plain, "h", "From:To:Subject:from:TO:subject"), Result{Status: Pass}},
		{"upper case", strings.Replace(sign(plain), "From: ", "FROM:  ", 1), Result{Status: Pass}},
		{"until later", sign(plain, "t", "1699999999", "x", "1700000001"), Result{Status: Pass}},
		{"a clock that is behind", sign(plain, "t", "1700000200"), Result{Status: Pass}},
		{"a user below the domain", sign(plain, "i", "ann@mail.x.test"), Result{Status: Pass}},
		{"all octets counted", sign("From: a@x.test\r\n\r\nabc\r\n", "l", "5"), Result{Status: Pass}},
		{"other ways to ask for keys", sign(plain, "q", "pigeon : dns/txt"), Result{Status: Pass}},

		{"body changed", strings.Replace(sign(plain), after, "Hullo", 1), changedBody},
		{"body longer", sign(plain) + "More\r\n", changedBody},
		{"a blank, simple", strings.Replace(sign(plain, "c", "simple/simple"), after, "Hello ", 1), changedBody},
		{"header changed", strings.Replace(sign(plain), "Ann", "Eve", 1), mismatch},
		{"signature changed", strings.Replace(sign(plain, "n", "x"), "n=x", "n=y", 1), mismatch},
		{"a field added that was not there", "Reply-To: eve@z.test\r\n" + sign(plain, "h", "from:reply-to"), mismatch},
		{"the longer of two", sign("From: a@x.test\r\n\r\nabc\r\n", "l", "6"), changedBody},

		{"a part of the body", sign(plain, "l", "7"), partial},
		{"nothing of the body", sign(plain, "l", "0"), partial},
		{"a part that was changed", strings.Replace(sign(plain, "l", "7"), after, "Hullo", 1), changedBody},
		{"another From on top", "From: eve@z.test\r\n" + sign(plain), added("From")},
		{"another Subject on top", "SUBJECT : Pay now\r\n" + sign(plain, "h", "from:subject"), added("Subject")},
		{"an empty Subject on top", "Subject:\r\n" + sign(plain, "h", "from:subject"), added("Subject")},
		{"another Subject above a copy", "Subject: b\r\nSubject: a\r\n" + sign("Subject: a\r\nFrom: a@x.test\r\n\r\n", "h", "from:subject"), added("Subject")},
		{"a third To", "To: c@y.test\r\n" + sign("To: b@y.test\r\n"+plain, "h", "from:to:to"), added("To")},
		{"another Reply-To", "Reply-To: eve@z.test\r\n" + sign("Reply-To: a@x.test\r\n"+plain, "h", "from:reply-to"), added("Reply-To")},
		{"another Content-Type", "Content-Type: text/html\r\n" + sign("Content-Type: text/plain\r\n"+plain, "h", "from:content-type"), added("Content-Type")},
		{"two equal fields, one signed", sign("Subject: a  b\r\nSubject: a\r\n b\r\nFrom: a@x.test\r\n\r\n", "h", "from:subject"), Result{Status: Pass}},
		{"a To for each recipient, all signed", sign("To: b@y.test\r\n"+plain, "h", "from:to:to"), Result{Status: Pass}},
		{"a To for each recipient, none signed", sign("To: b@y.test\r\n"+plain, "h", "from"), Result{Status: Pass}},
		{"a relay adds what was missing", "Cc: b@y.test\r\nReply-To: list@y.test\r\n" + sign(plain, "h", "from:subject"), Result{Status: Pass}},
		{"a list adds its Sender", "Sender: list@y.test\r\n" + sign("Sender: a@x.test\r\n"+plain, "h", "from:sender"), Result{Status: Pass}},
		{"text at the header's end", strings.Replace(sign(plain), "\r\n\r\n", "\r\nPay to 12345.\r\n\r\n", 1), addedText},
		{"text with a colon", "Pay now: 12345\r\n" + sign(plain), addedText},
		{"a name beyond ASCII", "Pay\u00a0now: 12345\r\n" + sign(plain), addedText},
		{"a name that is folded", "Pay" + strings.Repeat("_", 1000) + ": 12345\r\n" + sign(plain), addedText},
		{"the line of an mbox further down", "A: b\r\nFrom bo Mon Jan  4 10:00:00 2027\r\n" + sign(plain), addedText},
		{"the line of an mbox", "From bo Mon Jan  4 10:00:00 2027\r\n" + sign(plain), Result{Status: Pass}},
		{"a blank before a colon", "X-Loop : a\r\n\tb\r\n" + sign(plain), Result{Status: Pass}},
		{"expired", sign(plain, "x", "1699990000"), expired},
		{"from the future", sign(plain, "t", "1700001000"), future},
		{"SHA-1", sign(plain, "a", "rsa-sha1"), weakHash},

		{"version 2", sign(plain, "v", "2"), version},
		{"an algorithm of tomorrow", sign(plain, "a", "slh-sha256"), unknown},
		{"a hash of tomorrow", sign(plain, "a", "rsa-sha3"), unknown},
		{"an unknown form", sign(plain, "c", "nice"), unknown},
		{"keys elsewhere", sign(plain, "q", "http/get"), unknown},
		{"no selector", sign(plain, "s", "-"), incomplete},
		{"no From", sign(plain, "h", "to:subject"), noFrom},
		{"somebody else's user", sign(plain, "i", "@y.test"), identity},
		{"a user above the domain", sign(plain, "i", "@test"), identity},
		{"a tag twice", strings.Replace(sign(plain), before, before+"; v=1", 1), malformed},
		{"no tags", "DKIM-Signature: hello\r\n" + plain, malformed},
		{"a domain with a blank inside", sign(plain, "d", "x.te st/"), malformed},
		{"expired before it was signed", sign(plain, "t", "1700000000", "x", "1699999999"), malformed},
		{"a length that is none", sign(plain, "l", "-1"), malformed},
		{"no such key", sign(plain, "s", "other"), noKey},
		{"a key of another kind", sign(plain, "s", "ed"), otherKey},
	} {
		got := verify(now, c.message)
		if len(got) != 1 || got[0] != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// The tags of a key record can make a signature invalid.
func TestKeyRecords(t *testing.T) {
	r := record("rsa")
	p := strings.TrimPrefix(r, "v=DKIM1; ")
	short := "p=MFwwDQYJKoZIhvcNAQEBBQADSwAwSAJBAMFpVWwWbEnVvdGjk7xS+DSdbZsy7Hv8rOjCnYyfpOdJUrS3Ffvbo7mV1UqrVYtUhhOpnkDcWWsnrKgxNM8YbeMCAwEAAQ=="
	for _, c := range []struct {
		name    string
		records []string
		want    Result
	}{
		{"as it should be", []string{r}, Result{Status: Pass}},
		{"without version and kind", []string{p}, Result{Status: Pass}},
		{"blanks inside", []string{"k=rsa ; p = " + p[2:50] + " \t " + p[50:100] + "\r\n " + p[100:] + " ;"}, Result{Status: Pass}},
		{"no padding", []string{strings.TrimRight(r, "=")}, Result{Status: Pass}},
		{"for mail with SHA-256", []string{"s=email; h=sha1:sha256; " + p}, Result{Status: Pass}},
		{"for all", []string{"s=*; " + p}, Result{Status: Pass}},
		{"beside others", []string{"v=spf1 -all", "hello", r}, Result{Status: Pass}},
		{"testing", []string{"t=y; " + p}, Result{Status: Pass, Testing: true}},
		{"strict, and the same domain", []string{"t=s; " + p}, Result{Status: Pass}},

		{"none", nil, noKey},
		{"only others", []string{"v=spf1 -all"}, badKey},
		{"revoked", []string{"v=DKIM1; p="}, revoked},
		{"revoked beside others", []string{"hello", "v=DKIM1; p="}, revoked},
		{"malformed", []string{"v=DKIM1; p=!"}, badKey},
		{"not a key", []string{"v=DKIM1; p=aGVsbG8="}, badKey},
		{"kind of tomorrow", []string{"k=slh; " + p}, badKey},
		{"Ed25519", []string{record("ed")}, otherKey},
		{"for something else", []string{"s=tlsrpt; " + p}, otherKey},
		{"SHA-1 only", []string{"h=sha1; " + p}, otherKey},
		{"512 bits", []string{short}, weakKey},
	} {
		m := &Message{Now: now}
		read(m, sign(plain))
		if got := m.Signatures()[0].Verify(c.records, nil); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
	m := &Message{Now: now}
	read(m, sign(plain, "i", "@mail.x.test"))
	if got := m.Signatures()[0].Verify([]string{"t=s; " + p}, nil); got != otherKey {
		t.Errorf("strict, and a domain below: %v", got)
	}
}

// The example in RFC 8463 appendix A: one message, signed with two kinds of keys.
func TestRFC8463(t *testing.T) {
	message := strings.ReplaceAll(`DKIM-Signature: v=1; a=ed25519-sha256; c=relaxed/relaxed;
 d=football.example.com; i=@football.example.com;
 q=dns/txt; s=brisbane; t=1528637909; h=from : to :
 subject : date : message-id : from : subject : date;
 bh=2jUSOH9NhtVGCQWNr9BrIAPreKQjO6Sn7XIkfJVOzv8=;
 b=/gCrinpcQOoIfuHNQIbq4pgh9kyIK3AQUdt9OdqQehSwhEIug4D11Bus
 Fa3bT3FY5OsU7ZbnKELq+eXdp1Q1Dw==
From: Joe SixPack <joe@football.example.com>
To: Suzie Q <suzie@shopping.example.net>
Subject: Is dinner ready?
Date: Fri, 11 Jul 2003 21:00:37 -0700 (PDT)
Message-ID: <20030712040037.46341.5F8J@football.example.com>

Hi.

We lost the game.  Are you hungry yet?

Joe.
`, "\n", "\r\n")
	m := &Message{Now: now}
	read(m, message)
	s := m.Signatures()[0]
	if name := s.KeyName(); name != "brisbane._domainkey.football.example.com" {
		t.Errorf("key name %q", name)
	}
	key := "v=DKIM1; k=ed25519; p=11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo="
	if got := s.Verify([]string{key}, nil); got.Status != Pass {
		t.Errorf("got %v", got)
	}
}

// The number of signatures and the size of the header are limited.
func TestLimits(t *testing.T) {
	one, _, _ := strings.Cut(sign(plain), "From:")
	if got := verify(now, strings.Repeat(one, 500)+plain); len(got) != MaxSignatures || got[MaxSignatures-1].Status != Pass {
		t.Errorf("%d signatures, %v", len(got), got)
	}
	m := &Message{Now: now}
	read(m, strings.Repeat("X: 1\r\n", MaxHeader/6+1)+sign(plain))
	if !m.TooLarge() || !m.HeaderEnded() || m.Signatures() != nil || len(m.Values("x")) < MaxHeader/6 {
		t.Errorf("too large %v, signatures %v", m.TooLarge(), m.Signatures())
	}
	if m.Reset(); m.TooLarge() {
		t.Error("still too large")
	}
	read(m, sign(plain))
	if got := m.Signatures()[0].Verify([]string{record("rsa")}, nil); got.Status != Pass {
		t.Errorf("used again: %v", got)
	}
}

// FuzzCuts compares the hash of a body that arrives in pieces with that of the reference.
func FuzzCuts(f *testing.F) {
	for _, body := range []string{"", "\r\n", "a", "a\r\n\r\n", " \t a  b \r\n \r\n\r\nc\r\r\n", "\r\n\r\na\r\n", "a \r b\r\n \t\r\n", "x\r"} {
		f.Add(body, uint16(3), uint8(2))
	}
	f.Fuzz(func(t *testing.T, text string, length uint16, size uint8) {
		if strings.Contains(text, "\x00") {
			return // the reference uses this octet itself
		}
		for form, name := range map[canonical]string{simple: "simple", relaxed: "relaxed"} {
			want := canonicalBody(name, text)
			var b body
			b.want(form, int64(length))
			for rest := text; len(rest) > 0; {
				n := min(int(size)+1, len(rest))
				b.write([]byte(rest[:n]))
				rest = rest[n:]
			}
			b.close()
			if sum, _ := b.sumOf(-1); sum != sha256.Sum256([]byte(want)) || b.size != int64(len(want)) {
				t.Errorf("%s: %q in pieces of %d has %d octets and another hash, want %q", name, text, int(size)+1, b.size, want)
			}
			sum, enough := b.sumOf(int64(length))
			if enough != (int(length) <= len(want)) || enough && sum != sha256.Sum256([]byte(want[:length])) {
				t.Errorf("%s: the first %d octets of %q have another hash, enough %v", name, length, want, enough)
			}
		}
	})
}

// The result does not depend on how the message is cut.
func TestHeaderCuts(t *testing.T) {
	message := sign(plain)
	for first := range len(message) {
		if got := verify(now, message, first, 1, 1, 1); got[0].Status != Pass {
			t.Fatalf("cut at %d: %v", first, got)
		}
	}
	if got := verify(now, "\r\n"+message); got != nil {
		t.Errorf("behind an empty header: %v", got)
	}
}
