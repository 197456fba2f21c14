package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"sluice/config"
	"sluice/internal/language"
	"sluice/internal/textfile"
	"sluice/tracking"
	"sluice/tracking/mailquery"
)

type traceCommand struct {
	Text  []string `arg:"" optional:"" help:"What to search for, as in the console's search field: an id, an address, a date, words, a link, a file's SHA-256, or a whole bounce; - is standard input."`
	Rcpt  string   `help:"Recipient: an address or a domain." placeholder:"ADDRESS"`
	From  string   `help:"Sender: an address or a domain." placeholder:"ADDRESS"`
	Since string   `help:"How far back to search. Default: 24h." default:"24h" placeholder:"DURATION"`
	Next  string   `help:"Continue an earlier search. Give the value that it printed when it stopped." placeholder:"PLACE"`
	JSON  bool     `help:"Print a JSON object."`

	Contains string `help:"List the mail with a link to this domain, or a file with this SHA-256. As the text, a bare domain means senders and recipients." placeholder:"LINK|SHA256"`

	Copies string `help:"List the copies of the message with this id, as \"Who else got this?\" in the console does." placeholder:"ID"`
	copiesFlags
	adminFlags
}

// A tracedMail is a message as the console's API returns it.
type tracedMail struct {
	ID, From, Author, Verdict, Rule, Reason, Peer, Reply, Would string

	Time     time.Time
	Score    float64
	Code     int
	Tagged   bool
	To       []tracedRecipient
	Outgoing *struct {
		Client string
		Signed bool
	}
	Findings []struct {
		Rule, Detail, File, Entry string
		Score                     float64
	}
}

type tracedRecipient struct {
	Address, Verdict, Rule, Reply, TLS string
	Code                               int
	Tagged                             bool
}

const withZone = time.DateTime + " MST"

// mostTraced is the largest number of messages that trace prints: 100, the newest last.
const mostTraced = 100

func (c *traceCommand) Run(a *app) error {
	if c.Contains != "" && (c.Copies != "" || len(c.Text) > 0) {
		return errors.New("--contains takes no other text and no --copies; put several links or hashes into one pair of quotes")
	}
	if c.Copies != "" {
		return c.printCopies(a)
	}
	text := strings.Join(c.Text, " ")
	if text == "-" {
		all, err := io.ReadAll(io.LimitReader(a.stdin, mailquery.MaxText+1)) // the answer says if there is more
		if err != nil {
			return err
		}
		if err := textfile.CheckEncoding(all); err != nil && len(all) <= mailquery.MaxText { // else it was cut anywhere
			return fmt.Errorf("the input is %w", err)
		}
		text = textfile.Transcode(all)
	}
	since, err := config.ParseDuration(c.Since)
	if err != nil {
		return err
	}
	values := url.Values{"q": {text}, "contains": {c.Contains}, "rcpt": {c.Rcpt}, "from": {c.From}, "next": {c.Next}, "limit": {fmt.Sprint(mostTraced)}}
	if text == "" && (c.Contains == "" || c.Since != "24h") { // a pasted text has its own date, and a warning can be days late
		values.Set("since", time.Now().Add(-since).Format(time.RFC3339))
	}
	for name := range values {
		if values.Get(name) == "" {
			values.Del(name)
		}
	}
	var found struct {
		Mail []tracedMail
		Pods []struct {
			Name string
			OK   bool
		}
		Next, Read string
		Since      time.Time `json:"searched_since"`
		Unfinished bool
		Copies     *struct{ Comparable bool } // nil: the mail is not listed by its links and files
	}
	body, err := c.search(a, values, &found)
	if err != nil {
		return err
	}
	if text+c.Contains != "" && found.Read != "" && !c.JSON {
		// The API words this for mailbox users.
		fmt.Fprintln(a.stderr, strings.Replace(found.Read, "Searched for mail with the number ", "Searched for mail with the id ", 1))
	}
	for _, pod := range found.Pods {
		if !pod.OK {
			fmt.Fprintf(a.stderr, "%s did not answer, so messages that it handled may be missing\n", pod.Name)
		}
	}
	if found.Unfinished {
		fmt.Fprintf(a.stderr, "The search goes back to %s. To go on, add --next %s\n", found.Since.Local().Format(withZone), found.Next)
	} else if found.Copies != nil && found.Next != "" {
		fmt.Fprintf(a.stderr, "There is more. To go on, add --next %s\n", found.Next)
	}
	if c.JSON {
		_, err := fmt.Fprintln(a.stdout, body)
		return errors.Join(err, none(len(found.Mail)))
	}
	if len(found.Mail) == 0 {
		if found.Copies == nil || found.Copies.Comparable {
			fmt.Fprintln(a.stderr, "Nothing was found.")
		}
		return none(0)
	}
	if len(found.Mail) == 1 {
		one := &found.Mail[0]
		if _, err := c.api(a, http.MethodGet, "/mail/"+url.PathEscape(one.ID), nil, nil, one); err != nil {
			return err
		}
		return one.print(a.stdout)
	}
	out := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for i := len(found.Mail) - 1; i >= 0; i-- {
		m := &found.Mail[i]
		fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s -> %s\n", m.Time.Local().Format(withZone), m.ID, m.verdict(), cmp.Or(m.Rule, "-"), cmp.Or(m.Author, m.From, "<>"), m.recipients())
	}
	return out.Flush()
}

