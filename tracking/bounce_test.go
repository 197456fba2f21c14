package tracking

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// Each bounce in testdata leads to the message, whoever wrote it. Without an id, the search
// is by recipient and day.
func TestBounces(t *testing.T) {
	day := func(at string) time.Time {
		d, err := time.Parse(time.RFC3339, at)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	want := map[string]Query{}
	for _, name := range []string{"postfix", "exim", "exchange", "gmail", "outlook", "source", "forwarded"} {
		want[name] = Query{IDs: []string{"4F4HGT0NQ0Y68.1"}}
	}
	want["postfix-two"] = Query{IDs: []string{"4F4HGT0NQ0Y68.1", "C0FFEE1234567.12"}}
	want["exchange-short"] = Query{Rcpt: "ann@school.test", Since: day("2026-12-16T13:01:08Z"), Until: day("2026-12-18T13:01:08Z")}
	want["outlook-short"] = Query{Rcpt: "ann@school.test", Since: day("2026-12-16T13:31:00Z"), Until: day("2026-12-18T14:31:00Z")}
	files, err := filepath.Glob("testdata/bounces/*.txt")
	if err != nil || len(files) != len(want) {
		t.Fatalf("%d bounces, want %d, %v", len(files), len(want), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		for how, text := range map[string]string{
			"as it is": string(text),
			"CRLF":     strings.ReplaceAll(string(text), "\n", "\r\n"),
			"quoted":   "> " + strings.ReplaceAll(string(text), "\n", "\n> "),
		} {
			got := ParseQuery(text, noon)
			got.Since, got.Until = got.Since.UTC(), got.Until.UTC()
			if !reflect.DeepEqual(got, want[name]) {
				t.Errorf("%s, %s:\n got %+v\nwant %+v", name, how, got, want[name])
			}
		}
	}
}

func TestParseQuery(t *testing.T) {
	day := func(month time.Month, d int) time.Time { return time.Date(2026, month, d, 0, 0, 0, 0, time.UTC) }
	on := func(month time.Month, d int) Query { return Query{Since: day(month, d), Until: day(month, d+1)} }
	for text, want := range map[string]Query{
		"": {},
		// Numbers of messages and of sessions.
		" 4F4HGT0NQ0Y68.1\n": {IDs: []string{"4F4HGT0NQ0Y68.1"}},
		"4F4HGT0NQ0Y68":      {IDs: []string{"4F4HGT0NQ0Y68"}},
		"ABCDEFGHJKMNP.1":    {IDs: []string{"ABCDEFGHJKMNP.1"}},
		"abcdefghjkmnp.1":    {IDs: []string{"ABCDEFGHJKMNP.1"}},
		// Read aloud: O for 0.
		"4f4hgtOnqOy68.1":                                 {IDs: []string{"4F4HGT0NQ0Y68.1"}},
		"(id=4F4HGT0NQ0Y68.1)":                            {IDs: []string{"4F4HGT0NQ0Y68.1"}},
		"https://filter.school.test/e/4F4HGT0NQ0Y68.1":    {IDs: []string{"4F4HGT0NQ0Y68.1"}},
		`{"id":"4F4HGT0NQ0Y68.1","session":"4F4HGT0NQ0"}`: {IDs: []string{"4F4HGT0NQ0Y68.1"}},
		// Words that only look like an id.
		"CONFIRMATIONS":                         {Words: []string{"CONFIRMATIONS"}},
		"estrangements":                         {Words: []string{"estrangements"}},
		"confirmations.2026":                    {Words: []string{"confirmations.2026"}},
		"AM0PR04MB1234.eurprd04.prod.test down": {Words: []string{"am0pr04mb1234.eurprd04.prod.test", "down"}},

		"Ann@School.test":                        {Addresses: []string{"Ann@School.test"}},
		"<info@partner.test>, ann@school.test":   {Addresses: []string{"info@partner.test", "ann@school.test"}},
		"bücher.test":                            {Words: []string{"xn--bcher-kva.test"}},
		"spring fair":                            {Words: []string{"spring", "fair"}},
		"2026-12-16":                             on(12, 16),
		"16.12.2026":                             on(12, 16),
		"16.12.":                                 on(12, 16),
		"16 Dec":                                 on(12, 16),
		"December 16th, 2026":                    on(12, 16),
		"yesterday":                              on(12, 16),
		"today":                                  on(12, 17),
		"2026-02-30":                             {Words: []string{"2026-02-30"}},
		"1.2.3":                                  {Words: []string{"1.2.3"}},
		"info@partner.test yesterday 14:01 fair": {Addresses: []string{"info@partner.test"}, Words: []string{"fair"}, Since: day(12, 16).Add(13*time.Hour + 31*time.Minute), Until: day(12, 16).Add(14*time.Hour + 31*time.Minute)},
	} {
		if got := ParseQuery(text, noon); !reflect.DeepEqual(got, want) {
			t.Errorf("%q:\n got %+v\nwant %+v", text, got, want)
		}
	}
	// Without a year the last such day is meant.
	if got := ParseQuery("24 Dec", noon); !got.Since.Equal(time.Date(2025, 12, 24, 0, 0, 0, 0, time.UTC)) {
		t.Errorf("24 Dec is %s", got.Since)
	}
}

func TestReadQuery(t *testing.T) {
	form := func(text string) url.Values {
		v, err := url.ParseQuery(text)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	got, err := ReadQuery(form("q=fair&rcpt=ann@school.test&from=partner.test&verdict=held&since=24h&until=2026-12-16&limit=7&next=1-4F4HGT0NQ0Y68.1"), noon)
	want := Query{Words: []string{"fair"}, Rcpt: "ann@school.test", From: "partner.test", Verdict: "held",
		Since: noon.Add(-24 * time.Hour), Until: time.Date(2026, 12, 17, 0, 0, 0, 0, time.UTC), Limit: 7, Next: "1-4F4HGT0NQ0Y68.1"}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("\n got %+v, %v\nwant %+v", got, err, want)
	}
	// The recipient of a bounce is kept, also beside another.
	for fields, want := range map[string]Query{"": {Rcpt: "ann@school.test"}, "&rcpt=school.test": {Rcpt: "school.test", Addresses: []string{"ann@school.test"}}} {
		if got, err := ReadQuery(form("q=Not+delivered:%0Aann@school.test"+fields), noon); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: %+v, %v", fields, got, err)
		}
	}
	for field, text := range map[string]string{"since": "since=monday", "until": "until=-3h", "limit": "limit=0", "next": "next=x"} {
		if _, err := ReadQuery(form(text), noon); err == nil || err.(*FieldError).Field != field {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// FuzzParseQuery: whatever is pasted can be searched for, and the same is found by its id.
func FuzzParseQuery(f *testing.F) {
	files, _ := filepath.Glob("testdata/bounces/*.txt")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Add("ann@school.test 16.12. 14:01 fair")
	l := one(Config{}, few()...)
	f.Fuzz(func(t *testing.T, text string) {
		q := ParseQuery(text, noon)
		q.Owners = everybody
		if _, err := l.Search(t.Context(), q); err != nil {
			t.Error(err)
		}
		for _, i := range q.IDs {
			if parseID(i).text != "" {
				t.Errorf("%q is no id", i)
			}
		}
		if again := ParseQuery("id=4F4HGT0NQ0Y68.1 "+text, noon); len(text) < 1000 && (len(again.IDs) == 0 || again.IDs[0] != "4F4HGT0NQ0Y68.1") {
			t.Errorf("the id before it is lost: %+v", again)
		}
	})
}

// Whatever its bits are, an id is read as one.
func TestEveryIDIsRead(t *testing.T) {
	smtptest.Unraced(t, "one goroutine")
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 3000 {
		want := id{session: random.Uint64(), serial: uint32(n % 3)}.String()
		for _, form := range []string{"%s", "where is %s?", "(id=%s)"} {
			if text := fmt.Sprintf(form, want); !slices.Equal(ParseQuery(text, noon).IDs, []string{want}) {
				t.Errorf("%q is read as %+v", text, ParseQuery(text, noon))
			}
		}
	}
}
