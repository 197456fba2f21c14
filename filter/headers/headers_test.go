package headers

import (
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/stream/mime"
	"sluice/test/smtptest"
)

// clean is a message without any finding.
const clean = `Received: from mail.x.test (mail.x.test [192.0.2.1]) by relay.x.test (Postfix)
	with ESMTPS id 4ABC; Mon, 2 Dec 2002 15:30:30 +0000
From: Ann Other <ann@x.test>
To: Bob <bob@y.test>
Subject: Minutes of Monday
Date: Mon, 2 Dec 2002 15:30:27 +0000
Message-ID: <1234@x.test>
MIME-Version: 1.0
Content-Type: text/plain; charset=utf-8
`

var noon = time.Date(2002, 12, 2, 16, 0, 0, 0, time.UTC)

var module = Module{Hostname: "mx.y.test", Now: func() time.Time { return noon }}

// changed returns clean with some fields replaced or added, given as "Name: value". "-Name" removes
// a field.
func changed(fields ...string) string {
	text := clean
	for _, field := range fields {
		name, _, added := strings.Cut(field, ":")
		if name, out := strings.CutPrefix(field, "-"); out {
			text = without(text, name)
			continue
		}
		if added {
			text = field + "\n" + without(text, name)
		}
	}
	return text
}

