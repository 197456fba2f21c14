package daemon

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"sluice/cluster/numbering"
	"sluice/cluster/persist"
	"sluice/config"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/policy/addrlist"
	"sluice/tracking/remedy"
)

// listRegister is the kind of cluster registers that hold entries made by "sluice list": the list, a blank, and the
// entry.
const listRegister = numbering.ListRegister

const (
	// mostListTime is how long an entry can last: 30 days. Permanent ones belong in the configuration.
	mostListTime = 30 * 24 * time.Hour
	// mostListEntry is the longest entry: 480 bytes, since a register has 512.
	mostListEntry = 480
	// mostTyped is how many entries one command adds: 100, since each is confirmed by the stores on its own.
	mostTyped = 100
)

// A ListEntry is an entry made by "sluice list".
type ListEntry struct {
	List  string    `json:"list"` // block or allow
	Entry string    `json:"entry"`
	Until time.Time `json:"until"`
}

// commandLists are the entries made by "sluice list", which all pods share.
type commandLists struct {
	pod    *pod
	keeper *keeper
	site   *site.Site
	log    *slog.Logger

	live     *policy.LiveLists // what every policy asks
	renewing sync.Mutex        // held while live is renewed
}

func openLists(live *policy.LiveLists, pod *pod, keeper *keeper, here *site.Site, phase *phase, log *slog.Logger) (*commandLists, service) {
	c := &commandLists{pod: pod, keeper: keeper, site: here, log: log, live: live}
	return c, service{start: func(context.Context) { c.renewLists() }, run: phase.whileServing(c.watchLists)}
}

// listForConsole implements site.Parts.Commanded.
func (c *commandLists) listForConsole() (all []backend.Commanded) {
	for _, e := range c.listEntries() {
		all = append(all, backend.Commanded{List: e.List, Entry: e.Entry, Until: e.Until})
	}
	return all
}

// readLists returns all entries, sorted by the time at which they expire. If Redis fails, it returns the
// error, and those that are in force meanwhile.
func (c *commandLists) readLists() (all []ListEntry, err error) {
	now := time.Now()
	err = c.pod.ReadAll(context.Background(), listRegister, func(_ [16]byte, value []byte, left time.Duration) {
		if list, entry, ok := strings.Cut(string(value), " "); ok {
			all = append(all, ListEntry{list, entry, now.Add(left).Truncate(time.Second)})
		}
	})
	slices.SortFunc(all, func(a, b ListEntry) int {
		return cmp.Or(a.Until.Compare(b.Until), strings.Compare(a.Entry, b.Entry))
	})
	return all, err
}

// listEntries is readLists for callers that can do with the last reading.
func (c *commandLists) listEntries() []ListEntry {
	all, _ := c.readLists() // the cluster reports the failure
	return all
}

// renewLists puts the current entries in force, and returns them.
func (c *commandLists) renewLists() []ListEntry {
	c.renewing.Lock()
	defer c.renewing.Unlock()
	incomplete := c.isIncomplete() // first, as a store may answer after the reading
	all := c.listEntries()
	if incomplete && !c.isIncomplete() {
		incomplete, all = false, c.listEntries()
	}
	SetLists(c.live, all)
	c.live.SetIncomplete(incomplete)
	return all
}

// SetLists replaces the entries of live.
func SetLists(live *policy.LiveLists, all []ListEntry) {
	var allow, block policy.List
	for _, e := range all {
		b := &block
		if e.List == "allow" {
			b = &allow
		}
		_ = b.Add(e.Entry) // an error means that a newer version made the entry
	}
	live.Set(&allow, &block)
}

// isIncomplete reports whether there may be entries that this pod has never read.
func (c *commandLists) isIncomplete() bool {
	if c.pod.view != nil {
		return c.pod.view.Incomplete(listRegister)
	}
	return c.keeper != nil && !c.keeper.registers.Restored() && !c.keeper.inherited.Load() && len(c.pod.Members()) == 1
}

// isInForce reports whether this pod applies an entry. Redis may have lost it.
func (c *commandLists) isInForce(key [16]byte) (found bool) {
	_ = c.pod.ReadAll(context.Background(), listRegister, func(k [16]byte, _ []byte, _ time.Duration) { found = found || k == key })
	return found
}