// longURL is the length from which a search is sent by POST: 8 KiB.
const longURL = 8 << 10

// search asks for mail, and decodes the answer into found.
func (c *traceCommand) search(a *app, values url.Values, found any) (body string, err error) {
	form := values.Encode()
	if len(form) < longURL {
		return c.api(a, http.MethodGet, "/mail", values, nil, found)
	}
	if body, err = c.ask(a, http.MethodPost, consoleAPI+"/mail", nil, strings.NewReader(form)); err != nil {
		return "", err
	}
	return body, json.Unmarshal([]byte(body), found)
}

// none returns exit code 1 if a search found nothing, else nil.
func none(found int) error {
	if found == 0 {
		return exitCode(ExitFailed)
	}
	return nil
}

func (m *tracedMail) verdict() string {
	if m.Would != "" {
		return m.ending() + " (would be " + strings.ToLower(language.Staff.Text(language.Capitalise(m.Would))) + ")"
	}
	return m.ending()
}

func (m *tracedMail) ending() string { return tracking.DescribeVerdict(m.Verdict, m.Tagged) }

// endingFor returns a recipient's ending, or "" if it is the message's.
func (m *tracedMail) endingFor(t tracedRecipient) string {
	if own := tracking.DescribeVerdict(cmp.Or(t.Verdict, m.Verdict), t.Tagged); own != m.ending() {
		return own
	}
	return ""
}

func (m *tracedMail) recipients() string {
	var all []string
	for _, t := range m.To {
		if own := m.endingFor(t); own != "" {
			t.Address += " (" + own + ")"
		}
		all = append(all, t.Address)
	}
	return strings.Join(all, ", ")
}

// print prints everything about one message.
func (m *tracedMail) print(w io.Writer) error {
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(out, "%s\t%s\n", m.ID, language.Staff.Text(m.Reason))
	fmt.Fprintf(out, "time\t%s\n", m.Time.Local().Format(time.RFC1123))
	fmt.Fprintf(out, "from\t%s, at %s\n", cmp.Or(m.From, "<>"), m.Peer)
	if m.Author != "" && m.Author != m.From {
		fmt.Fprintf(out, "author\t%s\n", m.Author)
	}
	if o := m.Outgoing; o != nil {
		fmt.Fprintf(out, "outgoing\tclient %s, %s\n", cmp.Or(o.Client, "-"), map[bool]string{true: "signed", false: "not signed"}[o.Signed])
	}
	for _, t := range m.To {
		fmt.Fprintf(out, "to\t%s  %d %s\n", t.Address, t.Code, strings.TrimSpace(cmp.Or(m.endingFor(t), tracking.DescribeVerdict(t.Verdict, t.Tagged))+" "+t.Rule))
		if t.Reply != "" {
			fmt.Fprintf(out, "  reply\t%s\n", t.Reply)
		}
		if t.TLS != "" {
			fmt.Fprintf(out, "  tls\t%s\n", t.TLS)
		}
	}
	fmt.Fprintf(out, "outcome\t%s, score %s\n", strings.TrimSpace(fmt.Sprint(m.ending(), " ", m.Code, " ", m.Rule)), decimal(m.Score))
	if m.Reply != "" {
		fmt.Fprintf(out, "server\t%s\n", m.Reply)
	}
	for _, f := range m.Findings {
		fmt.Fprintf(out, "found\t%s %s %s\n", f.Rule, decimal(f.Score), strings.TrimSpace(f.Detail+" "+f.File))
		if f.Entry != "" {
			fmt.Fprintf(out, "  entry\t%s\n", f.Entry)
		}
	}
	return out.Flush()
}
