// Package background has the good mail that every fit of a site's model gets besides the site's own. Without it, a
// model takes for spam each kind of mail that its site has not had yet.
//
//	written examples -----------------------> file --> examples --> hashed with the site's secret
//	public mail --> clusters --> counts ----'
//
// Of real mail the file has only counts. README.md says what it was made from.
package background

import (
	_ "embed"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// File is the background that ships: Magic, a content as compressed JSON, and padding up to Size.
//
//go:embed features
var File string

// Shops has the written receipts and advertising of shops, in the form that everyday.Parse reads.
//
//go:embed examples/shops.txt
var Shops string

const (
	// Magic ends with the version, which must change with the features of package learning.
	Magic = "SLUICEB\x01"
	// Size is that of every file: 1 MiB. So a benchmark can put another one into a built program.
	Size = 1 << 20
)

// A Mail is what package learning reads of a message, before it hashes that with a secret.
type Mail struct {
	Text   string
	Facts  [2][]uint64 // of its build and of its markup; none if it is only a text
	Sender string      `json:"-"` // of real mail
}

// Features are the pieces of a text, which may repeat, and the two kinds of facts.
type Features [3][]uint64

func (m *Mail) listFeatures() Features {
	pieces := make([]uint64, 0, len(m.Text))
	for text := []byte(m.Text); len(text) >= 4; text = text[1:] {
		pieces = append(pieces, uint64(binary.BigEndian.Uint32(text)))
	}
	return Features{pieces, m.Facts[0], m.Facts[1]}
}

type content struct {
	Written  []Mail
	Clusters []cluster
}

// A cluster describes one kind of real mail.
type cluster struct {
	Senders  int
	Features Features
	Counts   [len(Features{})][]int // for each feature, the senders who have it
	Draws    int                    // examples that stand for it
}

// draw overwrites f with an example that has each feature as likely as a sender does.
func (c *cluster) draw(f *Features, random *rand.Rand) {
	for g, counts := range c.Counts {
		f[g] = f[g][:0]
		for i, n := range counts {
			if random.IntN(c.Senders) < n {
				f[g] = append(f[g], c.Features[g][i])
			}
		}
	}
}

// Read passes on the examples of a file that Make has made, the same ones each time. whole is set for a written
// message with its header. Unlike those that are drawn from counts, it is as odd as a real one. f is valid during the call.
func Read(file string, take func(f Features, whole bool)) error {
	packed, ok := strings.CutPrefix(file, Magic)
	if !ok {
		return errors.New("no background of this version")
	}
	r, err := zstd.NewReader(strings.NewReader(packed), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer r.Close()
	var all content
	if err := json.NewDecoder(r).Decode(&all); err != nil {
		return err
	}
	for _, m := range all.Written {
		take(m.listFeatures(), len(m.Facts[0]) > 0)
	}
	random, drawn := rand.New(rand.NewPCG(1, 0)), Features{}
	for _, c := range all.Clusters {
		for range c.Draws {
			c.draw(&drawn, random)
			take(drawn, false)
		}
	}
	return nil
}
