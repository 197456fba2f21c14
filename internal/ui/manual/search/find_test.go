package search

import (
	"strings"
	"testing"
	"testing/fstest"

	"sluice/internal/ui/manual"
)

func newTestIndex(t *testing.T) *Index {
	const table = "| a | b |\n|---|---|\n"
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"CHANGELOG.md":        "# Changes\n## Spool\n",
		"docs/reference/a.md": "# Reference\n## Spool\n## Moved\nSee [the spool](../stores.md#spool).\n",
		"docs/stores.md": "# Guide\n## Outages\nThe spool, the spool, the spool.\n## Spool\n## Allow a sender\n## Tagged policies\n" +
			"## Max message\nSet `limits.max_message`.\n## Long\nFirst.\n\n" + strings.Repeat("before ", 40) + "needle" + strings.Repeat(" after", 40),
		"docs/questions.md": "# Questions\n| How do I … | answer |\n|---|---|\n| block a TLD? | So. |\n",
		manual.KeysFile:     "# Keys\n## `limits`\n" + table + "| `max_message` | The size. |\n| `spool` | |\n",
	} {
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
