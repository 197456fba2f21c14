package starter

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"sluice/test/smtptest"
)

func readExamples(t *testing.T) []Example {
	all, err := ReadWritten(os.DirFS("examples"))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestShippedModelHasTheWrittenLanguages(t *testing.T) {
	if languages := appendLanguages(nil, readExamples(t)); File[len(magic)+1<<16:] != string(languages) {
		t.Error("the examples have changed: make the model anew, as README.md says")
	}
}

// Good mail gets no points in languages that a model has never seen, though it has seen their spam.
func TestLanguagesLeftOut(t *testing.T) {
	smtptest.Slow(t)
	out := strings.Fields("ja de pl ar ko tr vi fr ru uk bg sr el he th hi fa fi hu lt ro sv tl ca sk sl hr")
	isOut := func(x Example) bool { return slices.Contains(out, x.Language) }
	var known, unknown []Example
	for _, x := range readExamples(t) {
		switch {
		case !isOut(x):
			known = append(known, x)
		case x.Spam:
			known = append(known, Example{Text: x.Text, Spam: true, Sender: x.Sender})
		default:
			unknown = append(unknown, x)
		}
	}
	m, err := Parse(Fit(known))
	if err != nil || len(unknown) < 1000 {
		t.Fatal(err, len(unknown))
	}
	for _, x := range unknown {
		if points := m.read(x.Text).weigh(false).Points; points > 0 {
			t.Errorf("%s has %v points", x.Sender, points)
		}
	}
}

func TestFit(t *testing.T) {
	examples := slices.DeleteFunc(readExamples(t), func(x Example) bool { return x.Language != "it" })
	const secret = " qzxjkw"
	spam := string(examples[slices.IndexFunc(examples, func(x Example) bool { return x.Spam })].Text)
	sumWith := func(senders ...string) float64 {
		all := slices.Clone(examples)
		for i, sender := range senders {
			all = append(all, Example{Text: []byte(spam[i:] + secret), Spam: true, Sender: sender})
		}
		file := Fit(all)
		if file != Fit(all) {
			t.Error("the same examples give another file")
		}
		m, _ := Parse(file)
		return m.Sum([]byte(secret[1:]))
	}
	if sum := sumWith("a", "a", "b", "b"); sum != 0 {
		t.Errorf("the word of two senders has the sum %v", sum)
	}
	if sum := sumWith("a", "b", "c"); sum <= 0 {
		t.Errorf("the word of three senders has the sum %v", sum)
	}
}

func TestMalformedExample(t *testing.T) {
	_, err := ReadWritten(fstest.MapFS{"good-1.tsv": {Data: []byte("work\ten\ta\tb\nwork en a b\n")}})
	if err == nil || !strings.Contains(err.Error(), "good-1.tsv:2: want") {
		t.Error(err)
	}
}
