package main

import (
	"bytes"
	"fmt"
	"io"
	"time"
)

// An envelope has the reverse-path and the recipients of a message.
type envelope struct {
	from string
	to   []string
}

// A manner selects the extensions that a transaction uses.
type manner struct {
	pipelining bool // send MAIL, RCPT and DATA in one write, if offered
	bdat       bool // use BDAT, if offered
}

// A body writes the message of a transaction.
type body struct {
	bdat    bool
	replies int // number of replies to the message: one, or one for each chunk
	write   func(io.Writer) error
}

// An outcome is the result of one transaction.
type outcome struct {
	stage string // where it ended
	code  int    // of the reply that ended it; 0: none came
	text  string
	rcpt  []int // code for each recipient

	start, terminator, end time.Time // first octet of MAIL; end of data written; last reply
	err                    error     // set if the session cannot be used any more
}

// ok reports whether the message was accepted.
func (o *outcome) ok() bool { return o.stage == stageEnd && o.code/100 == 2 }

// failure returns where and why the transaction ended, as an error.
func (o *outcome) failure() error {
	return &stageError{stage: o.stage, code: o.code, text: o.text, err: o.err}
}

// accepted returns the recipients that got a 2xx.
func (o *outcome) accepted(to []string) (list []string) {
	for i, code := range o.rcpt {
		if code/100 == 2 {
			list = append(list, to[i])
		}
	}
	return list
}

// refused returns the codes of all other recipients.
func (o *outcome) refused(to []string) map[string]int {
	m := map[string]int{}
	for i, code := range o.rcpt {
		if code/100 != 2 {
			m[to[i]] = code
		}
	}
	return m
}

// send runs one transaction. content is the message for BDAT; data is the same for DATA, with
// dot-stuffing and the end of data.
func (c *client) send(e envelope, content, data []byte, how manner) outcome {
	b := body{replies: 1, write: func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}}
	if how.bdat && c.chunking {
		chunks := (max(len(content), 1) + bdatChunk - 1) / bdatChunk
		b = body{bdat: true, replies: chunks, write: func(w io.Writer) error { return writeChunks(w, content) }}
	}
	return c.transaction(e, how, b)
}

// bdatChunk is the size of BDAT chunks: 40,000 octets, so that most messages have several.
const bdatChunk = 40_000

// writeChunks writes content as BDAT commands (RFC 3030 section 2).
func writeChunks(w io.Writer, content []byte) error {
	var b bytes.Buffer
	for {
		chunk := content[:min(len(content), bdatChunk)]
		content = content[len(chunk):]
		last := ""
		if len(content) == 0 {
			last = " LAST"
		}
		fmt.Fprintf(&b, "BDAT %d%s\r\n", len(chunk), last)
		b.Write(chunk)
		if last != "" {
			_, err := w.Write(b.Bytes())
			return err
		}
	}
}

// transaction runs one transaction, from MAIL to the reply to the end of data.
func (c *client) transaction(e envelope, how manner, b body) outcome {
	o := outcome{start: time.Now()}
	switch {
	case how.pipelining && c.pipelining:
		c.envelopeAtOnce(e, b.bdat, &o)
	default:
		c.envelopeInTurn(e, b.bdat, &o)
	}
	if o.stage != "" {
		o.end = time.Now()
		return o
	}
	if err := b.write(c.conn); err != nil {
		c.cutInBody(&o, err)
		return o
	}
	o.terminator, o.stage = time.Now(), stageEnd
	c.endReplies(&o, b.replies)
	o.end = time.Now()
	if b.replies > 1 && o.err == nil && o.code/100 != 2 {
		c.reset(&o) // if an earlier chunk was refused, the transaction may still be open
	}
	return o
}

// endReplies reads all n replies to the message. The result is the first negative one, or else the
// last.
func (c *client) endReplies(o *outcome, n int) {
	for range n {
		code, text, err := c.reply()
		if err != nil {
			o.err = err
			if o.code/100 == 2 {
				o.code, o.text = 0, "" // a 2xx to an earlier chunk does not accept the message
			}
			return
		}
		if o.code/100 == 2 || o.code == 0 {
			o.code, o.text = code, text
		}
	}
}

// cutInBody handles a failed write: it reads the reply with which the server may have explained it.
func (c *client) cutInBody(o *outcome, err error) {
	o.stage, o.err = stageBody, err
	if code, text, rerr := c.reply(); rerr == nil {
		o.code, o.text = code, text
	}
	o.end = time.Now()
}

