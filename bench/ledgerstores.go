package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"
)

const (
	storeKey, storeSecret = "bench", "the secret of a bucket that lives for minutes"
	// A slow store stands still for stallTime, and then works for workTime.
	stallTime, workTime = 700 * time.Millisecond, 100 * time.Millisecond
	// claimLife is how long a claim of the vault holds: 15 minutes.
	claimLife = 15 * time.Minute
	// markTime is the layout of times in the names of marks.
	markTime = "20060102T150405"
)

// An s3Server is a versitygw with one bucket, whose objects are the files of a folder.
type s3Server struct {
	*process
	env                *env
	name, dir, address string
}

func (e *env) startS3Server(ctx context.Context, name string) (*s3Server, error) {
	dir, err := e.folder(name)
	if err != nil {
		return nil, err
	}
	free, err := lastingPorts(1)
	if err != nil {
		return nil, err
	}
	s := &s3Server{env: e, name: name, dir: dir, address: free[0]}
	return s, s.start(ctx)
}

func (s *s3Server) bucket() string { return filepath.Join(s.dir, "buckets", "mail") }

func (s *s3Server) start(ctx context.Context) (err error) {
	if err := os.MkdirAll(s.bucket(), 0o755); err != nil {
		return err
	}
	s.process, err = s.env.start(s.dir, "versitygw", versitygw(), "--access", storeKey, "--secret", storeSecret,
		"--port", s.address, "--quiet", "posix", filepath.Dir(s.bucket()))
	if err != nil {
		return err
	}
	return s.waitAccepting(ctx, s.address)
}

// yaml returns the server as an element of stores.
func (s *s3Server) yaml() string {
	return fmt.Sprintf(`{name: %s, url: "http://%s", bucket: mail, region: us-east-1, access_key: %s, secret_key: %q}`, s.name, s.address, storeKey, storeSecret)
}

// storeFaults are the ways in which a store fails: down, slow and emptied. Each returns what mends it.
var storeFaults = []func(*s3Server, context.Context) (mend func() error, err error){
	(*s3Server).takeDown, (*s3Server).slowDown, (*s3Server).empty,
}

func (s *s3Server) takeDown(ctx context.Context) (func() error, error) {
	s.kill()
	return func() error { return s.start(ctx) }, nil
}

// slowDown stops the process most of the time. So it also performs requests of pods that are dead by then.
func (s *s3Server) slowDown(ctx context.Context) (func() error, error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() {
		var err error
		for err == nil && ctx.Err() == nil {
			err = s.signal(syscall.SIGSTOP)
			time.Sleep(stallTime)
			err = errors.Join(err, s.signal(syscall.SIGCONT))
			time.Sleep(workTime)
		}
		done <- err
	}()
	return func() error { cancel(); return <-done }, nil
}

func (s *s3Server) empty(ctx context.Context) (func() error, error) {
	s.kill()
	if err := os.RemoveAll(s.bucket()); err != nil {
		return nil, err
	}
	return func() error { return nil }, s.start(ctx)
}

// listObjects returns the names of the objects below a folder of the bucket, also while the server is down.
func (s *s3Server) listObjects(folder string) (names []string, err error) {
	err = fs.WalkDir(os.DirFS(s.bucket()), folder, func(name string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // not written yet, or deleted meanwhile
			return nil
		}
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		return err
	})
	return names, err
}

// search returns the number of objects, and where a name or an object has one of the words.
func (s *s3Server) search(words []string) (objects int, found []string, err error) {
	names, err := s.listObjects(".")
	if err != nil {
		return 0, nil, err
	}
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(s.bucket(), name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, nil, err
		}
		for _, word := range words {
			if strings.Contains(name, word) || bytes.Contains(data, []byte(word)) {
				found = append(found, fmt.Sprintf("%q is readable in %s of %s", word, name, s.name))
			}
		}
	}
	return len(names), found, nil
}

