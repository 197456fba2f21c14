package cli

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sluice/daemon/assemble"
	"sluice/daemon/scan"
	"sluice/filter"
	"sluice/fingerprint"
	"sluice/internal/textfile"
	"sluice/stream/mime"
)

type feedKeyCommand struct{}

func (feedKeyCommand) Run(a *app) error {
	public, secret, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	encode := base64.StdEncoding.EncodeToString
	return json.NewEncoder(a.stdout).Encode(assemble.KeyPair{Secret: encode(secret.Seed()), Public: encode(public)})
}

// readFeedKey reads a secret key from a file. The file may contain all output of "sluice feed key".
func readFeedKey(file string) (ed25519.PrivateKey, error) {
	text, err := textfile.ReadKey(file)
	if err != nil {
		return nil, err
	}
	key, err := assemble.ParseFeedKey(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

type feedBuildCommand struct {
	Key  string   `required:"" help:"File with the secret that \"sluice feed key\" has printed." placeholder:"FILE"`
	Spam []string `required:"" sep:"none" help:"Spam: messages, mbox files or folders of them. Each message becomes a campaign." placeholder:"PATH"`
	Ham  []string `sep:"none" help:"Good mail, the more the better. Text that also occurs in this mail is not used to recognise spam." placeholder:"PATH"`
}

// Help is printed below the flags.
func (*feedBuildCommand) Help() string {
	return "The feed goes to standard output. If a message of --ham matches a campaign, that campaign is marked as disputed and rejects no mail."
}

func (c *feedBuildCommand) Run(a *app) error {
	key, err := readFeedKey(c.Key)
	if err != nil {
		return err
	}
	b := feedBuilder{edition: fingerprint.Edition{Made: time.Now(), Whole: true}}
	// All editions with one key have the same seed, so that subscribers can compare them.
	secret := sha256.Sum256(append([]byte("sluice feed seed "), key.Seed()...))
	copy(b.edition.Seed[:], secret[:])
	b.edition.Number = uint64(b.edition.Made.UnixMilli())
	rand.Read(b.edition.State[:]) // never fails (crypto/rand)
	spam, err := b.sketches(a, a.newMailReader("--spam", maxFeedMail), c.Spam)
	if err != nil {
		return err
	}
	var ham []sketched
	if len(c.Ham) > 0 {
		r := a.newMailReader("--ham", maxFeedMail)
		r.Good = true
		if ham, err = b.sketches(a, r, c.Ham); err != nil {
			return err
		}
	}
	rows, err := b.rows(spam, ham)
	if err != nil {
		return err
	}
	disputed := 0
	for _, r := range rows {
		if r.State == fingerprint.Disputed {
			disputed++
		}
	}
	fmt.Fprintf(a.stderr, "%d campaigns, %d of them disputed by good mail\n", len(rows), disputed)
	_, err = a.stdout.Write(fingerprint.AppendFeed(nil, key, &b.edition, slices.Values(rows)))
	return err
}

// A feedBuilder makes the first edition of a feed.
type feedBuilder struct {
	edition fingerprint.Edition
}

// A sketched is the sketch of a message, with the domain of its author.
type sketched struct {
	*fingerprint.Sketch
	from string // domain of its author
}

// catalogue returns an empty catalogue for this many campaigns. The caller must close it.
func (b *feedBuilder) catalogue(campaigns int) (*fingerprint.Catalogue, error) {
	const least, each = 64 << 20, 600 // bytes, which is enough for every hash
	return fingerprint.New(fingerprint.Config{Memory: least + int64(campaigns)*each, Seed: b.edition.Seed})
}

// sketches reads messages like the running proxy, and returns their sketches.
func (b *feedBuilder) sketches(a *app, r *scan.Reader, paths []string) (all []sketched, err error) {
	c, err := b.catalogue(0)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reader, err := assemble.NewSketcher(filter.Content{}, c)
	if err != nil {
		return nil, err
	}
	err = r.ReadEach(paths, func(_ string, content []byte) {
		if s := reader.Sketch(a.ctx, content); s != nil {
			all = append(all, sketched{s, authorDomain(content)})
		}
	})
	return all, errors.Join(err, reader.Wait(a.ctx))
}

// maxFeedMail is the largest message for a feed: 50 MiB, the default of limits.max_message.
const maxFeedMail = 50 << 20

// authorDomain returns the registered domain in the From field, which may be forged, or "".
func authorDomain(content []byte) string {
	for _, from := range mime.HeaderValues(content, "From") {
		if domain := filter.AuthorDomain([]byte(from)); domain != "" {
			return filter.RegisteredDomain(domain)
		}
	}
	return ""
}

// rows returns a campaign for each different message of spam, disputed if ham belongs to it.
func (b *feedBuilder) rows(spam, ham []sketched) (rows []fingerprint.Row, err error) {
	c, err := b.catalogue(len(spam))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	good := map[uint64]bool{} // links
	for _, s := range ham {
		if s.from != "" {
			c.Good.Add(s.Sketch, s.from)
		}
		for _, l := range s.Links {
			good[l] = true
		}
	}
	facts := fingerprint.Facts{First: b.edition.Made, Last: b.edition.Made}
	at := map[fingerprint.ID]int{}
	for _, s := range spam {
		id := s.ID()
		if _, known := at[id]; known || id == 0 {
			continue
		}
		at[id] = len(rows)
		s.Links = slices.DeleteFunc(s.Links, func(l uint64) bool { return good[l] })
		rows = append(rows, fingerprint.Row{ID: id, Sketch: c.Distinct(s.Sketch), State: fingerprint.Refuse, Facts: facts})
		c.Set(id, s.Sketch, fingerprint.Refuse, fingerprint.Facts{Operator: true})
	}
	for _, s := range ham {
		for _, m := range c.Lookup(s.Sketch, nil) {
			if m.Kind == fingerprint.Campaign {
				rows[at[m.ID]].State = fingerprint.Disputed
			}
		}
	}
	return rows, nil
}
