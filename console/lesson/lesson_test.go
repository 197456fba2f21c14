package lesson

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/filter/learning"
	"sluice/mail/mailfile"
)

func TestSince(t *testing.T) {
	now := time.Date(2026, 12, 17, 14, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"": "2025-12-17", "7d": "2026-12-10", "2y": "2024-12-17", "2026-01-31": "2026-01-31", "all": "0001-01-01",
		"6m": "", "0d": "", "-1d": "", "d": "", "30": "", "2027-01-01": "", "01/02/2026": "", "9999y": "",
	} {
		var o Options
		if err := o.SetSince(text, now); (err != nil) != (want == "") || err == nil && o.Since.Format(time.DateOnly) != want {
			t.Errorf("%q: %v, %v", text, o.Since, err)
		}
	}
	if o := (Options{Undo: true}); o.SetSince("", now) != nil || !o.Since.IsZero() {
		t.Errorf("an undo goes back to %v only", o.Since)
	}
}

func TestManyFoldersShareRows(t *testing.T) {
	var r Result
	for i, name := range []string{"ann", "bob", "cy"} {
		r.Folders = append(r.Folders, mailfile.Folder{Name: name, Kind: mailfile.Good, Why: "inbox", Messages: 1000 + i},
			mailfile.Folder{Name: name + "/.Trash", Kind: mailfile.LeftOut, Why: "trash"})
	}
	if got := fmt.Sprint(r.ListFolders(5)); got != "[{good cy and 2 more inbox 3,003} {left out ann/.Trash and 2 more trash -}]" {
		t.Error(got)
	}
	if got := r.ListFolders(6); len(got) != 6 || got[1].Name != "bob" {
		t.Error(got)
	}
}

func TestSummaryInWords(t *testing.T) {
	for want, s := range map[string]learning.Summary{
		"81 % of 412 junk messages, and 2 of 3,100 good ones: [a b]": {Counts: true, Trial: &learning.Trial{Spam: 412, SpamStopped: 335, Good: 3100, GoodStopped: 2, Stopped: []string{"a", "b"}}},
		"stopped 0 of 1 good message. []":                            {Counts: true, Trial: &learning.Trial{Good: 1}},
		"is not active yet. It needs more.":                          {Lack: "It needs more."},
		"outlive a restart":                                          {Kept: true},
		"There is no store.":                                         {Unkept: "There is no store."},
		"Redis is down.":                                             {Warnings: []string{"Redis is down."}},
		"1 message that may be in the wrong folder: [c]":             {LeftOut: learning.LeftOut{Misfiled: 1}, Misfiled: []string{"c"}},
	} {
		r := Result{Learned: &s}
		if got := fmt.Sprint(r.DescribeTaken(), r.DescribeOutcome()); !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}
