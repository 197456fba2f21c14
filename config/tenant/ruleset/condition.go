package ruleset

import (
	"errors"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"sluice/policy"
)

// A Test is an item in the menu of conditions.
type Test struct {
	Key, Words string
	// before and after enclose the literal in the expression.
	before, after string
	// literal returns the literal for what was typed. Nil: the test has no value.
	literal func(typed string) (string, error)
}

// Tests is the menu. No expression may begin with that of another test.
var Tests = []Test{
	{"domain", "Envelope sender’s domain is", "from_domain == ", "", quoteDomain},
	{"not_domain", "Envelope sender’s domain is not", "from_domain != ", "", quoteDomain},
	{"sender", "Envelope sender is", "from == ", "", quoteAddress},
	{"not_sender", "Envelope sender is not", "from != ", "", quoteAddress},
	{"author", "From contains", `lower(header("from")) contains `, "", quotePhrase},
	{"not_author", "From does not contain", `lower(header("from")) not contains `, "", quotePhrase},
	{"subject", "Subject contains", `lower(header("subject")) contains `, "", quotePhrase},
	{"not_subject", "Subject does not contain", `lower(header("subject")) not contains `, "", quotePhrase},
	{"network", "Client is in the network", "peer_in(", ")", quoteNetwork},
	{"not_network", "Client is not in the network", "not peer_in(", ")", quoteNetwork},
	{"no_tls", "Connection has no TLS", "not tls", "", nil},
	{"tls", "Connection has TLS", "tls", "", nil},
	{sizeKey, "Size in MB is above", "size > ", "", formatSize},
	{"score", "Points are at least", "score >= ", "", formatPoints},
	{"finding", "There is a finding of the rule", "has(", ")", quotePhrase},
}

const (
	sizeKey  = "size"
	megabyte = 1e6
)

// A Condition is one row of a rule's form: the Key of a Test, and its value as people type it.
type Condition struct{ Test, Value string }

// Conditions are all rows of a form.
type Conditions struct {
	Any  bool // one of them is enough
	Rows []Condition
}

// A RowError says what is wrong with a condition. Row counts from 0.
type RowError struct {
	Row int
	Err error
}

func (e *RowError) Error() string { return e.Err.Error() }

// Format returns the expression. What people have typed is only ever a literal in it. The error is a *RowError.
func (c Conditions) Format() (string, error) {
	terms := make([]string, len(c.Rows))
	for i, row := range c.Rows {
		var err error
		if terms[i], err = row.format(); err != nil {
			return "", &RowError{i, err}
		}
	}
	if c.Any {
		return strings.Join(terms, " or "), nil
	}
	return strings.Join(terms, " and "), nil
}

func (c Condition) format() (string, error) {
	i := slices.IndexFunc(Tests, func(t Test) bool { return t.Key == c.Test })
	typed := strings.Join(strings.FieldsFunc(c.Value, func(r rune) bool { return r == ' ' || unicode.IsControl(r) }), " ")
	switch {
	case i < 0:
		return "", errors.New("choose what to compare")
	case Tests[i].literal == nil && typed != "":
		return "", errors.New("this condition has no value; leave its field empty")
	case Tests[i].literal == nil:
		return Tests[i].before, nil
	case typed == "":
		return "", errors.New("this condition needs a value")
	}
	literal, err := Tests[i].literal(typed)
	return Tests[i].before + literal + Tests[i].after, err
}

// ParseConditions returns the conditions for which Format returns exactly this expression. If there are none, a form
// would change the rule.
func ParseConditions(when string) (c Conditions, ok bool) {
	for rest := when; ; {
		i := slices.IndexFunc(Tests, func(t Test) bool { return strings.HasPrefix(rest, t.before) })
		if i < 0 {
			return Conditions{}, false
		}
		row := Condition{Test: Tests[i].Key}
		rest = rest[len(Tests[i].before):]
		if Tests[i].literal != nil {
			row.Value, rest = cutLiteral(rest)
		}
		if octets, err := strconv.ParseFloat(row.Value, 64); err == nil && row.Test == sizeKey {
			row.Value = formatNumber(octets / megabyte)
		}
		c.Rows, rest = append(c.Rows, row), strings.TrimPrefix(rest, Tests[i].after)
		if after, is := strings.CutPrefix(rest, " or "); is {
			c.Any, rest = true, after
		} else if rest, is = strings.CutPrefix(rest, " and "); !is {
			break
		}
	}
	if again, err := c.Format(); err != nil || again != when {
		return Conditions{}, false
	}
	return c, true
}

// cutLiteral returns the value of the text or number at the beginning of an expression, and what follows it.
func cutLiteral(when string) (value, rest string) {
	if quoted, err := strconv.QuotedPrefix(when); err == nil {
		value, _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
		return value, when[len(quoted):]
	}
	value, _, _ = strings.Cut(when, " ")
	return value, when[len(value):]
}

// quote returns a text as a literal. The language has Go's escapes. In a setting, "${file:" would name a file.
func quote(text string) string {
	return strings.ReplaceAll(strconv.Quote(strings.ToValidUTF8(text, "\ufffd")), "${file:", `\u0024{file:`)
}

func quotePhrase(typed string) (string, error) { return quote(strings.ToLower(typed)), nil }

func quoteDomain(typed string) (string, error) {
	domain, err := policy.NormalDomain(strings.TrimPrefix(typed, "@"))
	if err != nil {
		return "", errors.New("this is not a domain; write it like example.org")
	}
	return quote(domain), nil
}

func quoteAddress(typed string) (string, error) {
	m, err := policy.ParseMailbox(typed)
	if err != nil || m.IsNull() {
		return "", errors.New("this is not an address; write it like ann@example.org")
	}
	return quote(string(m.AppendTo(nil))), nil
}

func quoteNetwork(typed string) (string, error) {
	if _, err := netip.ParsePrefix(typed); err != nil {
		if _, err := netip.ParseAddr(typed); err != nil {
			return "", errors.New("this is not a network; write it like 192.0.2.0/24")
		}
	}
	return quote(typed), nil
}

// mostNumber is the largest size or score in a condition: a million, the limit of a threshold.
const mostNumber = 1e6

func parseNumber(typed string) (float64, error) {
	n, err := strconv.ParseFloat(strings.Replace(typed, ",", ".", 1), 64)
	if err != nil || !(n >= 0 && n <= mostNumber) {
		return 0, errors.New("this is not a number from 0 to 1000000")
	}
	return math.Abs(n), nil // without the sign of -0
}

func formatNumber(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }

func formatSize(typed string) (string, error) {
	n, err := parseNumber(typed)
	return formatNumber(math.Round(n * megabyte)), err
}

func formatPoints(typed string) (string, error) {
	n, err := parseNumber(typed)
	return formatNumber(n), err
}
