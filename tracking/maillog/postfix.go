package maillog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/stream"
)

// appendPostfix writes a record in the format of Postfix's daemons, for existing parsers:
//
//	smtpd: ID: client=unknown[192.0.2.1]
//	qmgr: ID: from=<…>, size=…, nrcpt=… (queue active)
//	smtp: ID: to=<…>, relay=…, delay=…, delays=…, dsn=…, status=sent (the server's reply)
//	smtpd: ID: reject: DATA from unknown[192.0.2.1]: 550 5.7.1 Refused: rule, …; from=<…> to=<…> helo=<…>
//
// The third line is for each recipient whose server replied, the fourth for each that we refused.
// The first two are written only with a third, since parsers count them as a received message.
func (r *Recorder) appendPostfix(b []byte, rec *stream.Record, p *Privacy) []byte {
	var space [textSpace]byte
	client := append(p.appendIP(append(space[:0], "unknown["...), rec.Peer.Addr()), ']')
	if rec.ID == "" {
		if catalog.Find(rec.Rule).IsIn(catalog.Handshake) {
			b = add(r.postfixHead(b, rec, "smtpd", rec.Session), "SSL_accept error from ")
			b = add(append(b, client...), ": ", rec.Rule, "\n")
		}
		b = r.postfixHead(b, rec, "smtpd", rec.Session)
		b = append(append(b, "disconnect from "...), client...)
		b = add(p.appendHelo(add(b, ", helo=<"), rec), ">, stage=", rec.Stage, ", code=")
		return append(strconv.AppendInt(b, int64(rec.Code), 10), '\n')
	}
	id, to := postfixID(rec.ID), rec.Recipients
	if rec.Stage == "mail" {
		to = make([]stream.RecordRecipient, 1) // MAIL was refused, so there is none
	}
	ended, received := make([]postfixEnd, len(to)), len(to) == 0
	for i := range to {
		ended[i] = endFor(rec, &to[i])
		received = received || ended[i].event == ""
	}
	if received {
		b = append(append(add(r.postfixHead(b, rec, "smtpd", id), "client="), client...), '\n')
		b = p.appendPostfixAddress(add(r.postfixHead(b, rec, "qmgr", id), "from="), rec.From)
		b = strconv.AppendInt(add(b, ", size="), rec.Size, 10)
		b = add(strconv.AppendInt(add(b, ", nrcpt="), int64(len(rec.Recipients)), 10), " (queue active)\n")
	}
	for i := range to {
		if ended[i].event == "" {
			b = p.appendPostfixAddress(add(r.postfixHead(b, rec, "smtp", id), "to="), to[i].To)
			b = p.appendPostfixStatus(b, rec, &ended[i])
			continue
		}
		b = append(add(r.postfixHead(b, rec, "smtpd", id), ended[i].event), client...)
		b = p.appendPostfixRefusal(add(b, ": "), rec, &ended[i])
		b = p.appendPostfixAddress(add(b, "; from="), rec.From)
		b = p.appendPostfixAddress(add(b, " to="), to[i].To)
		b = add(p.appendHelo(add(b, " helo=<"), rec), ">\n")
	}
	return b
}

func add(b []byte, texts ...string) []byte {
	for _, t := range texts {
		b = append(b, t...)
	}
	return b
}

// postfixID returns a message's id in the form of a queue id, with x instead of the dot. "grep"
// still finds it by the id in a bounce, since a dot in a pattern matches any character.
func postfixID(id string) string { return strings.ReplaceAll(id, ".", "x") }

// appendPostfixAddress appends <address>, or <> for the null path and at privacy level none.
func (p *Privacy) appendPostfixAddress(b []byte, path wire.Path) []byte {
	b = append(b, '<')
	if !path.IsNull() && p.level != "none" {
		b = p.AppendAddress(b, path)
	}
	return append(b, '>')
}

// postfixHead writes syslog's time, host and process.
func (r *Recorder) postfixHead(b []byte, rec *stream.Record, daemon, id string) []byte {
	return add(rec.Time.AppendFormat(b, time.Stamp), " ", r.pod, " ", r.name, "/", daemon, "[", r.pid, "]: ", id, ": ")
}

// A postfixEnd is the outcome of a message for one recipient.
type postfixEnd struct {
	event    string // such as "reject: RCPT from "; empty if we did not refuse it
	word     string // " Refused: " or " Discarded: "
	verdict  stream.Verdict
	rule     string
	code     int
	enhanced string
	reply    string // of the server, if it is about this recipient
}

