//lint:file-ignore SA1019 the deprecated names are what is tested

package sluice_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sluice/console"
	"sluice/dns"
	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/links"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/mime"
	"sluice/stream/unpack/inflate"
	"sluice/stream/wire"
)

// The names in the files deprecated.go are not in the released API, so "make api" does not keep them.
var (
	_ dns.TLSA = stream.TLSA{}
	_ interface {
		Start()
		Close()
	} = (*antivirus.Module)(nil)
)

// console.Brand is released as an alias of an internal type, into which "make api" does not look.
var _ interface {
	Over(console.Brand) console.Brand
	Prefix(string) string
} = console.Brand{Name: "", Logo: "", Colour: ""}

func TestDeprecatedRuleNamesAreRules(t *testing.T) {
	all := slices.Concat(links.Rules, attachment.Rules, filter.ContentRules)
	for _, name := range []string{
		links.RuleAddress, links.RuleData, links.RuleDefanged, links.RuleFile, links.RuleLayers,
		links.RuleLimit, links.RuleMismatch, links.RuleMixed, links.RuleObfuscated, links.RuleRedirector,
		links.RuleScript, links.RuleSmuggling, links.RuleUserinfo,
		attachment.RuleBanned, attachment.RuleDouble, attachment.RuleHTML, attachment.RuleMismatch, attachment.RuleRTL,
		attachment.RuleSplit, attachment.RuleTrick,
	} {
		if !slices.ContainsFunc(all, func(r filter.Rule) bool { return r.Name == name }) {
			t.Errorf("there is no rule %s", name)
		}
	}
}

func TestDeprecatedNamesForward(t *testing.T) {
	var old *stream.ReplyError
	if !errors.As(fmt.Errorf("dial: %w", &wire.ReplyError{Reply: wire.ReplyBusy}), &old) || old.Reply != wire.ReplyBusy {
		t.Errorf("ReplyError: got %v", old)
	}

	var got []byte
	stored := bufio.NewReader(strings.NewReader("\x01\x02\x00\xfd\xffhi"))
	if err := inflate.Tell(stored, func(p []byte) error { got = append(got, p...); return nil }); err != nil || string(got) != "hi" {
		t.Errorf("Tell: got %q, %v", got, err)
	}

	var text bytes.Buffer
	decoder := mime.NewText("iso-8859-1", false, func(p []byte) { text.Write(p) })
	decoder.Write([]byte("caf\xe9"))
	decoder.Close()
	if text.String() != "café" {
		t.Errorf("NewText: got %q", &text)
	}

	var b policy.ListBuilder
	var want policy.List
	if err := errors.Join(b.Add("a.test"), b.Read(strings.NewReader("b.test # why\n")), want.Add("a.test"), want.Add("b.test")); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(b.List(), &want) {
		t.Errorf("ListBuilder: got %v, want %v", b.List(), want)
	}

	ann, err := policy.ParseMailbox("ann@a.test")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []fmt.Stringer{ann, ann.LogValue(), wire.Path{}, wire.Path{}.LogValue(), wire.Mail{}.LogValue(), wire.Rcpt{}.LogValue()} {
		if s.String() != wire.AddressMark {
			t.Errorf("%T: got %q, want the placeholder", s, s.String())
		}
	}
}
