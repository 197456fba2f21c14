//go:build integration

package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
	"sluice/test/smtptest"
)

// TestTrialOnTwoPodsAfterRestart: only the store knows the mail from before the restart, and each pod has one more.
func TestTrialOnTwoPodsAfterRestart(t *testing.T) {
	t.Parallel()
	s3 := smtptest.StartS3(t, "access", "secret-key", "mail")
	g := startManyTogether(t, 2, nil, togetherSettings+storeSecret+fmt.Sprintf(
		"stores: [{name: s3, url: %q, bucket: mail, region: us-east-1, access_key: access, secret_key: secret-key}]\n", s3.URL))
	g.await("a mailbox's own threshold", func() bool { return g.tryAPI(0, "PATCH /settings/own@y.test", `{"thresholds": {"tag": 7}}`, nil) })
	for pod := range 2 {
		g.wantReply("250 ", pod, "a@x.test", "b@y.test", fmt.Sprint("odd, before ", pod))
		g.wantReply("451 ", pod, "a@x.test", "b@y.test", "our offer") // two attempts of one held message
	}
	g.wantReply("250 ", 0, "a@x.test", "own@y.test", "odd, for another")
	stopPods(g.pods)
	g.pods = startPods(t, g.files)
	g.awaitAll()
	for pod := range 2 {
		g.wantReply("250 ", pod, "a@x.test", "b@y.test", fmt.Sprint("odd, after ", pod))
	}
	for pod := range 2 {
		for change, want := range map[string]map[string]int{
			`"thresholds": {"tag": 4}`: {"deliver": 1, "tag": 4, "quarantine": 1},
			`"sensitivity": "relaxed"`: {"deliver": 5, "tag": 1},
		} {
			var tried struct {
				Messages   int
				After      map[string]int
				Incomplete bool
			}
			g.await("all six messages", func() bool {
				tried.After = nil
				return g.tryAPI(pod, "POST /what-if", `{"owner": "y.test", `+change+`}`, &tried) && tried.Messages >= 6
			})
			// The API also names the actions without mail.
			maps.DeleteFunc(tried.After, func(_ string, n int) bool { return n == 0 })
			if !maps.Equal(tried.After, want) || !tried.Incomplete { // the store is younger than a week
				t.Errorf("pod %d, with %s: %+v, want %v", pod, change, tried, want)
			}
		}
	}
}

func TestRestoredCopyInDovecotIsShownAsThat(t *testing.T) {
	t.Parallel()
	s := &waveSite{dovecot: smtptest.StartDovecotWithUsers(t, []string{"ann@y.test"}, "")}
	file := filepath.Join(t.TempDir(), "sluice.yaml")
	writeFile(t, file, fmt.Sprintf(`hostname: mx.y.test
listeners: [{address: "127.0.0.1:0"}]
admin: {address: "127.0.0.1:0"}
shutdown: {grace: 10ms}
auth: {enabled: false}
routes: [{domains: [y.test], servers: [{address: %q}], protocol: lmtp, tls: none}]
stores: [{name: disk, url: "file://%s"}]
vault: {key: %s}
copies: true
`, s.dovecot.Addr, t.TempDir(), vaultKeyFile(t))+storeSecret)
	s.host = startHost(t, config.Source{File: file})
	ask := func(method, path, body string, result any) {
		t.Helper()
		if _, text := askAdmin(t, s.Admin, method, "/-/api/v1"+path, body); json.Unmarshal([]byte(text), result) != nil {
			t.Fatalf("%s: %s", path, text)
		}
	}
	c := s.connect(false)
	first := s.send(c, "shop@garden.test", "ann", "Your order", honestText)
	c.Quit()
	var list struct {
		Copies, Mail []struct{ ID, Reason string }
		Restored     int
	}
	smtptest.Await(t, smtptest.Patience, "the copy", func() bool {
		ask("GET", "/copies?rcpt=ann@y.test", "", &list)
		return len(list.Copies) == 1
	})
	ask("POST", "/copies/restore", `{"rcpt": "ann@y.test", "ids": ["`+list.Copies[0].ID+`"]}`, &list)
	if inbox := s.listFolder("INBOX"); list.Restored != 1 || len(inbox) != 2 || !strings.Contains(inbox[1], "Your order") {
		t.Fatalf("%d restored, and the inbox has %q", list.Restored, inbox)
	}
	smtptest.Await(t, smtptest.Patience, "its record", func() bool {
		ask("GET", "/mail", "", &list)
		return len(list.Mail) == 2
	})
	if list.Mail[0].Reason != "Sent by Sluice. It is a restored copy" || list.Mail[1].ID != first || list.Mail[1].Reason != "" {
		t.Errorf("the history has %+v", list.Mail)
	}
}
