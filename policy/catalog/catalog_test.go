package catalog

import (
	"os"
	"strings"
	"testing"

	"sluice/internal/language"
)

func TestEachRuleHasItsSentences(t *testing.T) {
	for name, r := range byName {
		if !strings.HasSuffix(r.Text, ".") || r.Reason == nil || r.Reason.Why == "" {
			t.Errorf("%s needs a Text and a Reason", name)
			continue
		}
		texts := []string{r.Reason.Why, r.Reason.Told}
		for _, h := range r.Reason.Helps {
			texts = append(texts, h.Do, h.How)
		}
		for _, text := range texts {
			for _, sentence := range language.Named("de").Lacks(text) {
				t.Errorf("%s: add %q to all files in internal/language/texts", name, sentence)
			}
		}
	}
}

// The reference is made from the modules, so it lacks a row that no module takes.
func TestEachRowIsInUse(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/rules.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, r := range byName {
		if !strings.Contains(name, "*") && r.IsIn(retired) == strings.Contains(string(reference), "\n| `"+name+"` |") {
			t.Errorf("%s must be either in docs/reference/rules.md or retired", name)
		}
	}
}

func TestFind(t *testing.T) {
	for name, want := range map[string]string{
		"links.mixed": "links.mixed", "smtp.size": "smtp.size", "user.failed": "user.failed", "headers.from_title": "headers.from_title",
		"user.mine": "user.*", "user.size": "user.*", "dnsbl.bl.example": "dnsbl.*", "cards.size": "*.size", "cards.failed": "*.failed",
		"headers.from_other": "", "list.allowed": "", "cards.number": "", "user": "", "failed": "", "..": "", "": "",
	} {
		if got := Find(name).Name; got != want {
			t.Errorf("%q has the row %q, want %q", name, got, want)
		}
	}
}