func endFor(rec *stream.Record, to *stream.RecordRecipient) postfixEnd {
	e := postfixEnd{"", "", rec.Verdict, rec.Rule, rec.Code, rec.Enhanced, rec.Reply}
	if to.Verdict != "" {
		e.verdict, e.rule, e.reply = to.Verdict, to.Rule, ""
	}
	command := "DATA"
	switch {
	case rec.Stage == "mail":
		command = "MAIL"
	case e.verdict == stream.Aborted:
		e.code, e.enhanced = 400, "" // the sender still has the message
	case to.Code >= 400 || e.code == 0:
		command = "RCPT"
		if rec.Stage != "rcpt" || to.Code != e.code { // the record's reply is another recipient's
			e.code, e.enhanced = to.Code, ""
		}
	case slices.Contains(hasIt, e.verdict) && e.code >= 400: // the sender has to try again for others
		e.code, e.enhanced = 250, ""
	}
	e.enhanced = cmp.Or(e.enhanced, strconv.Itoa(e.code/100)+".0.0")
	switch e.verdict {
	case stream.Rejected, stream.Deferred, stream.Greylisted, stream.Held:
		e.event, e.word = "reject: "+command+" from ", " Refused: "
	case stream.Discarded:
		e.event, e.word = "discard: "+command+" from ", " Discarded: "
	}
	return e
}

// hasIt are the verdicts after which a server, or the vault, has the message.
var hasIt = []stream.Verdict{stream.Delivered, stream.Diverted, stream.Quarantined, stream.Taken, stream.Spooled}

// appendPostfixStatus writes relay= delay= delays=a/b/c/d dsn= status=. The four delays are for reading
// the message, scanning, connecting, and sending it up to the reply.
func (p *Privacy) appendPostfixStatus(b []byte, rec *stream.Record, e *postfixEnd) []byte {
	aside := e.verdict == stream.Quarantined || e.verdict == stream.Diverted
	relay := rec.Upstream
	if relay == "" || aside && e.reply == "" {
		relay = "none" // or another server than the record's
	}
	b = appendSeconds(add(b, ", relay=", relay, ", delay="), rec.Total)
	b = appendSeconds(add(b, ", delays="), max(0, rec.Total-rec.Scan-rec.Connect-rec.Server))
	for _, d := range [...]time.Duration{rec.Scan, rec.Connect, rec.Server} {
		b = appendSeconds(append(b, '/'), d)
	}
	b = add(b, ", dsn=", e.enhanced, ", status=", postfixStatus[e.code/100], " (")
	if aside || e.reply == "" {
		b = add(b, string(e.verdict))
		if e.rule != "" {
			b = add(b, " by ", e.rule)
		}
		if e.reply != "" {
			b = add(b, ": ")
		}
	}
	return add(p.appendForeign(b, p.maskClient(e.reply, rec.Peer), rec), ")\n")
}

// postfixStatus has Postfix's word for each first digit of a reply code.
var postfixStatus = [...]string{2: "sent", 4: "deferred", 5: "bounced"}

// appendPostfixRefusal writes the code, the rule and what it found. Parsers group refusals by the text
// between the colon and the comma.
func (p *Privacy) appendPostfixRefusal(b []byte, rec *stream.Record, e *postfixEnd) []byte {
	b = add(strconv.AppendInt(b, int64(e.code), 10), " ", e.enhanced, e.word, cmp.Or(e.rule, string(e.verdict)))
	if rec.Threshold > 0 && e.rule == rec.Rule {
		b = fmt.Appendf(b, ", score %g from %g on", rec.Score, rec.Threshold)
	}
	i := slices.IndexFunc(rec.Findings, func(f policy.Finding) bool { return f.Rule == e.rule })
	if i < 0 {
		return b
	}
	for _, words := range [...]string{string(p.appendFile(nil, rec.Findings[i].File)), rec.Findings[i].Detail} {
		if words != "" {
			b = add(b, ", ", withoutCommas(words))
		}
	}
	return b
}

// appendSeconds writes two decimals, like Postfix.
func appendSeconds(b []byte, d time.Duration) []byte {
	return strconv.AppendFloat(b, d.Seconds(), 'f', 2, 64)
}
