package settings

import (
	"context"
	"encoding/json"
	"errors"
	"math"

	"sluice/config/tenant/factor"
	"sluice/internal/pace"
)

const (
	authenticatorNumber = 85
	// attemptNumber is the kind of a factor.Attempt in version 1. Like that of deeds it is not in kinds: nobody can set
	// it, and no list of changes has it.
	attemptNumber = 86
)

func checkSecondFactor(_, name, value string) (string, string, error) {
	if value == factor.Optional { // no record can lift what the file requires
		value = ""
	}
	if value != "" && value != factor.Required {
		return "", "", invalid("value", "must be optional or required")
	}
	return "", value, checkNoName(name)
}

func checkAuthenticator(_, name, value string) (string, string, error) {
	return "", value, checkNoName(name)
}

// Authenticator implements factor.Ledger. It does not follow aliases.
func (p People) Authenticator(mailbox string) (text string, changed int64) {
	r, _ := p.single(mailbox, authenticatorNumber)
	if since := p.cutOf(mailbox); r.version.time < since {
		return "", since
	}
	return string(r.value), r.version.time
}

// attemptsOwner returns the owner of an authenticator's attempts. It is not the mailbox: they must outlast its
// renaming, and a thief's guesses must not use up its records.
func attemptsOwner(id string) string { return id + ".authenticator.invalid" }

// Attempts implements factor.Ledger.
func (p People) Attempts(id string) (all []factor.Attempt) {
	owner := attemptsOwner(id)
	for _, r := range recordsOf(&p.memory, owner).standing(owner, attemptNumber, p.now().UnixMicro()) {
		a := factor.Attempt{ID: r.Name}
		_ = json.Unmarshal([]byte(r.Value), &a) // AddAttempt wrote it
		all = append(all, a)
	}
	return all
}

// AddAttempt implements factor.Ledger. More than half of the stores must confirm it.
func (p People) AddAttempt(ctx context.Context, id string, a factor.Attempt) error {
	value, err := json.Marshal(a)
	if err != nil {
		return err
	}
	c := Change{Owner: attemptsOwner(id), Name: a.ID, Value: string(value)}
	if life := a.Life(); life > 0 {
		c.Until = a.Time.Add(life)
	}
	changes := []checked{{Change: c, kind: &kind{number: attemptNumber}}}
	v := p.newVersion(changes)
	return p.commit(context.WithoutCancel(ctx), v, encode(changes, "", v), len(p.journals)/2+1)
}

// CatchUp implements factor.Ledger. It reads at least half of the stores, of which one has each attempt.
func (p People) CatchUp(ctx context.Context) (failed error) {
	ctx, cancel := context.WithTimeout(ctx, pace.Limit(saveTime))
	defer cancel()
	results := make(chan error, len(p.journals)) // room for all: a late one can still exit
	for _, j := range p.journals {
		go func() { results <- j.readLatest(ctx) }()
	}
	read := 0
	for range p.journals {
		if err := <-results; err != nil {
			failed = err
		} else if read++; 2*read >= len(p.journals) {
			return nil
		}
	}
	return failed
}

var errBehind = errors.New("the store has changes that this pod could not read")

// readLatest reads the changes that follow has yet to see.
func (j *journal) readLatest(ctx context.Context) error {
	followed := version{time: j.followed.Load()}
	if j.book.Incomplete() || followed.time < j.book.now().Add(-slack/2).UnixMicro() { // some may be only in a checkpoint
		return errBehind
	}
	names, err := j.objects.List(ctx, journalPrefix, journalPrefix+followed.before(slack).String())
	if err != nil {
		return err
	}
	unread, _ := j.book.sort(parseNames(names), true, version{time: math.MaxInt64})
	missed, err := j.fetch(ctx, unread)
	if len(missed.Sealed) > 0 {
		return errBehind
	}
	return err
}
