package headers

import (
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/sites"
	"sluice/mail/wire"
)

// A finding about a recipient's address in the subject applies only to that recipient.
func TestRecipients(t *testing.T) {
	var to []filter.Recipient
	for _, address := range []string{"ann@y.test", "Bob@y.test"} {
		path, err := wire.ParsePath(address)
		if err != nil {
			t.Fatal(err)
		}
		to = append(to, filter.Recipient{To: path})
	}
	for _, c := range []struct {
		header string
		want   [2]int // findings about each recipient
	}{
		{clean, [2]int{}},
		{changed("Subject: bob@y.test, your mailbox is full"), [2]int{0, 1}},
		{changed("From: \"ANN@Y.TEST\" <x@x.test>"), [2]int{1, 0}},
		{changed("Subject: bob@y.test", "List-Unsubscribe: <mailto:leave@x.test>"), [2]int{}},
		// Some people use their own address as their name.
		{changed("From: \"bob@y.test\" <bob@y.test>"), [2]int{}},
	} {
		m := filtertest.Message{Content: []byte(strings.ReplaceAll(c.header+"\nText\n", "\n", "\r\n")), Envelope: filter.Envelope{Recipients: to}}
		about := filtertest.Run(t, module, m).About
		for i, want := range c.want {
			if len(about[i]) != want {
				t.Errorf("%d: %v, want %d, for\n%s", i, about[i], want, c.header)
			}
		}
	}
}

// Companies that an operator adds are recognised.
func TestSites(t *testing.T) {
	b := sites.NewBuilder()
	if err := b.Add("brand example bank = examplebank.test"); err != nil {
		t.Fatal(err)
	}
	m := module
	m.Sites = b.List()
	content := strings.ReplaceAll(changed("From: Example Bank <ann@x.test>")+"\nText\n", "\n", "\r\n")
	result := filtertest.Run(t, m, filtertest.Message{Content: []byte(content)})
	if rules := filtertest.Rules(result.Findings); len(rules) != 1 || rules[0] != "headers.from_brand" {
		t.Errorf("%v", rules)
	}
}

// A form writes from the recipient's own address to that address. A scam writes from and to a third.
func TestForm(t *testing.T) {
	content := strings.ReplaceAll(changed("To: ann@x.test", "Reply-To: cy@gmail.com")+"\nText\n", "\n", "\r\n")
	for recipient, want := range map[string]bool{"ann@x.test": false, "bob@y.test": true} {
		path, err := wire.ParsePath(recipient)
		if err != nil {
			t.Fatal(err)
		}
		m := filtertest.Message{Content: []byte(content), Envelope: filter.Envelope{Recipients: []filter.Recipient{{To: path}}}}
		if rules := filtertest.Rules(filtertest.Run(t, module, m).Findings); slices.Contains(rules, "headers.reply_freemail") != want {
			t.Errorf("to %s: %v", recipient, rules)
		}
	}
}
