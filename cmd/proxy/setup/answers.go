package setup

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"sluice/internal/shell"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// Answers are what the administrator has said, by flags or when asked. An empty one is still open.
type Answers struct {
	Domains   []string `json:"domains"`
	Operator  string   `json:"operator,omitempty"`
	Store     string   `json:"store,omitempty"`
	DNSLists  string   `json:"dns_lists,omitempty"`
	MoreLists string   `json:"more_dns_lists,omitempty"`
	LinkLists string   `json:"link_lists,omitempty"`
	ACME      string   `json:"acme,omitempty"`
	Spamd     string   `json:"spamd,omitempty"`
	Learn     string   `json:"learn,omitempty"`
	Subjects  string   `json:"subjects,omitempty"`
	Dovecot   string   `json:"dovecot,omitempty"`
	Hostname  string   `json:"hostname,omitempty"`
	Server    string   `json:"server,omitempty"`
	Identity  string   `json:"identity,omitempty"`
	ClearText string   `json:"clear_text,omitempty"`
	Clamd     string   `json:"clamd,omitempty"`
	TLSCert   string   `json:"tls_cert,omitempty"`
	TLSKey    string   `json:"tls_key,omitempty"`
	LLMURL    string   `json:"llm_url,omitempty"`
	LLMModel  string   `json:"llm_model,omitempty"`
	LLMKey    string   `json:"llm_key,omitempty"`
	LLMSend   string   `json:"llm_send,omitempty"`
	LLMRead   string   `json:"llm_read,omitempty"`
}

const (
	yes, no = "yes", "no"

	storeMail, storeSettings, storeNothing = "mail", "settings", "nothing"

	noIdentity, xclient, proxyV1, proxyV2 = "none", "xclient", "proxy_v1", "proxy_v2"
)

// A field is one answer with its flag.
type field struct {
	flag  string
	value *string
	parse func(string) (string, error) // returns the one form of an answer
}

func (a *Answers) listFields() []field {
	return []field{
		{"operator", &a.Operator, parseOperator},
		{"store", &a.Store, parseStore},
		{"dns-lists", &a.DNSLists, parseYesNo},
		{"more-dns-lists", &a.MoreLists, parseYesNo},
		{"link-lists", &a.LinkLists, parseYesNo},
		{"acme", &a.ACME, parseYesNo},
		{"spamd", &a.Spamd, parseEngine},
		{"learn", &a.Learn, parseFolder},
		{"subjects", &a.Subjects, parseYesNo},
		{"dovecot", &a.Dovecot, parseYesNo},
		{"hostname", &a.Hostname, parseDomain},
		{"server", &a.Server, parseServer},
		{"identity", &a.Identity, parseIdentity},
		{"clear-text", &a.ClearText, parseYesNo},
		{"clamd", &a.Clamd, parseEngine},
		{"tls-cert", &a.TLSCert, parseFile},
		{"tls-key", &a.TLSKey, parseFile},
		{"llm-url", &a.LLMURL, parseLLMURL},
		{"llm-model", &a.LLMModel, parseLLMModel},
		{"llm-key", &a.LLMKey, parseLLMKey},
		{"llm-send", &a.LLMSend, parseLLMSend},
		{"llm-read", &a.LLMRead, parseLLMRead},
	}
}

// Check reports the first answer that cannot be used, and brings the others into their one form.
func (a *Answers) Check() (err error) {
	var domains []string
	for _, text := range a.Domains {
		domain, err := parseDomain(text)
		if err != nil {
			return fmt.Errorf("%q: %w", text, err)
		}
		domains = appendNew(domains, domain)
	}
	a.Domains = domains
	for _, f := range a.listFields() {
		if *f.value == "" {
			continue
		}
		if *f.value, err = f.parse(*f.value); err != nil {
			return fmt.Errorf("--%s: %w", f.flag, err)
		}
	}
	switch {
	case (a.TLSCert == "") != (a.TLSKey == ""):
		return errors.New("--tls-cert and --tls-key need each other")
	case a.ACME == yes && a.TLSCert != "":
		return errors.New("--acme=yes and --tls-cert both give the certificate; leave out one")
	case a.ACME == yes && a.Store == storeNothing:
		return errors.New("--acme=yes has to keep its certificate; choose --store=settings, which stores no mail, or --acme=no")
	case a.LLMURL == no && a.LLMModel+a.LLMKey+a.LLMSend+a.LLMRead != "":
		return errors.New("--llm-url=no turns the language model off; leave out --llm-model, --llm-key, --llm-send and --llm-read")
	}
	return nil
}

