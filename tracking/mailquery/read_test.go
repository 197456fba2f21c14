package mailquery

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"mime/quotedprintable"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/width"
)

const (
	id  = "4F4HGT0NQ0Y68.1"
	eva = "eva@school.test"
)

var now = time.Date(2026, 12, 26, 9, 0, 0, 0, time.UTC)

func inQuotedPrintable(text string) string {
	var out strings.Builder
	w := quotedprintable.NewWriter(&out)
	w.Write([]byte(text))
	w.Close()
	return out.String()
}

func TestIDs(t *testing.T) {
	for text, want := range map[string]string{
		"Die Nummer ist " + id + ".": id, "番号は" + id + "です。": id, "„" + id + "“?": id, "_" + id + "_": id, "ID" + id: id, "Nr." + id + ".Danke": id,
		width.Widen.String("id=" + id): id, "4F4HGT\u200b0NQ0Y68.1": id, "it is 4f4hgtOnqOy68.1!": id, "smtpd: 4F4HGT0NQ0Y68x1: reject": id,
		"x\n(id=3D4F4HGT0N=\nQ0Y68.1=\n2)": id + "2", "550-5.7.1 Refused (id=4F4HGT0\n550 5.7.1 NQ0Y68.1)": id, "> (id=4F4HG\n>   T0NQ0Y68.1)": id,
		"https://safe.test/?url=https%3A%2F%2Ff.test%2Fe%2F" + id + "&data=1": id, "The session was 4F4HGT0NQ0Y68.": "4F4HGT0NQ0Y68",
		"Content-Transfer-Encoding: base64\n\n" + base64.StdEncoding.EncodeToString([]byte(strings.Repeat("\xc4\xe3", 15)+" (id="+id+") more")) + "\n": id,
		// Words and names that only look like one.
		"CONFIRMATIONS.1": "", "AM0PR04MB1234.prod.test": "", "a\nServer: AM0PR04MB1234": "", id + "@mail.test": "", "X" + id: "", "ID4F4HGT0NQ0Y68": "",
	} {
		if got := strings.Join(Read(text, now).IDs, " "); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestDates(t *testing.T) {
	for want, texts := range map[string][]string{
		"2026-12-25": {
			"25/12/2026", "12/25/2026", "12/25/26", "25-12-2026", "25. 12. 2026", "2026/12/25", "2026.12.25", "2026-25-12", "25.12.", "25.12", "12/25",
			"25 Dec", "25-Dec-26", "25DEC2026", "December 25th, 2026", "Friday, 25th of December", "am 25. Dezember 2026", "Fr., 25. Dez. 26", "ven. 25 déc. 2026",
			"le 25 decembre", "25 de diciembre de 2026", "25 dicembre", "vrijdag 25 december 2026", "sexta-feira, 25 de dezembro de 2026", "25 grudnia 2026 r.",
			"2026年12月25日(金)", "１２月２５日", "令和8年12月25日", "R8.12.25", "２０２６／１２／２５", "gestern", "hier", "wczoraj", "昨日", "Date: 2026-12-25.",
			"20261225", "十二月二十五日", "二〇二六年十二月二十五日", "am Freitag, den 25.12.2026", "Friday", "last Friday", "am Freitag", "vendredi dernier", "金曜日",
		},
		"2026-12-25, 2025-12-26": {"25.12.26"},
		"2026-12-05, 2026-05-12": {"05/12/2026", "5.12.2026"},
		"2026-03-01":             {"1er mars", "1 mrt 2026", "1. März", "1º de março", "Mar 1"},
		"2026-08-15":             {"15 août", "15 ago 2026", "15 sierpnia"},
		"2026-12-26":             {"on Saturday"},
		"2026-12-19":             {"last Saturday"},
		"2025-12-31":             {"31.12."},
		"2027-01-30":             {"30.01.2027"},
		"2026-12-25 14:05": {
			"25.12.2026 14:05", "25.12.2026 um 14.05 Uhr", "12/25/2026 2:05:33\u202fPM", "Dec 25, 2026 at 2:05 p.m.", "25 déc. 2026 à 14h05", "2026年12月25日 午後2時05分",
			"2026年12月25日金曜日 14:05", "Fri Dec 25 14:05:09 2026", "14:05 25/12/2026", "yesterday 14:05", "2026-12-25T14:05",
		},
		"2026-12-25 10:00:00 +0000": {"Fri, 25 Dec 2026 10:00:00 +0000", "Date: Fri, 25 Dec 2026 10:00:00 +0000 (UTC)", "2026-12-25T10:00:00.123Z", "Fri Dec 25 10:00:00 UTC 2026"},
		"2026-12-25 02:00:00 -0800": {"Fri, 25 Dec 2026 02:00:00 -0800 (PST)", "25 Dec 26 02:00 PST", "2026-12-25T02:00:00-08:00", "12/25/2026 2:00 AM (GMT-8)"},
	} {
		for _, text := range texts {
			for _, text := range []string{eva + " " + text, text + " " + eva} {
				got := Read(text, now)
				if times := strings.Trim(strings.ReplaceAll(fmt.Sprintf("%q", got.Times), `" "`, ", "), `[]"`); times != want || got.Words != nil || len(got.Addresses) != 1 {
					t.Errorf("%q: %+v, want %s", text, got, want)
				}
			}
		}
	}
	for _, text := range []string{"10.1.12.25", "1.2.3", "550 5.7.26", "Marketing 12", "2026-02-30", "19.10", "20261225", "1.2.26@x.test", "may5@x.test", "Hier ist die Mail", "12 juices",
		"Friday", eva + " Black Friday", "Meeting on Monday", "monday@x.test"} {
		if got := Read(text, now); got.Times != nil {
			t.Errorf("%q has the date %s", text, got.Times)
		}
	}
}

func TestSpans(t *testing.T) {
	day := func(at time.Time) string { return strings.TrimPrefix(at.Format("Jan 2"), "Jan 1") }
	for want, texts := range map[string][]string{
		"Dec 25/": {"since yesterday", "seit gestern", "depuis le 25 déc.", "after:2026/12/25", "ab dem 25.12.26", "12月25日以降", "since Friday", "seit letztem Freitag"},
		"/Dec 20": {"before 20.12.2026", "bis 19.12.", "antes del 20/12/2026", "12月19日まで"},
		"Dec 1/Dec 6": {
			"01.12.2026 - 05.12.2026", "12/01/2026 – 12/05/2026", "1.-5.12.2026", "vom 1. bis 5. Dezember", "from Dec 1 to Dec 5", "du 1er déc. au 5 déc.",
			"between 1 Dec and 5 Dec", "after:2026/12/01 before:2026/12/06", "12月1日から12月5日まで",
		},
		"/": {"from 25.12.2026", "1 Dec and 5 Dec", "1 Dec or 5 Dec", "Dec 5 - Dec 1"},
	} {
		for _, text := range texts {
			for _, text := range []string{eva + " " + text, text + " " + eva} {
				got := Read(text, now)
				if span := day(got.Span.Since) + "/" + day(got.Span.Until); span != want || got.Words != nil || len(got.Addresses) != 1 {
					t.Errorf("%q: %s, %+v, want %s", text, span, got, want)
				}
			}
		}
	}
}

func TestForms(t *testing.T) {
	for text, want := range map[string]Form{
		eva + " invoice": Terms, "Ann Miller <" + eva + ">": Terms, `"Lang, Eva" <` + eva + ">": Terms, "An: " + eva: Terms, "@school.test": Terms,
		eva + " abgelehnt": Sentence, "Eva Lang " + eva: Phrase, "Deine Nachricht an " + eva + " wurde nicht angenommen.": Sentence, eva + "へのメールが届きません": Sentence, "x\n" + eva: Bounce,
	} {
		if got := Read(text, now); got.Form != want || len(got.Addresses) != 1 || !strings.HasSuffix(eva, got.Addresses[0]) {
			t.Errorf("%q: %+v, want form %d", text, got, want)
		}
	}
	var many []string
	for i := range MaxAddresses + 1 {
		many = append(many, fmt.Sprintf("a%d@x.test", i))
	}
	if got := Read(strings.Join(many, "\n"), now); !got.Cut || len(got.Addresses) != MaxAddresses {
		t.Errorf("many addresses: %+v", got)
	}
}

func TestAddressesInBounces(t *testing.T) {
	long := strings.Repeat("text ", 14)
	for _, text := range []string{
		"to eva@school.\ntest failed", "to eva@sch\n> ool.test failed", "to eva\n @school.test", "to eva@\nschool.test", "to " + eva + ".\ndetails follow",
		long[10:] + "eva@school.te\nst failed", long + "ev\na@school.test failed", "x\n&lt;" + eva + "&gt;", "From: ann@x\n <" + eva + ">",
	} {
		if got := Read(text, now); !slices.Contains(got.Addresses, eva) {
			t.Errorf("%q: %+v", text, got)
		}
	}
	got := Read("From: MAILER-DAEMON@x.test\nTo: ann@x.test\nMessage-Id:\n <1@x.test>\nFinal-Recipient: rfc822;\n "+eva, now)
	if !slices.Equal(got.Addresses, []string{eva, "ann@x.test"}) || got.Failed != 1 {
		t.Errorf("%+v", got)
	}
}

// Whatever surrounds an id, an address and a date, and however the text is encoded, they are found.
func TestPartsAreFoundInAnyText(t *testing.T) {
	r := rand.New(rand.NewPCG(23, 1))
	pick := func(all ...string) string { return all[r.IntN(len(all))] }
	for range 500 {
		at := now.Add(-time.Duration(r.IntN(300*24*60)) * time.Minute)
		parts := []string{id, eva, at.Format(pick(time.RFC1123Z, time.RFC3339, "02.01.2006 15:04", "1/2/2006 3:04 PM", "2006年1月2日 15:04", "Jan 2, 2006 at 15:04"))}
		r.Shuffle(len(parts), func(i, k int) { parts[i], parts[k] = parts[k], parts[i] })
		text := "Größe"
		for _, part := range parts {
			around := strings.Split(pick(" | ", " (|) ", " <|>, ", " „|“ ", "は|です", "：|。", " «|» ", "\n|\n", " |. ", " *|* ", " [|]; ", "\n> |!\n"), "|")
			text += pick(" nicht zugestellt", " 邮件", " не доставлено", "") + around[0] + part + around[1]
		}
		switch r.IntN(4) {
		case 0:
			text = width.Widen.String(text)
		case 1:
			text = inQuotedPrintable(text)
		}
		got := Read(text, now)
		if !slices.Equal(got.IDs, []string{id}) || slices.Index(got.Addresses, eva) != 0 || !slices.ContainsFunc(got.Times, func(t Time) bool { return t.At.Equal(at) }) {
			t.Errorf("%q: %+v", text, got)
		}
		again := Read(got.String(), now)
		if got.Form == Bounce && (again.String() != got.String() || again.Dated != got.Dated) {
			t.Errorf("%q is read as %+v", got.String(), again)
		}
	}
}

// FuzzRead: a text is never taken for no search at all, and the limits hold.
func FuzzRead(f *testing.F) {
	for _, text := range []string{"<>", ",,", "\u200b", "(id=" + id + ")", "An: Eva <" + eva + ">\nFri, 25 Dec 2026 10:00:00 +0000", "昨日 午後2時", "1/2 a@b"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := Read(text, now)
		if len(got.IDs)+len(got.Addresses)+len(got.Words)+len(got.Times) == 0 && strings.TrimSpace(strings.ToValidUTF8(text, "")) != "" {
			t.Errorf("nothing in %q", text)
		}
		if len(got.IDs) > maxIDs || len(got.Addresses) > MaxAddresses || got.Failed > len(got.Addresses) || len(got.Times) > maxTimes ||
			slices.Contains(got.Addresses, "") || slices.Contains(got.Words, "") {
			t.Errorf("%+v", got)
		}
	})
}

func BenchmarkReadLongBounce(b *testing.B) {
	text := strings.Repeat("Your message of 25 Dec 2026 to <"+eva+"> was refused by 192.0.2.1: 550 5.7.1\n", MaxText/90)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		Read(text, now)
	}
}

func TestQuestionIsReadWithoutItsMark(t *testing.T) {
	now := time.Date(2026, 12, 28, 12, 0, 0, 0, time.UTC)
	for _, text := range []string{"invoice", "partner.test", "where is the mail from ann@y.test", "ann@y.test since yesterday", "ann@", "請求書"} {
		for _, asked := range []string{text + "?", text + " ?!", "¿" + text + "？"} {
			if got, want := fmt.Sprint(Read(asked, now)), fmt.Sprint(Read(text, now)); got != want {
				t.Errorf("%q: %s, want %s", asked, got, want)
			}
		}
	}
	if got := Read("???", now).Words; len(got) != 1 {
		t.Errorf("marks alone: %q", got)
	}
}