// watchLists keeps the lists up to date until ctx ends.
func (c *commandLists) watchLists(ctx context.Context) {
	for {
		changed := c.pod.Changed(listRegister)
		var ends <-chan time.Time
		if all := c.renewLists(); len(all) > 0 {
			ends = time.After(max(time.Until(all[0].Until), 0) + time.Second) // registers end up to a second later
		}
		select {
		case <-changed:
		case <-ends:
		case <-ctx.Done():
			return
		}
	}
}

var (
	errNoList    = errors.New(`want "block" or "allow"`)
	errNotListed = errors.New("no list made by command has this entry; those of the configuration are changed there")
)

// ReadEntries returns the entries in what was typed for a list, and what is doubtful about them. One exact entry keeps
// its spelling.
func ReadEntries(list, text string) (entries, warnings []string, err error) {
	found, _, err := addrlist.Import(text, addrlist.Options{List: list}, len(text)) // addTyped limits the entries
	if err != nil {
		return nil, nil, err
	}
	for _, n := range slices.Concat(found.LeftOut, found.Doubts) {
		reason := n.Reason()
		if n.Err != nil {
			reason = config.EntryProblem(n.Text, n.Err)
		} else if n.Cause == addrlist.Star {
			reason = config.StarInAddress + "; write the domain for every sender there"
		}
		if n.Cause.IsFault() {
			return nil, nil, fmt.Errorf("%q: %s", n.Text, reason)
		}
		warnings = append(warnings, fmt.Sprintf("%q: %s", n.Text, reason))
	}
	entries = found.Texts()
	if len(entries) == 0 {
		return nil, nil, fmt.Errorf("%q: %w", text, policy.ErrEntry)
	}
	if normal, _ := policy.NormalEntry(text); len(entries) == 1 && normal == entries[0] {
		entries[0] = strings.TrimSpace(text)
	}
	return entries, warnings, nil
}

// addTyped adds the entries in a text on all pods, or none if one of them is wrong.
func (c *commandLists) addTyped(ctx context.Context, list, text string, life time.Duration) (warning string, err error) {
	entries, warnings, err := ReadEntries(list, text)
	if err != nil {
		return "", err
	}
	if len(entries) > mostTyped {
		return "", fmt.Errorf("%d entries, but a command takes at most %d; put them into a file of the configuration", len(entries), mostTyped)
	}
	for _, entry := range entries {
		if _, err := entryKey(entry); err != nil {
			return "", err
		}
	}
	for i, entry := range entries {
		warning, err := c.addToList(list, entry, life)
		if err != nil && i > 0 {
			err = fmt.Errorf("only the first %d of %d entries were added: %w", i, len(entries), err)
		}
		if err != nil {
			return "", err
		}
		audit.Note(ctx, audit.Change{Kind: list, Name: entry, After: config.FormatDuration(life)})
		if warning != "" {
			warnings = append(warnings, warning)
		}
	}
	if list == "block" {
		warnings = append(warnings, c.describeGaps(ctx, entries)...)
	}
	return strings.Join(warnings, "; "), nil
}

// mostGapsNamed is how many of those who still get a blocked sender's mail a command names: 20.
const mostGapsNamed = 20

// describeGaps says who still gets the mail of senders that a command has blocked.
func (c *commandLists) describeGaps(ctx context.Context, entries []string) (warnings []string) {
	var blocks []remedy.Block
	for _, entry := range entries {
		normal, _ := policy.NormalEntry(entry) // entryKey has checked it
		blocks = append(blocks, remedy.Block{Owner: remedy.Commands, Entry: normal})
	}
	gaps := c.site.Adviser().FindGaps(ctx, blocks, func(string) bool { return true }, nil)
	for _, g := range gaps.Listed[:min(len(gaps.Listed), mostGapsNamed)] {
		warnings = append(warnings, g.Describe())
	}
	if more := len(gaps.Listed) + gaps.More - len(warnings); more > 0 {
		warnings = append(warnings, fmt.Sprintf("and %d more", more))
	}
	if slices.ContainsFunc(gaps.Listed, func(g remedy.Gap) bool { return g.Source == remedy.InConsole && !g.Conditional }) {
		warnings = append(warnings, "if you block the sender under Lists in the console, one button removes the allow entries that people have made")
	}
	if gaps.Incomplete {
		warnings = append(warnings, "not all allow entries could be checked")
	}
	return warnings
}

