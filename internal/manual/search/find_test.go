package search

import (
	"strings"
	"testing"
	"testing/fstest"

	"sluice/internal/manual"
)

func newTestIndex(t *testing.T) *Index {
	const table = "| a | b |\n|---|---|\n"
	return indexPages(t, map[string]string{
		"CHANGELOG.md":        "# Changes\n## Spool\n",
		"docs/reference/a.md": "# Reference\n## Spool\n## Moved\nSee [the spool](../stores.md#spool).\n",
		"docs/stores.md": "# Guide\n## Outages\nThe spool, the spool, the spool.\n## Spool\n## Allow a sender\n## Tagged policies\n" +
			"## Max message\nSet `limits.max_message`.\n## Long\nFirst.\n\n" + strings.Repeat("before ", 40) + "needle" + strings.Repeat(" after", 40),
		"docs/questions.md": "# Questions\n| How do I … | answer |\n|---|---|\n| block a TLD? | So. |\n",
		manual.KeysFile:     "# Keys\n## `limits`\n" + table + "| `max_message` | The size. |\n| `spool` | |\n",
	})
}

func indexPages(t *testing.T, pages map[string]string) *Index {
	files := fstest.MapFS{}
	for name, text := range pages {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	index, err := NewIndex(files)
	if err != nil {
		t.Fatal(err)
	}
	return index
}

func TestOrderOfResults(t *testing.T) {
	index := newTestIndex(t)
	for query, want := range map[string]string{
		// A heading counts more than text, and a guide more than the reference. The key that ends so is not preferred.
		"spool":                       "stores#spool reference/a#spool reference/config#limits.spool CHANGELOG#spool stores#outages",
		"limits.max_message":          "reference/config#limits.max_message stores#max-message reference/config#limits reference/config#limits.spool",
		"MAX_MESSAGE:":                "reference/config#limits.max_message stores#max-message",
		"How do I whitelist senders?": "stores#allow-a-sender",
		"tag policy":                  "stores#tagged-policies",
		"tld unheard":                 "questions#block-a-tld",
		"unheard":                     "",
		"?!":                          "",
	} {
		var paths []string
		for _, r := range index.Find(query, 10) {
			paths = append(paths, strings.TrimPrefix(r.Path, "/manual/"))
		}
		if got := strings.Join(paths, " "); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
}

func TestExcerptHasTheWordsThatWereAsked(t *testing.T) {
	got := ""
	for _, word := range newTestIndex(t).Find("needles", 1)[0].Excerpt {
		if word.IsAsked {
			got += "*"
		}
		got += word.Text + " "
	}
	if want := "… " + strings.Repeat("before ", 8) + "*needle " + strings.Repeat("after ", 22) + "… "; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSectionWithoutTextShowsWhatFollows(t *testing.T) {
	if got := newTestIndex(t).Find("questions", 1)[0]; got.Title != "Questions" || len(got.Excerpt) == 0 || got.Excerpt[0].Text != "How" {
		t.Errorf("%+v", got)
	}
}

func TestHiddenWordsFindTheirSection(t *testing.T) {
	index := indexPages(t, map[string]string{"docs/a.md": "# Guide\n<!-- words: howto -->\n" +
		"## Replies\nA bounce, a bounce, a bounce.\n" +
		"## Backscatter\n<!-- words: bounces,\nmailer daemon -->\nForged.\n\n<!-- Generated -->\n" +
		"## Bounce\n" +
		"## Sample\n```\n<!-- words: daemon -->\n```\n" +
		"## Questions\n| How do I … | answer |\n|---|---|\n| block a TLD? | So. <!-- words: suffix --> |\n",
	})
	for query, want := range map[string]string{
		// They count more than text, and less than a heading that has only the query's words.
		"bouncing":  "bounce: Sample; backscatter: Forged.; replies: A bounce, a bounce, a bounce.",
		"daemon":    "backscatter: Forged.; sample: <!-- words: daemon -->",
		"howto":     "guide: Replies",
		"suffix":    "block-a-tld: So.",
		"words":     "sample: <!-- words: daemon -->",
		"generated": "",
	} {
		var found []string
		for _, r := range index.Find(query, 10) {
			line := strings.TrimPrefix(r.Path, "/manual/a#") + ":"
			for _, word := range r.Excerpt {
				line += " " + word.Text
			}
			found = append(found, line)
		}
		if got := strings.Join(found, "; "); got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
}

func TestHiddenWordsMakeNoSectionLonger(t *testing.T) {
	// Of two sections with the same score, the earlier one comes first.
	index := indexPages(t, map[string]string{
		"docs/a.md": "# Guide\n## Spool\n<!-- words: " + strings.Repeat("queue ", 200) + "-->\nOutage.\n## Spool\nOutage.\n",
	})
	for _, query := range []string{"spool", "outage"} {
		if got := index.Find(query, 1)[0].Path; got != "/manual/a#spool" {
			t.Errorf("%s finds %s first", query, got)
		}
	}
}
