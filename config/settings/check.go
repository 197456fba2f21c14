package settings

import (
	"bytes"
	"encoding/json"
	"math"
	"net"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"sluice/policy"
	"sluice/policy/mailaddr"
)

const (
	// maxOwner is the longest owner, in bytes: 400. An address has 320 (RFC 5321 section
	// 4.5.3.1), and may need quotes.
	maxOwner = 400
	// maxText is the longest name or value, in bytes: 4,096, the limit for entries of lists.
	maxText = 4096
	// maxRecords is the largest number of changes that a mailbox can have in 90 days: 5,000. All of
	// them are read for each message to the mailbox.
	maxRecords = 5000
	// maxServers is the largest number of servers that a domain can have: 20.
	maxServers = 20
)

// yes is the value of records that only exist or do not, such as entries of lists.
const yes = "yes"

// Validate returns an *Invalid if a change cannot be made. Put may still refuse a change that
// contradicts other settings, such as thresholds in the wrong order.
func Validate(c Change) error {
	_, _, err := normal(c)
	return err
}

// normal returns c in its canonical form, and its kind. The error is an *Invalid.
func normal(c Change) (Change, *kind, error) {
	k := kindOf(c.Kind)
	if k == nil {
		return c, nil, invalid("kind", "nothing of this kind can be changed")
	}
	for i, text := range [...]string{c.Name, c.Value} {
		field := [...]string{"name", "value"}[i]
		if (k.name == Brand || k.name == Key) && field == "value" {
			continue // a logo or JSON is longer, and checkBrand makes one line of a name
		}
		if len(text) > maxText || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
			return c, nil, invalid(field, "must be one line of text, of at most 4096 bytes")
		}
	}
	owner, whose, err := normalOwner(c.Owner)
	if err != nil {
		return c, nil, err
	}
	if k.owners&whose == 0 || policy.IsGroupOwner(owner) && !policy.GroupCanHave(k.name) {
		return c, nil, invalid("owner", "this owner cannot have such a setting")
	}
	c.Owner = owner
	c.Name, c.Value, err = k.check(owner, c.Name, c.Value)
	return c, k, err
}

func invalid(field, reason string) error { return &Invalid{Field: field, Reason: reason} }

// normalOwner returns an owner in its canonical form, and its type: mailbox, domain or tenant.
func normalOwner(text string) (owner string, whose owners, err error) {
	switch {
	case len(text) > maxOwner:
		return "", 0, invalid("owner", "longer than 400 bytes")
	case strings.HasPrefix(text, policy.TenantOwner):
		if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
			return "", 0, invalid("owner", "not the name of a tenant")
		}
		return text, tenants, nil
	case policy.IsGroupOwner(text):
		tenant, _, _ := policy.ParseGroupOwner(text)
		_, _, err = normalOwner(policy.TenantOwner + tenant)
		return text, domains, err
	case strings.Contains(text, "@"):
		if owner, err = mailaddr.Normal(text); err != nil {
			return "", 0, invalid("owner", err.Error())
		}
		return owner, mailboxes, nil
	}
	if owner, err = policy.NormalDomain(text); err != nil {
		return "", 0, invalid("owner", err.Error())
	}
	return owner, domains, nil
}

// Each kind has one of the functions below (kind.check). It returns a change's name and value in
// their canonical form, or an *Invalid. An empty value removes what people have changed.

func checkEntry(_, name, value string) (string, string, error) {
	entry, err := policy.NormalEntry(name)
	if err != nil {
		return "", "", invalid("name", err.Error())
	}
	return entry, value, checkYes(value)
}

func checkYes(value string) error {
	if value != "" && value != yes {
		return invalid("value", `must be "yes", or empty`)
	}
	return nil
}

func checkPerson(_, name, value string) (string, string, error) {
	address, err := mailaddr.Normal(name)
	if err != nil {
		return "", "", invalid("name", err.Error())
	}
	return address, value, checkYes(value)
}

func checkSensitivity(_, name, value string) (string, string, error) {
	if value != "" && policy.Sensitivity(value).Factor() == 0 {
		return "", "", invalid("value", "must be relaxed, normal or strict")
	}
	return "", value, checkNoName(name)
}