// removeTyped removes the entry that is written so, or else the entries that addTyped finds in the text.
func (c *commandLists) removeTyped(ctx context.Context, text string) error {
	_, notExact := entryKey(text)
	if notExact == nil {
		if err := c.removeFromList(ctx, text); !errors.Is(err, errNotListed) {
			return err
		}
	}
	entries, _, err := ReadEntries("", text)
	if len(entries) > mostTyped {
		return fmt.Errorf("%d entries, but a command takes at most %d", len(entries), mostTyped)
	}
	for _, entry := range entries {
		if failed := c.removeFromList(ctx, entry); failed != nil && len(entries) > 1 {
			err = errors.Join(err, fmt.Errorf("%s: %w", entry, failed))
		} else if failed != nil {
			err = failed
		}
	}
	return err
}

// addToList adds an entry on all pods. warning is "" unless an allowed sender is easy to forge.
func (c *commandLists) addToList(list, entry string, life time.Duration) (warning string, err error) {
	key, err := entryKey(entry)
	switch {
	case list != "block" && list != "allow":
		return "", errNoList
	case err != nil:
		return "", err
	case life < time.Second || life > mostListTime:
		return "", fmt.Errorf("an entry lasts from 1s to %s; put permanent entries into the configuration file", config.FormatDuration(mostListTime))
	}
	value := []byte(list + " " + entry)
	if err := c.saveEntry(key, value, life); err != nil {
		return "", err
	}
	if err := c.pod.Save(context.Background(), listRegister, key, value, life); err != nil {
		return "", c.keeper.explainDelay("not added", err)
	}
	c.renewLists()
	if list == "allow" {
		warning = c.site.Config().Forgeable(entry)
	}
	return warning, nil
}

// removeFromList removes an entry on all pods.
func (c *commandLists) removeFromList(ctx context.Context, entry string) error {
	key, err := entryKey(entry)
	if err != nil {
		return err
	}
	value, listed, err := c.pod.Lookup(context.Background(), listRegister, key)
	switch {
	case err != nil:
		return fmt.Errorf("not removed: %w", err)
	case !listed && !c.keeper.mayHaveEntry(key) && !c.isInForce(key):
		return errNotListed
	}
	if err := c.saveEntry(key, nil, 0); err != nil {
		return err
	}
	if err := c.pod.Save(context.Background(), listRegister, key, nil, 0); err != nil {
		return c.keeper.explainDelay("not removed", err)
	}
	list, _, _ := strings.Cut(string(value), " ")
	audit.Note(ctx, audit.Change{Kind: cmp.Or(list, "lists"), Name: entry, Before: "yes"})
	c.renewLists()
	return nil
}

// saveEntry returns nil once a store has a change, or if there are no stores.
func (c *commandLists) saveEntry(key [16]byte, value []byte, life time.Duration) error {
	if c.keeper != nil {
		return c.keeper.registers.Save(context.Background(), listRegister, persist.Write{Key: key, Value: value, Life: life})
	}
	if !haveSameConfig(c.pod.Members()) { // the others may have got a first store
		persist.StampEntry(c.pod.Peer, key, value)
	}
	return nil
}

// entryKey checks an entry and returns the key of its register. All spellings of an entry have the same register, so
// that it is on one list only.
func entryKey(entry string) (key [16]byte, err error) {
	normal, err := policy.NormalEntry(entry)
	local, _, isAddress := strings.Cut(entry, "@")
	switch {
	case err != nil:
		return key, fmt.Errorf("%q: %s", entry, config.EntryProblem(entry, err))
	case isAddress && strings.Contains(local, "*"):
		return key, fmt.Errorf("%q: %s; write the domain for every sender there", entry, config.StarInAddress)
	case len(entry) > mostListEntry:
		return key, fmt.Errorf("the entry is longer than %d bytes", mostListEntry)
	}
	sum := sha256.Sum256([]byte(normal))
	return [16]byte(sum[:]), nil
}