// envelopeInTurn sends the envelope and DATA one command at a time. It leaves o.stage empty if the
// message may follow.
func (c *client) envelopeInTurn(e envelope, bdat bool, o *outcome) {
	if !c.step(o, stageMail, "MAIL FROM:<"+e.from+">") || !c.judge(o, 2) {
		return
	}
	good := 0
	for _, to := range e.to {
		if !c.step(o, stageRcpt, "RCPT TO:<"+to+">") {
			return
		}
		o.rcpt = append(o.rcpt, o.code)
		if o.code/100 == 2 {
			good++
		}
	}
	if good == 0 {
		c.reset(o)
		return
	}
	if !bdat && (!c.step(o, stageData, "DATA") || !c.judge(o, 3)) {
		return
	}
	o.stage, o.code, o.text = "", 0, ""
}

// step sends a command and reads its reply into o. It returns false if the session has failed.
func (c *client) step(o *outcome, stage, line string) bool {
	o.stage = stage
	if _, o.err = io.WriteString(c.conn, line+"\r\n"); o.err != nil {
		return false
	}
	o.code, o.text, o.err = c.reply()
	return o.err == nil
}

// judge reports whether the reply's first digit is wanted. If not, it resets the transaction.
func (c *client) judge(o *outcome, wanted int) bool {
	if o.code/100 != wanted {
		c.reset(o)
		return false
	}
	return true
}

// reset ends a refused transaction with RSET. If that fails, it sets o.err.
func (c *client) reset(o *outcome) {
	if o.code == 421 {
		o.err = io.EOF // the server closes the connection
		return
	}
	if _, o.err = io.WriteString(c.conn, "RSET\r\n"); o.err == nil {
		_, _, o.err = c.reply()
	}
}

// envelopeAtOnce sends the envelope and DATA in one write (RFC 2920). It leaves o.stage empty if the
// message may follow.
func (c *client) envelopeAtOnce(e envelope, bdat bool, o *outcome) {
	b := fmt.Appendf(nil, "MAIL FROM:<%s>\r\n", e.from)
	for _, to := range e.to {
		b = fmt.Appendf(b, "RCPT TO:<%s>\r\n", to)
	}
	if !bdat {
		b = append(b, "DATA\r\n"...)
	}
	o.stage = stageMail
	if _, o.err = c.conn.Write(b); o.err != nil {
		return
	}
	var first outcome // the reply that refused the transaction, if there is one
	if o.code, o.text, o.err = c.reply(); o.err != nil {
		return
	}
	if o.code/100 != 2 {
		first = *o
	}
	good := 0
	for range e.to {
		code, text, err := c.reply()
		if err != nil {
			c.lost(o, &first, stageRcpt, err)
			return
		}
		o.rcpt = append(o.rcpt, code)
		if code/100 == 2 {
			good++
		} else if first.stage == "" {
			o.code, o.text = code, text
		}
	}
	if first.stage == stageMail {
		o.rcpt = nil // these replies only follow from the refused MAIL
	}
	if first.stage == "" && good == 0 {
		first = outcome{stage: stageRcpt, code: o.code, text: o.text}
	}
	if !bdat {
		c.dataReply(o, &first, good)
		return
	}
	o.stage, o.code, o.text = first.stage, first.code, first.text
	if first.stage != "" {
		c.reset(o)
	}
}

// lost records that the session failed at stage. An earlier refusal has precedence, since a server
// closes the connection after a 421.
func (c *client) lost(o, first *outcome, stage string, err error) {
	o.stage, o.code, o.text, o.err = stage, 0, "", err
	if first.stage != "" {
		o.stage, o.code, o.text = first.stage, first.code, first.text
	}
}

// dataReply reads the reply to a pipelined DATA.
func (c *client) dataReply(o, first *outcome, good int) {
	code, text, err := c.reply()
	switch {
	case err != nil:
		c.lost(o, first, stageData, err)
	case code == 354 && first.stage == "":
		o.stage, o.code, o.text = "", 0, ""
	case code == 354: // no recipient was accepted: send an empty message to end DATA
		o.stage, o.code, o.text = first.stage, first.code, first.text
		if _, o.err = io.WriteString(c.conn, ".\r\n"); o.err == nil {
			_, _, o.err = c.reply()
		}
	case first.stage != "":
		o.stage, o.code, o.text = first.stage, first.code, first.text
		c.reset(o)
	default:
		o.stage, o.code, o.text = stageData, code, text
		c.reset(o)
	}
}
