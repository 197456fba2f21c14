package llmtrial

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"io"
	"mime"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/daemon/assemble"
	"sluice/filter/learning/background"
	"sluice/filter/learning/everyday"
	"sluice/filter/llm"
)

// examples are written and labelled by a model. A line has the label, whether From is authenticated, From, Reply-To,
// whether there is a List-Unsubscribe, the subject and the text.
//
//go:embed examples.tsv
var examples string

// An Example is a built-in message. Passing them shows that a model understands its task, and no more.
type Example struct {
	Subject string
	Spam    bool

	authenticated bool
	message       []byte
}

// ofEachKind is how many messages are taken of each kind of everyday mail: 7. That makes well over 100 good examples.
const ofEachKind = 7

// ambiguousKinds are left out: from a stranger, such excerpts are those of common frauds, and would fail a good model.
var ambiguousKinds = []string{"scans and voicemail", "short letters with logos", "documents to sign and shared files", "mail of sites without HTTPS"}

// listGood returns shops' mail, and everyday mail of authenticated strangers: an excerpt may not show that the rest is good.
var listGood = sync.OnceValue(func() []everyday.Message {
	all, taken := everyday.Parse("shops", background.Shops, time.Now()), map[string]int{}
	slices.Reverse(all) // advertising first, on which weak models fail
	for _, m := range everyday.List(time.Now()) {
		if m.Proof == everyday.Signed && !strings.HasSuffix(m.Sender, everyday.Domain) && taken[m.Kind] < ofEachKind && !slices.Contains(ambiguousKinds, m.Kind) {
			all = append(all, m)
			taken[m.Kind]++
		}
	}
	return all
})

// Examples returns them all. Good mail and spam take turns while there is spam.
func Examples() (all []Example) {
	for line := range strings.Lines(examples) {
		c := strings.Split(strings.TrimSpace(line), "\t")
		name, address, _ := strings.Cut(strings.TrimSuffix(c[2], ">"), " <")
		header := fmt.Sprintf("From: %s\r\nTo: <you@site.example>\r\nSubject: %s\r\n", &mail.Address{Name: name, Address: address}, mime.QEncoding.Encode("utf-8", c[5]))
		if c[3] != "" {
			header += "Reply-To: <" + c[3] + ">\r\n"
		}
		if c[4] != "" {
			header += "List-Unsubscribe: <mailto:" + address + ">\r\n"
		}
		header += "Date:\r\nMessage-ID: <example." + address + ">\r\nMIME-Version: 1.0\r\n" +
			"Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n"
		all = append(all, Example{c[5], c[0] == "spam", c[1] == "yes", []byte(header + "\r\n" + c[6] + "\r\n")})
	}
	for _, m := range listGood() {
		parsed, _ := mail.ReadMessage(strings.NewReader(m.Content)) // a test reads them all
		subject, _ := new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject"))
		all = append(all, Example{cmp.Or(subject, m.Name), false, true, []byte(m.Content)})
	}
	return all
}

// ReadExamples returns the cases of the built-in examples. All are asked about, whatever the site's rules make of them.
func (r *Reader) ReadExamples() (cases []Case) {
	for _, x := range Examples() {
		c := r.judge(x.Subject, x.message, func(m *llm.Message) string { return m.Excerpt(x.authenticated) })
		c.Spam, c.isExample = x.Spam, true
		cases = append(cases, c)
	}
	return cases
}

// RunExamples tries the model of conf on the built-in examples. What it is about to do, and how far it is, go to progress.
func RunExamples(ctx context.Context, conf *assemble.Loaded, progress io.Writer) (*Result, error) {
	r, err := NewReader(ctx, conf, conf.Policy)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	cases := r.ReadExamples()
	Announce(progress, conf.LLMSettings, cases)
	model := llm.New(*conf.LLMSettings, nil)
	defer model.Close()
	return Run(ctx, model, cases, progress)
}
