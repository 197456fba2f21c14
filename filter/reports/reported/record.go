package reported

import (
	"cmp"
	"encoding/binary"
	"errors"
	"time"

	"sluice/fingerprint"
	"sluice/policy/tenure"
)

// Life is how long a report counts: 30 days.
const Life = 30 * 24 * time.Hour

// A Role says for whom a reporter speaks. The numbers are stored.
type Role uint8

const (
	User     Role = iota // for a mailbox
	Staff                // for a tenant
	Operator             // for everybody
)

func (r Role) String() string { return [...]string{"user", "staff", "operator"}[r] }

// Limit returns how many reports of spam one reporter can have in force, and as many of ham. All operators are one
// reporter, who can fill a catalogue of the default size.
func (r Role) Limit() int { return [...]int{200, 1000, 100_000}[r] }

// MostNeutral is the limit for one reporter's neutral records: 3,000, or 100 a day.
const MostNeutral = 3000

// A Record is one report. It never changes once an Index has it. Who, Sender, Author and To may be hidden: see Hide.
type Record struct {
	ID   string // 16 hexadecimal digits, from the key of its register
	Time time.Time
	Ham  bool

	Role       Role
	Who        string // a user's mailbox, or the name of a member of staff
	Tenant     string // empty: an operator's report, or the domain has no tenant
	Domain     string // that stands in for an empty Tenant, as in filter.Recipient.Tenant
	Everywhere bool   // the reporter looks after all tenants

	Message string         // its id; empty: not known
	Text    fingerprint.ID // of its sketch
	Copies  bool           // it has enough by which to recognise a copy
	Sender  string         // as sender.Sender.Answerable
	Claimed bool           // nothing proves Sender
	Relayed bool           // Sender is a list or a service, not the domain in From
	Author  string         // as sender.Sender.Writer; empty also for one of the reporter's colleagues
	To      string         // the address to which a user's message came, if that is not known to be hers

	Campaigns []fingerprint.ID
	Voter     [8]byte // in its votes on them
	Gentle    bool    // these only let copies be recognised, and give no points
	Weighs    bool    // it counts for or against Sender
	// Owner is that of its vote. It is nil in records of 0.5.0, which share one vote whoever sent their messages.
	Owner *fingerprint.Owner

	// These are set since 0.9.0, for staff's reports that tag. So earlier ones keep their reach.
	Thorough       bool   // copies also include those of a lure, and Sender's own at a service that owns the text
	Short          bool   // as IsShort
	TagsCustomer   bool   // Author is a service's customer, and all its mail is tagged
	CustomerTenant string // but only in this tenant, whoever has reported it

	// Neutral means that staff have only reviewed Message. Such a Record affects no mail, and only FindReview finds it.
	Neutral bool

	// Bare means that only a vote is known, as of an earlier release. Such a Record is not stored.
	Bare bool
}

// Rejects reports whether the report alone gets mail rejected.
func (r *Record) Rejects() bool { return r.Role == Operator && !r.Ham && !r.Gentle && r.Copies }

// IsReview reports whether staff have judged a message of the history with it.
func (r *Record) IsReview() bool { return r.Role != User && r.Message != "" }

// AsNeutral returns the record that only says who has reviewed the message of r, and when.
func (r *Record) AsNeutral() *Record {
	return &Record{Time: r.Time, Role: r.Role, Who: r.Who, Tenant: r.Tenant, Domain: r.Domain, Everywhere: r.Everywhere, Message: r.Message, Neutral: true}
}

// TagsAuthor reports whether further mail from Author is tagged for the reporter.
func (r *Record) TagsAuthor() bool { return r.Role == User && !r.Ham && r.Author != "" }

// TenantOrDomain returns the reporter's tenant as modules name it, or "" for an operator.
func (r *Record) TenantOrDomain() string { return cmp.Or(r.Tenant, r.Domain) }

// Filing returns what tells whether the report is that of the present holder of a name.
func (r *Record) Filing() tenure.Filing { return tenure.Filing{Tenant: r.Tenant, Time: r.Time} }

