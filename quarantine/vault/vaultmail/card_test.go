package vaultmail

import (
	"context"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
)

func TestExcerpt(t *testing.T) {
	t.Parallel()
	multi := func(kind string, parts ...string) string {
		return "Content-Type: multipart/" + kind + "; boundary=" + kind + "\r\n\r\n--" + kind + "\r\n" +
			strings.Join(parts, "\r\n--"+kind+"\r\n") + "\r\n--" + kind + "--\r\n"
	}
	const plain, html = "Content-Type: text/plain\r\n\r\n", "Content-Type: text/html; charset=iso-8859-1\r\n\r\n"
	for _, c := range []struct{ message, text, files string }{
		{plain + "  one \t two\r\n\r\n\r\n\r\nthree\x1b\r\n", "one two\n\nthree", ""},
		{html + "<style>p{}</style><p>in <b>Z\xfcrich</b></p>\r\n", "in Zürich", ""},
		{multi("alternative", plain+"first", html+"second", "Content-Type: text/calendar\r\n\r\nBEGIN"), "second", ""},
		{multi("alternative", plain+"first", html+"<img src=x>"), "first", ""},
		{multi("mixed", plain+"before", multi("alternative", plain+"first", multi("related", html+"second")), plain+"after"), "before\n\nsecond\n\nafter", ""},
		{multi("mixed", plain+"see", "Content-Disposition: attachment; filename*=utf-8''pl%C3%A4ne.txt\r\n"+plain+"secret"), "see", "pläne.txt"},
	} {
		r := startRig(t, options{})
		r.send("250 ", "Message-ID: <1@x.test>\r\nMIME-Version: 1.0\r\n"+c.message, "ann@y.test")
		if card := r.await(vault.Copy, "ann@y.test")[0].Card; card.Text != c.text || strings.Join(card.Attachments, " ") != c.files || card.MessageID != "<1@x.test>" {
			t.Errorf("%q gives %q, %q and %q", c.message, card.Text, card.Attachments, card.MessageID)
		}
	}
}

func TestIsProved(t *testing.T) {
	for _, c := range []struct {
		domain   string
		identity filter.Identity
		want     bool
	}{
		{"x.test", filter.Identity{Method: "spf", Domain: "x.test", Authenticates: true}, true},
		{"Bounce.bücher.test", filter.Identity{Method: "dkim", Domain: "xn--bcher-kva.test", Authenticates: true}, true},
		{"x.test", filter.Identity{Method: "spf", Domain: "x.test"}, false},
		{"box.test", filter.Identity{Method: "dkim", Domain: "x.test", Authenticates: true}, false},
		{"x.test", filter.Identity{Method: "dkim", Domain: "a.x.test", Authenticates: true}, false},
		{"", filter.Identity{Method: "spf", Domain: "helo.test", Authenticates: true}, false},
	} {
		if isProved(wire.PathOf("a", c.domain), []filter.Identity{c.identity}) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func TestEnvelopeOfACard(t *testing.T) {
	for _, e := range []vault.Envelope{{To: "postmaster"}, {From: "root", To: `"ann b"@y.test`}, {From: "a%b@x.test", To: "ann@[192.0.2.1]"}} {
		m, err := sendingOf(&vault.Card{Envelope: e}, e.To)
		if err != nil || string(m.Mail.From.Bytes()) != e.From || !strings.EqualFold(string(m.To[0].To.Bytes()), e.To) {
			t.Errorf("%+v: %v", e, err)
		}
	}
	if _, err := sendingOf(&vault.Card{}, "ann@y.test>\r\nRCPT TO:<bob@z.test"); err == nil {
		t.Error("a command passes for an address")
	}
}

// Stuffed content comes out of the vault as it was before, wherever it is cut into pieces.
func TestContentIsUnstuffed(t *testing.T) {
	v, random := (&rig{t: t}).openVault(1), rand.New(rand.NewPCG(1, 2))
	for range 50 {
		var plain []byte
		for range 200 {
			plain = append(plain, []string{".", ".", "\r\n", "a"}[random.IntN(4)]...)
		}
		var c content
		for piece := range slices.Chunk(new(wire.Stuffer).Append(nil, plain), 1+random.IntN(9)) {
			must(t, c.write(v, vault.Held, net.Buffers{nil, piece}))
		}
		entries, err := c.writer.Commit(t.Context(), vault.Card{Mailbox: "ann@y.test"})
		must(t, err)
		message, err := v.Open(t.Context(), entries[0])
		must(t, err)
		if got, err := io.ReadAll(message); err != nil || !slices.Equal(got, plain) {
			t.Fatalf("%q has become %q, %v", plain, got, err)
		}
	}
}

// A guesser is a model that gives all mail 20 mild points.
type guesser struct{}

func (guesser) Name() string { return "guess" }

func (guesser) CheckSender(_ context.Context, _ *filter.Session, _ *filter.Envelope, ch *filter.Channel) {
	ch.Publish(policy.Finding{Rule: "guess.score", Score: 20, Mild: true})
}

// The history has the points that have counted, and both must give the same reason.
func TestMailOfARemovedAliasGoesToItsMailbox(t *testing.T) {
	t.Parallel()
	withAlias := func(s *policy.Settings) {
		s.Tenants = []policy.Tenant{{Name: "school", Domains: []string{"y.test", "z.test"}, Aliases: map[string]string{"ann@z.test": "ann@y.test"}}}
	}
	for _, to := range []string{"Ann@z.test", "ann+shop@z.test"} {
		r := startRig(t, options{})
		r.changePolicy(withAlias)
		setup := *r.setup.Load()
		setup.ServerAliases = setup.Policy
		r.setup.Store(&setup)
		r.send("250 ", letter("offer", 0), to)
		card := r.await(vault.Held, "ann@y.test")[0].Card
		r.changePolicy(func(s *policy.Settings) {
			withAlias(s)
			s.Tenants[0].Aliases = nil
		})
		if got := (Names{Policy: r.Policy()}).RecipientOf(&card); got != "ann@y.test" {
			t.Errorf("mail for %s goes to %s", to, got)
		}
	}
}

func TestCardHasThePointsThatCounted(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{engine: filter.Entry{Module: guesser{}}})
	r.changePolicy(func(s *policy.Settings) { s.Thresholds.Reject = new(60.0) })
	r.send("250 ", letter("offer", 0), "ann@y.test")
	card, sum := r.await(vault.Held, "ann@y.test")[0].Card, 0.0
	for _, f := range card.Findings {
		sum += f.Score
	}
	if card.Score != 59.9 || math.Abs(sum-card.Score) > 1e-6 || card.Withheld != 10.1 || !card.Sure {
		t.Errorf("%v points and %v withheld, sure is %t: %v", card.Score, card.Withheld, card.Sure, card.Findings)
	}
}
