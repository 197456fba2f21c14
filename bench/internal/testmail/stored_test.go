package testmail

import (
	"strings"
	"testing"
	"time"
)

func TestRenderStored(t *testing.T) {
	m := ParseStored([]byte(`From bo@firm.test Mon Mar  2 10:00:00 2020
X-Folder: Junk
Received: from out.firm.test (out.firm.test [192.0.2.7]) by mx.box.test for <ann@box.test>; Mon, 2 Mar 2020 10:00:00 +0000
Received: by out.firm.test; Mon, 2 Mar 2020 09:59:00 +0000 (UTC)
From: "ann@box.test" <bo@firm.test>
To: ann@box.test
Date: Thu, 5 Mar 2020 12:00:00 +0200
X-Spam-Flag: YES

For ann@box.test`), true)
	want := strings.ReplaceAll(`Received: by out.firm.test; Mon, 01 Jun 2026 07:59:00 +0000 (UTC)
From: "ann@box.test" <bo@firm.test>
To: user1@y.test
Date: Thu, 04 Jun 2026 10:00:00 +0200

For user1@y.test
`, "\n", "\r\n")
	if got := string(m.Render(time.Date(2026, 6, 1, 8, 0, 0, 0, time.UTC), "user1@y.test")); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