// claimName matches a claim: its entry with the shelf and the size of the card, its time, and its
// random part, which begins with the tag of its process.
var claimName = regexp.MustCompile(`^(vault/1/(\w+)/.*-(\d+))\.claim-(\w+)-((\w{16})\d+)$`)

// A claimKeeper lets the claims of dead pods end, so that a run need not wait 15 minutes for that.
// It renames them in the stores to a time that much earlier; the pods need no switch for it.
type claimKeeper struct {
	stores []*s3Server
	key    age.Identity
	book   *ledgerBook

	won     map[string]bool // claims that most stores have had, by their random part
	aged    map[string]bool // the same key
	entries map[string]bool // all that were seen
}

// ageClaims ends all claims that were made before a time, and records those of interrupted deliveries.
func (k *claimKeeper) ageClaims(before time.Time) error {
	claims, sent, err := k.survey()
	if err != nil {
		return err
	}
	for name, stores := range claims {
		f := claimName.FindStringSubmatch(name)
		entry, shelf, size, stamp, random, process := f[1], f[2], f[3], f[4], f[5], f[6]
		at, err := time.Parse(markTime, stamp)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		k.won[random] = k.won[random] || k.isMost(len(stores))
		if at.Add(time.Second).After(before) || time.Since(at) >= claimLife { // at is cut to seconds
			continue
		}
		if k.won[random] && !k.aged[random] && !k.isMost(len(sent[entry])) {
			if err := k.recordCut(entry, size, cut{Shelf: shelf, Process: process}); err != nil {
				return err
			}
		}
		k.aged[random] = true
		older := entry + ".claim-" + at.Add(-claimLife).Format(markTime) + "-" + random
		for _, s := range stores {
			if err := os.Rename(filepath.Join(s.bucket(), name), filepath.Join(s.bucket(), older)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

func (k *claimKeeper) isMost(stores int) bool { return stores > len(k.stores)/2 }

// survey returns the stores that have each claim, and those that have the mark "sent" of each entry.
func (k *claimKeeper) survey() (claims map[string][]*s3Server, sent map[string]map[*s3Server]bool, err error) {
	claims, sent = map[string][]*s3Server{}, map[string]map[*s3Server]bool{}
	for _, s := range k.stores {
		for _, shelf := range []string{"held", "waiting"} {
			names, err := s.listObjects("vault/1/" + shelf)
			if err != nil {
				return nil, nil, err
			}
			for _, name := range names {
				switch entry, mark, isMark := strings.Cut(name, "."); {
				case !isMark:
					k.entries[entry] = true
				case strings.HasPrefix(mark, "sent-"):
					if sent[entry] == nil {
						sent[entry] = map[*s3Server]bool{}
					}
					sent[entry][s] = true
				case claimName.MatchString(name):
					claims[name] = append(claims[name], s)
				}
			}
		}
	}
	return claims, sent, nil
}

// recordCut reads the card of an entry, to learn whose delivery was interrupted. An entry that no
// store has any more cannot be delivered again.
func (k *claimKeeper) recordCut(entry, cardSize string, c cut) error {
	size, _ := strconv.Atoi(cardSize) // digits, by claimName
	for _, s := range k.stores {
		data, err := os.ReadFile(filepath.Join(s.bucket(), entry))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		plain, err := age.Decrypt(bytes.NewReader(data[:min(size, len(data))]), k.key)
		var card struct{ Envelope struct{ From, To string } }
		if err == nil {
			err = json.NewDecoder(plain).Decode(&card)
		}
		if err != nil {
			return fmt.Errorf("card of %s in %s: %w", entry, s.name, err)
		}
		c.ID, c.Recipient = idIn(card.Envelope.From), card.Envelope.To
		k.book.cut(c)
		break
	}
	return nil
}

// countEntries returns how many entries were seen on a shelf.
func (k *claimKeeper) countEntries(shelf string) (n int) {
	for name := range k.entries {
		if strings.HasPrefix(name, "vault/1/"+shelf+"/") {
			n++
		}
	}
	return n
}