func checkNoName(name string) error {
	if name != "" {
		return invalid("name", "there is only one of this kind, without a name")
	}
	return nil
}

func checkThreshold(_, name, value string) (string, string, error) {
	if new(policy.Thresholds).Named(name) == nil {
		return "", "", invalid("name", "must be tag, quarantine, reject or greylist")
	}
	if value == "" {
		return name, "", nil
	}
	points, err := strconv.ParseFloat(value, 64)
	if err != nil || math.IsNaN(points) || points < 0 || points > 1e6 {
		return "", "", invalid("value", "must be points between 0 and 1000000; 0 is never")
	}
	return name, strconv.FormatFloat(points, 'f', -1, 64), nil
}

func checkMark(_, name, value string) (string, string, error) {
	if utf8.RuneCountInString(value) > 100 {
		return "", "", invalid("value", "must have at most 100 characters")
	}
	return "", value, checkNoName(name)
}

// Digests are the value of the kind Digest: when a mailbox gets a list of held mail.
type Digests struct {
	At   []string `json:"at"`   // "08:00"; none: never
	Zone string   `json:"zone"` // "Europe/Berlin"; "": UTC
	To   string   `json:"to"`   // another address that gets it; "": the mailbox itself
	// Full gives each message a row, also sure spam. Nil: as at the level above.
	Full *bool `json:"full,omitempty"`
}

func checkDigest(_, name, value string) (string, string, error) {
	if value == "" {
		return "", "", checkNoName(name)
	}
	var d Digests
	read := json.NewDecoder(strings.NewReader(value))
	read.DisallowUnknownFields()
	if err := read.Decode(&d); err != nil || read.More() {
		return "", "", invalid("value", `must be like {"at": ["08:00"], "zone": "Europe/Berlin", "to": ""}`)
	}
	if len(d.At) > 24 {
		return "", "", invalid("value", "at: at most 24 a day")
	}
	for i, text := range d.At {
		at, err := time.Parse("15:04", text)
		if err != nil {
			return "", "", invalid("value", "at: write times like 08:00")
		}
		d.At[i] = at.Format("15:04")
	}
	if _, err := time.LoadLocation(d.Zone); err != nil {
		return "", "", invalid("value", "zone: write one like Europe/Berlin")
	}
	if d.To != "" {
		to, err := mailaddr.Normal(d.To)
		if err != nil {
			return "", "", invalid("value", "to: "+err.Error())
		}
		d.To = to
	}
	var out bytes.Buffer
	write := json.NewEncoder(&out)
	write.SetEscapeHTML(false)
	if err := write.Encode(d); err != nil {
		return "", "", invalid("value", "cannot be written as JSON")
	}
	return "", strings.TrimSpace(out.String()), checkNoName(name)
}

func checkAlias(owner, name, value string) (string, string, error) {
	alias, err := mailaddr.Normal(name)
	if err != nil {
		return "", "", invalid("name", err.Error())
	}
	if domain := policy.DomainOf(owner); !strings.HasPrefix(owner, policy.TenantOwner) && policy.DomainOf(alias) != domain {
		return "", "", invalid("name", "must be an address at "+domain)
	}
	if value == "" {
		return alias, "", nil
	}
	to, err := mailaddr.Normal(value)
	if err != nil {
		return "", "", invalid("value", err.Error())
	}
	if to == alias {
		return "", "", invalid("value", "this would form a circle: "+alias+" → "+to)
	}
	return alias, to, nil
}

func checkServers(_, name, value string) (string, string, error) {
	servers := strings.Fields(value)
	if len(servers) > maxServers {
		return "", "", invalid("value", "at most 20 servers")
	}
	for _, server := range servers {
		host, port, err := net.SplitHostPort(server)
		if n, bad := strconv.ParseUint(port, 10, 16); err != nil || host == "" || bad != nil || n == 0 {
			return "", "", invalid("value", "write each server as host:port")
		}
	}
	return "", strings.Join(servers, " "), checkNoName(name)
}

func checkHold(_, name, value string) (string, string, error) {
	if name == "" || len(name) > 100 {
		return "", "", invalid("name", "not the key of quarantined mail")
	}
	return name, value, nil
}
