package detect

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sluice/bench/internal/nameserver"
	"sluice/bench/internal/testmail"
)

// storedHeaders are headers as different receivers leave them, each without From.
var storedHeaders = []struct {
	name, text string
	want       testmail.Origin
}{
	{"results below Received", `Received: by 2001:db8::1 with SMTP; Mon, 2 Mar 2020 10:00:01 +0000
Received: from out.firm.test (a.firm.test. [192.0.2.7]) by mx.box.test; Mon, 2 Mar 2020 10:00:00 +0000
Authentication-Results: mx.box.test; dkim=pass (2048-bit key; secure) header.i=@firm.test; dkim=fail header.d=bulk.test;
 arc=pass (i=1 spf=fail dmarc=fail); spf=pass smtp.mailfrom=b@bulk.test; dmarc=pass (p=REJECT sp=NONE)
`, testmail.Origin{Client: netip.MustParseAddr("192.0.2.7"), Helo: "out.firm.test", Host: "a.firm.test", From: "b@bulk.test",
		SPF: "pass", Signers: []string{"firm.test"}, Policy: "reject", Noted: true}},
	{"results above Received", `Received: from a.cloud.test (2001:db8::2) by b.other.test (2001:db8::3); Mon, 2 Mar 2020 10:00:01 +0000
Authentication-Results: spf=softfail (sender IP is 192.0.2.8) smtp.mailfrom=bulk.test; dkim=none;dmarc=fail action=quarantine
Received: from pc.bulk.test (192.0.2.8) by a.cloud.test (10.0.0.1); Mon, 2 Mar 2020 10:00:00 +0000
DKIM-Signature: d=firm.test
`, testmail.Origin{Client: netip.MustParseAddr("192.0.2.8"), Helo: "pc.bulk.test", Host: "pc.bulk.test", From: "bounce@bulk.test",
		SPF: "softfail", Policy: "quarantine", Noted: true}},
	{"an inner relay broke the signature", `Return-Path: <>
Received: from edge.box.test (edge.box.test [192.0.2.1]) by store.box.test; Mon, 2 Mar 2020 10:00:01 +0000
Authentication-Results: store.box.test; dkim=fail header.d=firm.test
Received: from pc (unknown [IPv6:2001:db8::9]) by edge.box.test; Mon, 2 Mar 2020 10:00:00 +0000
Authentication-Results: edge.box.test; dkim=pass header.d=firm.test
`, testmail.Origin{Client: netip.MustParseAddr("2001:db8::9"), Helo: "pc", SPF: "pass", Signers: []string{"firm.test"}, Noted: true}},
	{"only the sender noted results", `Received: from out.firm.test (out.firm.test [192.0.2.7] (may be forged)) by mx.box.test; Mon, 2 Mar 2020 10:00:00 +0000
DKIM-Signature: v=1; d=firm.test; s=a
Received: from pc.home.test (192.0.2.99) by out.firm.test; Mon, 2 Mar 2020 09:59:00 +0000
Received-SPF: Fail client-ip=192.0.2.99;
`, testmail.Origin{Client: netip.MustParseAddr("192.0.2.7"), Helo: "out.firm.test", Host: "out.firm.test", Unverified: true, From: "bo@firm.test",
		SPF: "pass", Signers: []string{"firm.test"}}},
}

func TestReadOrigin(t *testing.T) {
	for _, c := range storedHeaders {
		c.want.Author = "firm.test"
		if got := testmail.ParseStored([]byte(c.text+"From: Bo <bo@firm.test>\n\nHello\n"), true).Origin; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s:\n got %+v\nwant %+v", c.name, got, c.want)
		}
	}
	o := testmail.ParseStored([]byte("DKIM-Signature: d=firm.test\nFrom: bo@firm.test\n\nHello\n"), false).Origin
	if o.SPF != "" || o.Signers != nil || !netip.MustParsePrefix(nameserver.Strangers).Contains(o.Client) {
		t.Errorf("nothing noted, nothing assumed: %+v", o)
	}
}

// checkReplayable checks that whatever is stored can be signed and put on the wire.
func checkReplayable(t interface{ Fatalf(string, ...any) }, content []byte) {
	m := testmail.ParseStored(content, true)
	trials, err := dealTrials([]*testmail.Stored{m}, 1, 0, time.Unix(1e9, 0))
	if err != nil {
		t.Fatalf("%v", err)
	}
	if o := m.Origin; !o.Client.IsValid() || strings.ContainsAny(o.Helo+o.From, "\r\n ") {
		t.Fatalf("%+v", o)
	}
	if sent := string(trials[0].content); !strings.HasSuffix(sent, "\r\n") || strings.ContainsAny(strings.ReplaceAll(sent, "\r\n", ""), "\r\n") {
		t.Fatalf("line ends of %q", sent)
	}
}

func TestStoredMailIsReplayable(t *testing.T) {
	pieces := []string{"\n", "\r", " ", "From: bo@firm.test\n", "Date: 1\n"}
	for _, c := range storedHeaders {
		pieces = slices.AppendSeq(pieces, strings.Lines(c.text))
	}
	for seed := range 300 {
		checkReplayable(t, []byte(strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Example(seed), "")))
	}
}

func FuzzStoredMail(f *testing.F) {
	for _, c := range storedHeaders {
		f.Add([]byte(c.text))
	}
	f.Fuzz(func(t *testing.T, content []byte) { checkReplayable(t, content) })
}