func without(text, name string) string {
	var kept []string
	inside := false
	for line := range strings.SplitAfterSeq(text, "\n") {
		if !strings.HasPrefix(line, "\t") {
			inside = strings.HasPrefix(strings.ToLower(line), strings.ToLower(name)+":")
		}
		if !inside {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}

func judge(t testing.TB, header, body string) string {
	t.Helper()
	content := strings.ReplaceAll(header+"\n"+body, "\n", "\r\n")
	var all []string
	for _, f := range filtertest.Run(t, module, filtertest.Message{Content: []byte(content)}).Findings {
		if rule, ours := strings.CutPrefix(f.Rule, "headers."); ours {
			all = append(all, strings.TrimSpace(rule+" "+f.Detail))
		}
	}
	return strings.Join(all, ", ")
}

func TestRules(t *testing.T) {
	hit := map[string]bool{}
	for _, c := range []struct {
		want   string
		header string
	}{
		{"", clean},
		{"no_from", changed("-From")},
		{"no_date", changed("-Date")},
		{"no_message_id", changed("-Message-ID")},
		{"no_subject", changed("-Subject")},
		{"no_subject", changed("Subject:")},
		{"no_to", changed("-To")},
		{"", changed("-To", "Cc: bob@y.test")},
		{"no_mime_version", changed("-MIME-Version")},
		{"", changed("-MIME-Version", "-Content-Type")},
		{"duplicate Subject", clean + "Subject: Minutes of Monday\n"},
		{"duplicate To", clean + "TO : bob@y.test\n"},
		{"", clean + "Received: x\nReceived: y\n"},

		// Package stream/mime reports a From field without an address.
		{"", changed("From: Ann Other")},
		{"", clean + "From: Ann Other <ann@x.test>\n"},
		{"from_malformed", changed("From: <ann@localhost>")},
		{"from_malformed", changed("From: Ann <@x.test>")},
		{"from_address", changed(`From: "service@bank.test" <ann@x.test>`)},
		{"from_address", changed("From: =?utf-8?Q?service=40bank.test?= <ann@x.test>")},
		{"", changed(`From: "ann@x.test" <ann@x.test>`)},
		{"", changed(`From: "bob@z.test via friends" <friends@x.test>`, "List-Id: <friends.x.test>")},
		{"from_domain", changed("From: Bank.com <ann@x.test>")},
		{"", changed("From: X.com <news@mail.x.com>")},
		{"from_disguise mixed, from_brand paypal", changed("From: =?utf-8?B?UNCweXBhbA==?= <ann@x.test>")},
		{"from_disguise hidden, from_brand paypal, unencoded", changed("From: Pay\u200Bpal <ann@x.test>")},
		{"from_disguise mixed, unencoded", changed("From: Ann <ann@\u0430pple.test>")},
		{"from_base64", changed("From: =?utf-8?B?QW5u?= <ann@x.test>")},
		{"from_brand netflix", changed("From: Netflix <ann@x.test>")},
		{"", changed(`From: "kim.berg@icloud.com" <kim.berg@icloud.com>`)},
		{"", changed(`From: "'Kim1@iCloud.com'" <kim1@icloud.com>`)},
		{"", changed(`From: "kim at icloud.com" <kim@icloud.com>`)},
		{"from_brand paypal", changed(`From: "paypal.service@icloud.com" <paypal.service@icloud.com>`)},
		{"from_brand paypal", changed(`From: "service@paypal-desk.test" <service@paypal-desk.test>`)},
		{"from_brand icloud", changed(`From: "support@icloud.com" <kim@icloud.com>`)},
		{"from_brand ebay, unencoded", changed("From: еВау <ann@x.test>")}, // Cyrillic
		{"from_brand paypal, unencoded", changed("From: РауРаӀ <ann@x.test>")},
		{"from_brand metamask, unencoded", changed("From: MetαMask <ann@x.test>")},
		{"from_brand ebay, unencoded", changed("From: еВау 2021 <ann@x.test>")},
		{"from_brand paypal, unencoded", changed("From: Р а у Р а 1 <ann@x.test>")},
		{"from_brand paypal, unencoded", changed("From: РауРа1 <ann@x.test>")},
		{"from_brand netflix, unencoded", changed("From: Nètfłix <ann@x.test>")},
		{"from_brand ovh, unencoded", changed("From: ΟѴΗ <ann@x.test>")},
		{"unencoded", changed("From: Ветерани АТО <ann@x.test>")},
		{"from_brand netflix, from_stray", changed("From: Your Netflix team ,_<ann@x.test>")},
		{"from_brand netflix", changed("From: =?utf-8?Q?=4Eetflix?= <>")},
		{"", changed("From: Netflix <info@mail.netflix.com>")},
		{"reply_freemail, reply_other", changed("Reply-To: ann@gmail.com")},
		{"", changed("From: ann@gmx.de", "Reply-To: ann@gmx.de")},
		// Mailing lists and web forms send in place of the author.
		{"reply_other", changed("From: Ann via Users <users@x.test>", "To: users@x.test", "Reply-To: ann@gmail.com", "List-Id: <users.x.test>")},
		{"reply_other", changed("From: Ann via Users <users@x.test>", "To: users@x.test", "Reply-To: ann@gmail.com", "List-Post: <mailto:users@x.test>")},
		{"reply_other", changed("To: ann@x.test", "Reply-To: bob@gmail.com")},
		{"reply_other", changed("From: WordPress <wordpress@www.x.test>", "To: shop@x.test", "Reply-To: bob@gmail.com")},
		{"reply_freemail, reply_other", changed("From: WordPress <wordpress@z.test>", "To: shop@x.test", "Reply-To: bob@gmail.com")},
		{"reply_other, reply_only", changed("Reply-To: ann@z.test")},
		{"reply_other", changed("From: noreply@x.test", "Reply-To: ann@z.test")},
		{"", changed("Reply-To: ann@sub.x.test")},
		{"reply_malformed", changed("Reply-To: ann")},

		{"to_undisclosed", changed("To: undisclosed-recipients:;")},
		{"to_is_from", changed("To: <Ann@X.test>")},
		{"to_malformed", changed("To: bob@@y")},
		{"from_malformed", changed("From: root@web1 (Cron Daemon)", "To: root@web1")}, // mail to itself breaks only one rule

		{"date_malformed", changed("Date: 2002-12-02")},
		{"date_malformed", changed("Date:")},
		{"date_zone", changed("Date: Mon, 2 Dec 2002 15:30:27")},
		{"date_zone", changed("Date: Mon, 2 Dec 2002 15:30:27 -2700")},
		{"date_future", changed("Date: Tue, 3 Dec 2002 16:00:01 +0000")},
		{"", changed("Date: Tue, 3 Dec 2002 16:00:00 +0000")},
		{"date_past", changed("Date: Sun, 24 Nov 2002 15:59:59 +0000")},
		{"", changed("Date: Sun, 24 Nov 2002 16:00:00 +0000")},

		{"subject_capitals", changed("Subject: MINUTES OF MONDAY")},
		{"subject_capitals, subject_base64", changed("Subject: =?utf-8?B?TUlOVVRFUyBPRiBNT05EQVk=?=")},
		{"subject_disguise hidden, unencoded", changed("Subject: Min\u00ADutes")},
		{"subject_disguise styled", changed("Subject: =?utf-8?B?8J2QgfCdkJo=?=")},
		{"subject_base64", changed("Subject: =?us-ascii?B?TWludXRlcw==?=")},
		{"subject_gap", changed("Subject: Minutes          xq17")},
		{"subject_to", changed("Subject: Bob@y.test, your mailbox is full")},
		{"", changed("Subject: Who is ann@x.test?")},
		{"subject_reply", changed("Subject: Re: Minutes")},
		{"", changed("Subject: Re: Minutes", "In-Reply-To: <1@x.test>")},

		{"message_id_malformed", changed("Message-ID: 1234@x.test")},
		{"message_id_malformed", changed("Message-ID: <1234>")},
		{"message_id_malformed", changed("Message-ID: <12 34@x.test>")},

		// Traits of phishing.
		{"8bit", changed("Subject: Gr\xFC\xDFe")},
		{"unencoded", changed("Subject: Grüße")},
		{"", changed("Subject: =?utf-8?Q?Gr=C3=BC=C3=9Fe?=")},
		{"from_hosting", changed("From: Ann <ann@x7.web.app>")},
		{"from_cheap", changed("From: Ann <ann@x7.za.com>")},
		{"from_random", changed("From: Ann <ann@xkqvtbz.test>")},
		{"", changed("From: Ann <ann@rechtsschutz-herbstpflanzen.test>")},
		{"", changed("List-Unsubscribe: https://x.test/leave")},
		{"", changed("List-Unsubscribe: mailto:leave@x.test")},
		{"free_blind", changed("From: ann@gmail.com", "To: undisclosed-recipients:;")},
		{"free_blind", changed("From: ann@gmail.com", "-To")},
		{"from_numbered", changed("From: office4471@post17.x.test")},
		{"", changed("From: s4471023@st2.x.test")},
		{"", changed("From: support+id4471@firm24.x.test")},
		{"", changed("From: ann2@x24.test")},
		{"from_random", changed("From: ann@oqvajxek-vg.test")},
		{"", changed("From: ann@rijksmuseum-exchange.test")},
		{"subject_brand メルカリ", changed("Subject: =?utf-8?B?44Oh44Or44Kr44Oq?=")},
		{"mailer_bulk Message-ID", changed("Message-ID: <20021202153027.0123456789ABCDEF@x.test>")},
		{"mailer_bulk X-Mailer", changed("X-Mailer: mail.X.test", "Message-ID: <20021202153027-0.1.a@x.test>")},
		{"", changed("X-Mailer: mail.x.test")},
		{"", changed("Content-Description: Mail message body", "Message-ID: <3DEB7C13.1204.5A3F1@ann.x.test>")},
		{"mailer_bulk Content-Description", changed("Content-Description: Mail message body")},
		{"", changed("Content-Description: Mail message body", "X-Mailer: Pegasus Mail for Windows (4.81)")},
		{"mailer_odd", changed("X-Mailer: SendBlaster 4")},
		{"mailer_odd", changed("Message-ID: <200212021530270001234@desk>")},
		{"mailer_odd", changed("Message-ID: <200212021530270001234@x.test>", "Date: Mon, 2 Dec 2002 23:30:27 +0800")},
		{"", changed("Message-ID: <200212021530270001234@x.test>")},
		{"", changed("Message-ID: <200212021530270001234@x.test>", "X-Mailer: Foxmail 7.2")},
		{"", changed("Message-ID: <0123456789ABCDEF0123456789ABCDEF@desk>")},
		{"date_future, mailer_odd", changed("X-Mailer: Foxmail 6", "Date: Mon, 2 Dec 2024 15:30:27 +0000")},
		{"", changed("X-Mailer: Foxmail 6")},
		{"", changed("Message-ID: <20021202153027.0A1B2C3D4E@x.test>")},
		{"reply_other", changed("To: all@z.test", "Reply-To: all@z.test")},
		{"date_language", changed("Subject: =?utf-8?B?44GK55+l44KJ44Gb?=", "Date: Mon, 2 Dec 2002 23:30:27 +0800")},
		{"", changed("Subject: =?utf-8?B?6YCa55+l?=", "Date: Mon, 2 Dec 2002 23:30:27 +0800")},
		{"", changed("Subject: =?utf-8?B?44GK55+l44KJ44Gb?=", "Date: Mon, 2 Dec 2002 23:30:27 +0900")},
		{"to_undisclosed", changed("From: ann@gmail.com", "To: undisclosed-recipients:;", "List-Id: <all.y.test>")},
		{"free_reply", changed("From: ann@gmail.com", "Reply-To: cy@gmail.com")},
		{"", changed("From: ann@gmail.com", "Reply-To: Ann@gmail.com")},
		{"reply_other, to_undisclosed, blind_reply", changed("Reply-To: cy@z.test", "To: undisclosed-recipients:;")},
		// A calendar writes for somebody.
		{"reply_freemail, reply_other", changed(`From: "cy@gmail.com (Calendar)" <notice@x.test>`, "Reply-To: cy@gmail.com")},
		{"from_address, reply_freemail, reply_other", changed(`From: "boss@y.test" <notice@x.test>`, "Reply-To: cy@gmail.com")},
		{"from_cheap", changed("From: Ann <ann@x7.icu>")},
		{"from_stray", changed("From: \"Ann Other,\" <ann@x.test>")},
		{"from_stray", changed("From: Ann Other ,_<ann@x.test>")},
		{"", changed("From: \"Other, Ann\" <ann@x.test>")},
		{"from_symbols", changed("From: =?utf-8?Q?=F0=9F=8E=81_Ann?= <ann@x.test>")},
		// Of several rules with the same cause, one counts.
		{"from_stray", changed("From: \"\U0001F381 Ann,\" <ann@x.test>", "Subject: \U0001F381")},
		{"subject_symbols", changed("Subject: =?utf-8?Q?=F0=9F=8E=81_for_you?=")},
		{"", changed("Subject: =?utf-8?Q?=F0=9F=8E=81_for_you?=", "List-Unsubscribe: <https://x.test/leave>")},
		{"unsubscribe", changed("List-Unsubscribe: <a7.0.b@x.test>")},
		{"", changed("List-Unsubscribe: =?us-ascii?Q?=3Chttps=3A=2F=2Fx.test=2Fleave=3E?=")},
		{"no_message_id", changed("Message-ID: <1@AM7EUR06FT001.eop-eur06.prod.protection.outlook.com>")},
		{"tight", changed("Subject:Minutes")},
		{"mailer_forged", changed("X-Mailer: Microsoft Outlook Express 6.00.2600.0000")},
		{"", changed("X-Mailer: Microsoft Outlook Express 6.00.2600.0000", "X-MimeOLE: Produced By Microsoft MimeOLE V6", "Message-ID: <000001c1$0a2b3c4d$0100a8c0@x.test>")},
		{"", changed("X-Mailer: Microsoft Outlook 16.0")},
		{"php_eval", changed("X-PHP-Originating-Script: 33:x.php(3) : eval()'d code(1) : eval()'d code")},
		{"", changed("X-PHP-Originating-Script: 33:mailer.php")},
		{"received_many", strings.Repeat("Received: by x.test; Mon, 2 Dec 2002 15:30:30 +0000\n", 26) + clean},
		{"received_forged", "Received: from x by MX.y.test; Mon, 2 Dec 2002 15:30:30 +0000\n" + clean},
		// A lower Received field with our name may be true: the message was here before.
		{"", clean + "Received: from x by mx.y.test; Mon, 2 Dec 2002 15:30:30 +0000\n"},
		{"", "Received: from x by mx.y.test.z.test; Mon, 2 Dec 2002 15:30:30 +0000\n" + clean},
	} {
		got := judge(t, c.header, "Dear Bob,\n")
		if got != c.want {
			t.Errorf("%s, want %s, for\n%s", got, c.want, c.header)
		}
		for rule := range strings.SplitSeq(c.want, ", ") {
			rule, _, _ = strings.Cut(rule, " ")
			hit["headers."+rule] = true
		}
	}
	for _, r := range slices.Concat(headerRules, traitRules) {
		if !hit[r.Name] {
			t.Errorf("%s is not tried", r.Name)
		}
	}
}

// A part is a part of the body, with its content.
type part struct {
	filter.Part
	data string
}

func TestBodyRules(t *testing.T) {
	const linked = `<a href="http://x.test/">`
	leaf := func(p mime.Part, html, text bool, data string) part {
		return part{filter.Part{MIME: &p, HTML: html, Text: text}, data}
	}
	plain := leaf(mime.Part{Charset: "utf-8"}, false, true, "text")
	digest := part{Part: filter.Part{Kind: mime.Multipart, Declared: []string{"multipart/digest"}}}
	for name, c := range map[string]struct {
		parts []part
		want  []string
	}{
		"plain":          {[]part{plain}, nil},
		"nothing":        {nil, []string{"headers.empty"}},
		"blank":          {[]part{leaf(mime.Part{}, false, true, " \r\n\t")}, []string{"headers.empty"}},
		"blank, a file":  {[]part{leaf(mime.Part{}, false, true, ""), leaf(mime.Part{Attached: true}, false, false, "")}, nil},
		"page":           {[]part{leaf(mime.Part{}, true, true, "<p>")}, nil},
		"page, a link":   {[]part{leaf(mime.Part{}, true, true, linked)}, []string{"headers.html_only"}},
		"page as digest": {[]part{digest, leaf(mime.Part{}, true, true, "<p>")}, []string{"headers.page_type", "headers.lone_page"}},
		"digest":         {[]part{digest, plain, leaf(mime.Part{}, true, true, "<p>")}, nil},
		"both":           {[]part{plain, leaf(mime.Part{}, true, true, "<p>")}, nil},
		"page and file":  {[]part{leaf(mime.Part{}, true, true, "<p>"), leaf(mime.Part{Attached: true}, false, true, "x")}, nil},
		"base64":         {[]part{leaf(mime.Part{Encoding: "base64"}, false, true, "x")}, []string{"headers.base64_text"}},
		"needed base64":  {[]part{leaf(mime.Part{Encoding: "base64", Charset: "utf-8"}, false, true, "x")}, nil},
		"base64 file":    {[]part{leaf(mime.Part{Encoding: "base64", Attached: true}, false, true, "x")}, nil},
	} {
		var m message
		m.blank = true
		for i := range c.parts {
			m.addPart(&c.parts[i].Part)
			m.linked = m.linked || c.parts[i].data == linked
			if strings.TrimSpace(c.parts[i].data) != "" {
				m.blank = false
			}
		}
		var got []string
		for _, r := range bodyRules {
			if _, hit := r.find(&m); hit {
				got = append(got, r.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A reused scanner does not carry anything over to the next message.
func TestScannersForget(t *testing.T) {
	for range 3 {
		if got := judge(t, "From:x\nFrom: y\nSubject: A    Bcdefg      z\n", ""); !strings.Contains(got, "no_date") {
			t.Fatal(got)
		}
		if got := judge(t, clean, "text"); got != "" {
			t.Fatalf("the message before has left %s", got)
		}
	}
}

func BenchmarkMessage(b *testing.B) {
	var header []mime.Field
	for line := range strings.SplitSeq(strings.ReplaceAll(clean, "\n\t", " "), "\n") {
		if name, value, ok := strings.Cut(line, ":"); ok {
			header = append(header, mime.Field{Name: []byte(name), Value: []byte(value)})
		}
	}
	for range 15 {
		header = append(header, mime.Field{Name: []byte("X-Some-Other-Field"), Value: []byte(" some value of usual length")})
	}
	whole := &filter.Part{Kind: mime.Message}
	leaf := &filter.Part{Parent: whole, Text: true, MIME: &mime.Part{}}
	data := []byte("Dear Bob,\r\n")
	m := module
	b.ReportAllocs()
	for b.Loop() {
		s := m.Open(nil, nil, nil).(*scanner)
		s.OpenPart(whole)
		for _, f := range header {
			s.Field(whole, f)
		}
		s.OpenPart(leaf)
		s.PartData(leaf, data)
		if s.Finish(b.Context()) != nil {
			b.Fatal("failed")
		}
		s.Close()
	}
}

// The findings do not depend on how a message is cut.
func TestCuts(t *testing.T) {
	for _, header := range []string{
		clean,
		changed("From: =?utf-8?B?UNCweXBhbC5jb20=?=\n\t<ann@x.test>", "Subject: RE: MAKE MONEY FAST      x17", "Date: Mon, 32 Dec", "Message-ID: x", "-To"),
		"Subject:" + strings.Repeat(" folded\n\t", 2000) + "end\n",
		"From: " + strings.Repeat(`"\`, 3000) + "\n",
	} {
		content := strings.ReplaceAll(header+"\n \n", "\n", "\r\n")
		filtertest.Cuts(t, module, filtertest.Message{Content: []byte(content)})
	}
}

// FuzzFrom checks that no rule panics, and that details do not quote the message.
func FuzzFrom(f *testing.F) {
	for _, value := range []string{"Ann <ann@x.test>", `"a@b.com" <c@d.test>`, "=?utf-8?B?UNCweXBhbA==?= <a@b>", "\xFF\u202E <@>", "(((", `"`} {
		f.Add(value, value)
	}
	f.Fuzz(func(t *testing.T, from, other string) {
		smtptest.LimitCPU(t)
		s := module.Open(nil, nil, nil).(*scanner)
		whole := &filter.Part{Kind: mime.Message}
		for _, name := range []string{"Reply-To", "To", "Subject", "Date", "Message-ID", "Received", "X-Mailer"} {
			s.Field(whole, mime.Field{Name: []byte(name), Value: []byte(other)})
		}
		s.Field(whole, mime.Field{Name: []byte("From"), Value: []byte(from)})
		if s.Finish(t.Context()) != nil {
			t.Error("no vote")
		}
		for _, r := range slices.Concat(headerRules, traitRules) {
			detail, hit := r.find(&s.message)
			if detail != "" && r.Name != "headers.from_brand" && (!hit || fieldOf([]byte(detail)) == 0 && !slices.Contains(disguiseWords[:], detail)) {
				t.Errorf("%s has the detail %q", r.Name, detail)
			}
		}
		s.Close()
	})
}