// Reporter returns a text that is the same for all reports of a person in one role, and for those of all operators.
func (r *Record) Reporter() string {
	switch r.Role {
	case Operator:
		return ""
	case Staff: // tokens of two tenants may have the same name
		return Hide(r.Who) + "\x00" + r.Tenant
	}
	return Hide(r.Who)
}

// A recordHead begins the binary form of a Record, big-endian. The campaigns follow, and then the texts, each after its
// length as a uvarint. Since 0.6.0 Owner and To follow, in the same forms, and since 0.9.0 a byte of
// laterFlags and CustomerTenant, unless both are empty. A later version may append more.
type recordHead struct {
	Time      int64 // microseconds since 1970
	Role      Role
	Flags     uint8
	Campaigns uint8
	Text      fingerprint.ID
	Voter     [8]byte
}

func (r *Record) flags() []*bool {
	return []*bool{&r.Ham, &r.Everywhere, &r.Copies, &r.Claimed, &r.Relayed, &r.Gentle, &r.Weighs, &r.Neutral}
}

func (r *Record) laterFlags() []*bool { return []*bool{&r.Thorough, &r.Short, &r.TagsCustomer} }

func packFlags(flags []*bool) (bits uint8) {
	for i, set := range flags {
		if *set {
			bits |= 1 << i
		}
	}
	return bits
}

func unpackFlags(bits uint8, flags []*bool) {
	for i, set := range flags {
		*set = bits&(1<<i) != 0
	}
}

func (r *Record) texts() []*string {
	return []*string{&r.Who, &r.Tenant, &r.Domain, &r.Message, &r.Sender, &r.Author}
}

// Encode returns the binary form of r, without ID.
func (r *Record) Encode() []byte {
	head := recordHead{r.Time.UnixMicro(), r.Role, packFlags(r.flags()), uint8(len(r.Campaigns)), r.Text, r.Voter}
	b, _ := binary.Append(nil, binary.BigEndian, head) // the sizes are fixed
	b, _ = binary.Append(b, binary.BigEndian, r.Campaigns)
	for _, text := range r.texts() {
		b = appendText(b, *text)
	}
	if r.Owner != nil {
		b = appendText(binary.BigEndian.AppendUint32(b, uint32(*r.Owner)), r.To)
		if bits := packFlags(r.laterFlags()); bits != 0 || r.CustomerTenant != "" {
			b = appendText(append(b, bits), r.CustomerTenant)
		}
	}
	return b
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

var errRecord = errors.New("malformed record of a report")

// Parse reads what Encode has returned.
func Parse(b []byte) (*Record, error) {
	var head recordHead
	n, err := binary.Decode(b, binary.BigEndian, &head)
	b = b[n:]
	if err != nil || head.Role > Operator || len(b) < 8*int(head.Campaigns) {
		return nil, errRecord
	}
	r := &Record{Time: time.UnixMicro(head.Time), Role: head.Role, Text: head.Text, Voter: head.Voter}
	unpackFlags(head.Flags, r.flags())
	for range head.Campaigns {
		r.Campaigns, b = append(r.Campaigns, fingerprint.ID(binary.BigEndian.Uint64(b))), b[8:]
	}
	for _, text := range r.texts() {
		if *text, b, err = cutText(b); err != nil {
			return nil, err
		}
	}
	if len(b) > ownerSize {
		r.Owner = new(fingerprint.Owner(binary.BigEndian.Uint32(b)))
		if r.To, b, err = cutText(b[ownerSize:]); err != nil {
			return nil, err
		}
	}
	if r.Owner != nil && len(b) > 0 {
		unpackFlags(b[0], r.laterFlags())
		if r.CustomerTenant, _, err = cutText(b[1:]); err != nil {
			return nil, err
		}
	}
	return r, nil
}

const ownerSize = 4

func cutText(b []byte) (text string, rest []byte, _ error) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > uint64(len(b)-n) {
		return "", nil, errRecord
	}
	return string(b[n : n+int(length)]), b[n+int(length):], nil
}

// Errors of a report or an undo, of which people are told.
var (
	ErrNoRoom  = errors.New("there is no room for it")
	ErrDelayed = errors.New("saved in a store, but not in force yet")
)
