package stream_test

import (
	"strings"
	"testing"
)

func TestRecordNamesTheOriginOfForwardedMail(t *testing.T) {
	const ours, earlier = "4F4HGT0NQ0Y68.2", "0123456789ABC.1"
	hop := func(by, id string) string {
		return "Received: from a.test\r\n\tby " + by + " with ESMTP\r\n\tid " + id + "; Thu, 17 Dec 2026 12:00:00 +0000\r\n"
	}
	h := startSmartHost(t, nil)
	for i, c := range []struct {
		fields, origin string
		forwarded      bool
	}{
		{hop("mail.x.test (Postfix)", earlier), "", false},
		{hop("mail.x.test (Postfix)", "1") + hop("mx.test (Sluice)", ours) + hop("mx.far.test (Sluice)", earlier), ours, true},
		// In shadow mode we add no such field, so it is the sender's.
		{hop("mx.test (Sluice)", ours) + "X-Sluice-Id: " + earlier + "\r\n", ours, true},
		{"X-Sluice-Id: " + ours + "\r\nX-Sluice-Id: " + earlier + "\r\n", ours, true},
		{hop("mx.test (Sluice)", strings.Repeat("A", 500)), "", true},
		{"Received: by mx.test (Sluice)\r\n", "", true},
	} {
		wantReplies(t, c.fields, attemptBy(h.dialTLS(schoolHost), "a@x.test", c.fields+agenda+c.fields, "b@far.test"), "250")
		if r := h.records(i + 1)[i]; r.Forwarded != c.forwarded || r.Origin != c.origin {
			t.Errorf("%q: forwarded %t, origin %q", c.fields, r.Forwarded, r.Origin)
		}
	}
}