func appendNew[T comparable](list []T, more ...T) []T {
	for _, v := range more {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

func parseYesNo(text string) (string, error) {
	switch strings.ToLower(text) {
	case "y", yes, "true":
		return yes, nil
	case "n", no, "false":
		return no, nil
	}
	return "", errors.New("want yes or no")
}

func parseStore(text string) (string, error) {
	word, _ := parseYesNo(text)
	switch text = strings.ToLower(text); {
	case word == yes:
		return storeMail, nil
	case word == no:
		return storeNothing, nil
	case text == storeMail || text == storeSettings || text == storeNothing:
		return text, nil
	}
	return "", errors.New("want mail, settings or nothing")
}

func parseIdentity(text string) (string, error) {
	text = strings.ToLower(text)
	if slices.Contains([]string{noIdentity, xclient, proxyV1, proxyV2}, text) {
		return text, nil
	}
	return "", errors.New("want proxy_v2, proxy_v1, xclient or none")
}

var hostName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?$`)

func parseDomain(text string) (string, error) {
	domain, err := policy.NormalDomain(strings.TrimSuffix(text, "."))
	if err != nil || !hostName.MatchString(domain) {
		return "", errors.New("want a name with a dot, such as example.test")
	}
	return domain, nil
}

// isPlain reports whether text means itself in the configuration, and on a terminal.
func isPlain(text string) bool {
	return !strings.Contains(text, "${") && strings.ToValidUTF8(text, "") == text && !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) })
}

func parseOperator(text string) (string, error) {
	address, err := mailaddr.Normal(text)
	if err != nil || !isPlain(address) {
		return "", errors.New("want a mail address, such as it@example.test")
	}
	return address, nil
}

func parseServer(text string) (string, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = strings.Trim(text, "[]"), "25"
	}
	if net.ParseIP(host) == nil {
		host, err = policy.NormalDomain(strings.TrimSuffix(host, "."))
	} else {
		err = nil
	}
	if n, _ := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
		return "", errors.New("want HOST or HOST:PORT")
	}
	return net.JoinHostPort(host, port), nil
}

func parseEngine(text string) (string, error) {
	if word, err := parseYesNo(text); err == nil {
		return word, nil
	}
	if path := strings.TrimPrefix(text, "unix:"); filepath.IsAbs(path) && isPlain(path) {
		return "unix:" + path, nil
	}
	if _, _, err := net.SplitHostPort(text); err == nil {
		return parseServer(text)
	}
	return "", errors.New("want yes, no, HOST:PORT or the path of a socket")
}

func parseFile(text string) (string, error) {
	if !isPlain(text) {
		return "", errors.New("want a path without control characters and without ${")
	}
	if _, err := os.Stat(text); err != nil {
		return "", err
	}
	return filepath.Abs(text)
}

// parseFolder also takes a pattern such as /home/*/Maildir. Yes stands for the mail that setup finds.
func parseFolder(text string) (string, error) {
	if word, err := parseYesNo(text); err == nil {
		return word, nil
	}
	if isPlain(text) && len(expandPattern(text)) > 0 {
		return filepath.Abs(text)
	}
	return parseFile(text)
}

// formatCommand returns the command that gives these answers without a question.
func (a *Answers) formatCommand() string {
	words := append([]string{"sluice setup"}, a.Domains...)
	for _, f := range a.listFields() {
		if *f.value != "" {
			words = append(words, "--"+f.flag+"="+shell.QuoteWord(*f.value))
		}
	}
	return strings.Join(words, " ")
}

// answersMark begins the line with the answers, in answersFile and in the configuration. The number is the format's version.
const answersMark = "# sluice setup 1 "

func (a *Answers) formatLine() string {
	text, _ := json.Marshal(a) // it has only strings
	return answersMark + string(text) + "\n"
}

// formatConfigLine leaves out the answers about Dovecot and the language model, which come and go apart from the rest.
func (a *Answers) formatConfigLine() string {
	rest := a.withoutLLM()
	rest.Dovecot = ""
	return rest.formatLine()
}

// readAnswers returns the answers in a file, or nil if it has none.
func readAnswers(file string) *Answers {
	text, _ := os.ReadFile(file) // then it has none
	for line := range strings.Lines(string(text)) {
		var a Answers
		if rest, found := strings.CutPrefix(line, answersMark); found && json.Unmarshal([]byte(rest), &a) == nil && !a.isEmpty() {
			return &a
		}
	}
	return nil
}

// recall fills open answers with those of the first file that has some for the same domains.
func (a *Answers) recall(h *Host, files ...string) {
	for _, file := range files {
		earlier := readAnswers(h.path(file))
		if earlier == nil || len(earlier.Domains) == 0 || len(a.Domains) > 0 && !slices.Equal(a.Domains, earlier.Domains) {
			continue
		}
		if a.LLMURL != "" && a.LLMURL != earlier.LLMURL { // the key was for another server
			*earlier = earlier.withoutLLM()
		}
		a.Domains = earlier.Domains
		old := earlier.listFields()
		for i, f := range a.listFields() {
			if *f.value == "" {
				*f.value = *old[i].value
			}
		}
		return
	}
}

// recallChange lets a bare --apply stand for the last plan of a change. One with domains is for a whole setup.
func (a *Answers) recallChange(h *Host, toApply bool) {
	if noted := readAnswers(h.path(answersFile)); toApply && noted != nil && len(noted.Domains) == 0 && a.isEmpty() {
		*a = *noted
	}
}

// A dialog asks the questions that no flag has answered.
type dialog struct {
	in      *bufio.Scanner
	out     io.Writer
	answers *Answers

	isBrief    bool // no question is printed once the input has ended
	hasAsked   bool
	isTerminal bool
}

// ask fills an open answer. An empty line chooses usual, and so does the end of a script's input; at a terminal that
// means "stop". If there is no usual answer, a person is asked again. A script stops, as its next line is for the next question.
func (d *dialog) ask(answer *string, question, usual string) error {
	if *answer != "" {
		return nil
	}
	d.hasAsked = true
	fields := d.answers.listFields()
	return d.askFor(fields[slices.IndexFunc(fields, func(f field) bool { return f.value == answer })], question, usual)
}

func (d *dialog) askFor(f field, question, usual string) error {
	fmt.Fprintf(d.out, "\n%s\n", question)
	prompt := fmt.Sprintf("--%s [%s]: ", f.flag, usual)
	if usual == "" {
		prompt = fmt.Sprintf("--%s (type an answer): ", f.flag)
	}
	for wrong := error(nil); ; {
		fmt.Fprint(d.out, prompt)
		more := d.in.Scan()
		if !more {
			fmt.Fprintln(d.out)
			if d.isBrief {
				d.out = io.Discard
			}
		}
		if err := d.in.Err(); err != nil {
			return fmt.Errorf("read the answer for --%s: %w", f.flag, err)
		}
		if !more && d.isTerminal {
			return fmt.Errorf("--%s has no answer. Nothing was changed", f.flag)
		}
		if !more && wrong != nil {
			return fmt.Errorf("--%s: %w", f.flag, wrong)
		}
		text := cmp.Or(strings.TrimSpace(d.in.Text()), usual)
		if text == "" && !d.isTerminal {
			_, choices := f.parse(text) // its error names them
			return fmt.Errorf("--%s has no answer: %w. Nothing was changed", f.flag, choices)
		}
		if text == "" {
			continue
		}
		*f.value, wrong = f.parse(text)
		if wrong == nil {
			return nil
		}
		fmt.Fprintf(d.out, "That answer is not valid: %v.\n", wrong)
	}
}
