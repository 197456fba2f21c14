package e2e

import (
	"fmt"
	"strings"
)

// expectAnswer: one pod relays a message, another does not greylist its answer, and a third knows its bounce.
func (g *together) expectAnswer() {
	const ann, pat = "ann@y.test", "pat@partner.test"
	far := startHeld(g.t)
	g = startTogetherWith(g.t, g.redis.Another(g.t), fmt.Sprintf(`relay:
  clients: [{name: office, networks: [127.0.0.1]}]
  routes: [{domains: ["*"], servers: [{address: %q}], tls: none}]
greylist: {mode: doubt, delay: 1h}
thresholds: {greylist: 1, tag: 20, reject: 30}
user_rules: [{name: odd, when: 'header("subject") == "odd"', score: 6}]
rules: {replies.backscatter: {action: reject}}
`, far.Addr()))
	g.authenticate("", sendsFromHere("partner.test")...)
	if reply := sendBy(g.t, g.relays[0], ann, pat, mailOf(ann, "a question", "Well?\r\n")); reply[0] != '2' {
		g.t.Fatal(reply)
	}
	g.awaitReply("250 ", 1, pat, ann, "odd")
	if got := g.lastFor(ann); !strings.Contains(got, "replies.known") {
		g.t.Errorf("the answer:\n%s", got)
	}
	g.wantReply("451 ", 1, pat, "bea@y.test", "odd")

	bounce := "From: daemon@partner.test\r\nContent-Type: multipart/report; boundary=cut\r\n\r\n--cut\r\nContent-Type: message/delivery-status\r\n\r\n" +
		"Action: failed\r\n--cut\r\nContent-Type: message/rfc822\r\n\r\n" + string(far.Messages()[0].Content) + "\r\n--cut--\r\n"
	for to, marked := range map[string]bool{ann: false, "bea@y.test": true} {
		if reply := sendBy(g.t, g.members[2].smtp, "", to, bounce); strings.Contains(reply, "[replies.backscatter]") != marked {
			g.t.Errorf("the bounce to %s: %s", to, reply)
		}
	}
}
