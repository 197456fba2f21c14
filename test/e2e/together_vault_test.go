//go:build integration

package e2e

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"sluice/test/smtptest"
)

// withVault starts further pods, which work together in the same way as g's and have a vault in one real S3 server.
// The pods of g have no stores, so that other rows show what pods share without any.
func (g *together) withVault(settings string) *together {
	s3 := smtptest.StartS3(g.t, "access", "secret-of-the-test", "mail")
	return startTogetherWith(g.t, g.redis.Another(g.t), settings+storeSecret+"vault: {key: "+vaultKeyFile(g.t)+"}\n"+fmt.Sprintf(
		"stores: [{name: s3, url: %q, bucket: mail, region: us-east-1, access_key: access, secret_key: secret-of-the-test}]\n", s3.URL))
}

// releaseFromVault has a pod hold a message and die. The others release it at once, and deliver it once.
// Where a slow store makes a pod ask for another try, it gets one. That must not cause a second delivery.
func (g *together) releaseFromVault() {
	g = g.withVault("copies: true\n" + strings.Replace(togetherSettings, "quarantine: sender", "quarantine: vault", 1))
	g.awaitReply("250 ", 0, "a@vault.test", "vault@y.test", "our offer")
	g.stop(0, syscall.SIGKILL)
	id := g.awaitHeld(1, "vault@y.test", 1)[0]
	g.await("release", func() bool { return g.releaseAtOnce(id, "vault@y.test", 1, 2, 1, 2) })
	if got := g.delivered("vault@y.test"); len(got) != 1 || got[0].From != "a@vault.test" || !bytes.HasPrefix(got[0].Content, []byte("X-Sluice-Released: ")) {
		g.t.Fatalf("the server has %+v", got)
	}
	var list struct{ Copies []struct{ ID string } }
	g.await("its copy", func() bool {
		return g.tryAPI(2, "GET /copies?rcpt=vault@y.test&q=morning", "", &list) && len(list.Copies) == 1
	})
	var restored any
	g.await("restore", func() bool {
		return g.tryAPI(1, "POST /copies/restore", `{"rcpt": "vault@y.test", "ids": ["`+list.Copies[0].ID+`"]}`, &restored)
	})
	if got := g.delivered("vault@y.test"); len(got) != 2 || got[1].From != "" || !bytes.Equal(got[1].Content, got[0].Content) {
		g.t.Errorf("after the restore %v the server has %+v", restored, got)
	}
}

// releaseAtOnce has several pods release one message at the same time. It reports whether one says that it is released.
func (g *together) releaseAtOnce(id, mailbox string, pods ...int) bool {
	var taps sync.WaitGroup
	var released atomic.Bool
	for _, pod := range pods {
		taps.Go(func() {
			answer, text, err := g.callAPI(pod, "POST /quarantine/"+id+"/release", fmt.Sprintf(`{"rcpt": %q}`, mailbox))
			if err != nil {
				g.t.Error(err)
				return
			}
			g.t.Logf("pod %d answers the release with %s %s", pod, answer.Status, text)
			if bytes.Contains(text, []byte(`"state":"released"`)) {
				released.Store(true)
			}
		})
	}
	taps.Wait()
	return released.Load()
}
