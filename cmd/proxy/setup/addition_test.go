package setup

import (
	"fmt"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestAppendItemOnlyInserts(t *testing.T) {
	// What stands between < and > is inserted.
	for key, cases := range map[string][]string{
		"": {
			"a: 1\n<\ns:\n  - {n: 2}\n>",
			"s:   # ours ]\n    - {n: 1} # why<\n    - {n: 2}>\n\n# about z\nz: 1\n",
			"s:\n- n: 1\n  m: [1]<\n- {n: 2}>\nz: 1\n",
			"s:\n  - {n: 1}<\n  - {n: 2}>",
			"\ufeffs: [{n: \"]\", m: [1]}<, {n: 2}>]\n",
			"s: [<{n: 2}>]\n",
			"s:<\n  - {n: 2}>\n#  - {n: 1}\nz: 1\n",
		},
		"k": {
			"# s:\na: 1\n<\ns:\n  k:\n    - {n: 2}\n>",
			"s:\n  k:\n    - {n: 1}<\n    - {n: 2}>\n  q: 1\n",
			"s:<\n    k:\n      - {n: 2}>\n    q: 1\n",
			"s:\n  k:<\n  - {n: 2}>\n",
			"s: {q: 1<, k: [{n: 2}]>}\n",
			"s: {k: [{n: 1}<, {n: 2}>], q: 1}\n",
		},
	} {
		for _, c := range cases {
			for _, newline := range []string{"\n", "\r\n"} {
				before, rest, _ := strings.Cut(strings.ReplaceAll(c, "\n", newline), "<")
				added, after, _ := strings.Cut(rest, ">")
				if got, err := appendItem(before+after, listItem{"s", key, "{n: 2}"}); got != before+added+after {
					t.Errorf("%q: %q, %v", c, got, err)
				}
			}
		}
	}
	_, err := appendItem("a: &x [1]\ns: *x\n", listItem{"s", "", "2"})
	wantWords(t, fmt.Sprint(err), "Add that yourself")
}

func TestListsAreAddedLater(t *testing.T) {
	h := newHost(t)
	add := func(a Answers, apply bool) string {
		var out strings.Builder
		err := NewAddition(&h.Host, a, apply).Run(t.Context(), apply, &out)
		return fmt.Sprint(&out, err)
	}
	more := Answers{MoreLists: yes}
	if NewAddition(&h.Host, more, true) != nil {
		t.Error("the packaged file is added to")
	}
	h.mustSetup(h.answers(), true, "")
	wantWords(t, h.readReport(), more.formatCommand()+" --apply")
	for _, a := range []Answers{{}, h.answers(), {Clamd: no}, {MoreLists: yes, Subjects: yes}, {MoreLists: yes, Domains: []string{"z.test"}}} {
		if NewAddition(&h.Host, a, true) != nil {
			t.Errorf("%s counts as an addition", a.formatCommand())
		}
	}
	h.write(ConfigFile, h.snapshot()[ConfigFile][11:]+"dns_lists:\n- preset: dnswl # ours\n")
	before := h.snapshot()
	wantWords(t, add(more, true), "None of these", "apt install unbound", more.formatCommand()+" --apply")
	h.OwnResolver = smtptest.StartDNS(t, "2.0.0.127.bl.spamcop.net. 60 IN A 127.0.0.2").Addr
	wantWords(t, add(Answers{MoreLists: yes, Clamd: "unix:" + h.path("/none")}, true), "clamd does not answer")
	h.outputs["systemctl is-active"], h.outputs["systemctl reload"] = "", "!failed"
	wantWords(t, add(more, true), "is as it was")
	h.wantUnchanged(before)

	delete(h.outputs, "systemctl reload")
	again := h.answers()
	again.MoreLists = yes
	wantWords(t, add(again, false), "Nothing was changed", "Left out: DNS list surbl")
	wantWords(t, add(Answers{}, true), "in force now")
	wantWords(t, add(more, true), "Nothing to add")
	if got, want := h.snapshot()[ConfigFile], before[ConfigFile]+"- {preset: spamcop}\n\ndns:\n  servers:\n    - \""+h.OwnResolver+"\"\n"; got != want {
		t.Error(got)
	}
	h.write(ConfigFile, strings.Replace(h.snapshot()[ConfigFile][11:], "preset: spamcop", "name: cop, zone: bl.spamcop.net, score: 1", 1))
	wantWords(t, add(more, true), "Nothing to add")
}
