package vaultmail

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/quarantine/vault"
	"sluice/stream"
	"sluice/test/smtptest"
	"sluice/test/storetest"
)

// A release delivers once, to one mailbox, with the envelope that the message had, and names no other recipient.
func TestHoldAndRelease(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{disks: 3})
	message := letter("an offer", 0)
	c := smtptest.Dial(t, r.addr)
	c.Hello()
	c.Send("MAIL FROM:<a@x.test> BODY=8BITMIME RET=HDRS ENVID=first", "RCPT TO:<office@y.test> NOTIFY=FAILURE ORCPT=rfc822;office@y.test",
		"RCPT TO:<Hidden+shop@y.test>", "RCPT TO:<open@y.test>")
	c.Want("250 *", "250 *", "250 *", "250 *")
	if got := c.Data(message); got[0] != '2' {
		t.Fatal(got)
	}
	c.Quit()
	if to := r.arrived(1)[0].To; !slices.Equal(to, []string{"open@y.test"}) {
		t.Errorf("delivered at once to %q", to)
	}
	held := r.await(vault.Held, "ann@y.test", "hidden@y.test")
	card := held[0].Card
	if card.Tenant != "school" || card.Route != "y.test" || card.Name != "Café" || card.From != "info@x.test" || card.Subject != "an offer" ||
		card.Rule != "user.offer" || card.ByRule || card.Text != "Good morning.\n.\n.." || card.Tracking != (<-r.records).ID || card.SenderProved ||
		!card.Client.Addr.Addr().IsLoopback() || strings.Contains(strings.ToLower(fmt.Sprint(card)), "hidden") {
		t.Errorf("card %+v", card)
	}

	var taps sync.WaitGroup
	var released atomic.Int32
	for range 4 {
		taps.Go(func() {
			switch reply, err := r.Release(t.Context(), held[0]); {
			case reply.Code == 250:
				released.Add(1)
			case !errors.Is(err, vault.ErrSent) && !errors.Is(err, vault.ErrClaimed):
				t.Errorf("got %+v, %v", reply, err)
			}
		})
	}
	taps.Wait()
	got := r.arrived(2)[1]
	fields := fieldsAbove(t, got.Content, message)
	if released.Load() != 1 || !strings.HasPrefix(fields, "X-Sluice-Released: word-of-school\r\nReceived: from ") ||
		strings.Count(fields, "Received:") != 1 || strings.Contains(fields, "y.test") {
		t.Errorf("released %d times, with\n%s", released.Load(), fields)
	}
	if got.Mail != "MAIL FROM:<a@x.test> BODY=8BITMIME RET=HDRS ENVID=first" ||
		!slices.Equal(got.Rcpt, []string{"RCPT TO:<ann@y.test> NOTIFY=FAILURE ORCPT=rfc822;office@y.test"}) {
		t.Errorf("released with %q, %q", got.Mail, got.Rcpt)
	}
	if record := <-r.records; record.Verdict != stream.Delivered || !record.Recipients[0].Released {
		t.Errorf("logged as %+v", record)
	}
	if copies := r.await(vault.Copy, "ann@y.test", "open@y.test"); copies[0].Card.Text != card.Text {
		t.Errorf("the copy of released mail has %+v", copies[0].Card)
	}
	r.release(250, held[1])
	if to := r.arrived(3)[2].To; !slices.Equal(to, []string{"Hidden+shop@y.test"}) {
		t.Errorf("released to %q", to)
	}
}

// What leaves the vault is what the server would have got at once.
func TestI3OctetsThroughTheVault(t *testing.T) {
	t.Parallel()
	const head = "Subject: offer\r\n\r\n"
	for name, c := range map[string]struct {
		mail, to, sent, want string
		counted              bool
	}{
		"dots":                  {sent: head + ".\r\n..\r\n.a\r\na.\r\n.\r\n"},
		"8 bits and NUL":        {mail: " BODY=8BITMIME", sent: head + "\xff\xfe\x00ü\r\n"},
		"UTF-8 addresses":       {mail: " SMTPUTF8", to: "jürgen@y.test", sent: "To: jürgen@y.test\r\n" + head},
		"bare newlines":         {sent: head + "a\n.\nb\rc\r\n", want: head + "a\r\n.\r\nb c\r\n"},
		"BDAT":                  {counted: true, sent: head + ".\r\n..\r\nbare\n.\n..\nno end"},
		"BDAT with a bare CR":   {counted: true, sent: head + "bare\n..\ncr\rlf\nno end", want: head + "bare\n..\ncr lf\r\nno end"},
		"over the window":       {sent: letter("offer", 1_500_000)},
		"over the window, BDAT": {counted: true, sent: letter("offer", 1_500_000)},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRig(t, options{})
			if c.to == "" {
				c.to = "ann@y.test"
			}
			if c.want == "" {
				c.want = c.sent
			}
			client := smtptest.Dial(t, r.addr)
			client.Hello()
			client.Send("MAIL FROM:<>"+c.mail, "RCPT TO:<"+c.to+">")
			client.Want("250 *", "250 *")
			if c.counted {
				client.Write(fmt.Sprintf("BDAT %d LAST\r\n%s", len(c.sent), c.sent))
			} else {
				client.Send("DATA")
				client.Want("354 *")
				client.Write(strings.ReplaceAll(c.sent, "\r\n.", "\r\n..") + ".\r\n")
			}
			client.Want("250 *")
			client.Quit()
			r.release(250, r.await(vault.Held, c.to)[0])
			if reply, err := r.Restore(t.Context(), r.await(vault.Copy, c.to)[0], false); reply.Code != 250 {
				t.Fatalf("restored with %+v, %v", reply, err)
			}
			for _, got := range r.arrived(2) {
				if fieldsAbove(t, got.Content, c.want); got.Mail != "MAIL FROM:<>"+c.mail || got.To[0] != c.to {
					t.Errorf("came with %q to %q", got.Mail, got.To)
				}
			}
		})
	}
}

// A message that is held only at its end has gone to its server by then. Its retry goes to the vault.
func TestHeldByDetour(t *testing.T) {
	t.Parallel()
	message := letter("report", 2_200_000)
	r := startRig(t, options{setup: func(s *stream.Setup) { s.Limits.MaxMessage = int64(len(message)) }})
	r.send("451 ", message, "ann@y.test")
	r.await(vault.Copy)
	r.send("250 ", message, "ann@y.test")
	r.arrived(0)
	held := r.await(vault.Held, "ann@y.test")[0]
	if held.Card.Rule != "user.large" || held.Card.Subject != "report" || len(held.Card.Text) != vault.MaxText {
		t.Errorf("held by %s as %q, with %d octets of text", held.Card.Rule, held.Card.Subject, len(held.Card.Text))
	}
	r.release(250, held) // although our fields have made it larger than the limit
	fieldsAbove(t, r.arrived(1)[0].Content, message)
}

func TestI1No250WithoutMostStores(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{disks: 3})
	r.disks[0].Set(storetest.Full)
	r.send("250 ", letter("offer 1", 0), "ann@y.test")
	r.disks[1].Set(storetest.Full)
	r.send("451 4.3.0 Could not be stored", letter("offer 2", 0), "ann@y.test", "bea@y.test")
	r.send("451 4.3.0 Could not be stored", letter("offer 3", 1_500_000), "ann@y.test")
	for range 3 {
		if got := <-r.records; got.Verdict != stream.Quarantined && (got.Verdict != stream.Deferred || got.Rule != "smtp.not_stored") {
			t.Errorf("logged as %s, by %q", got.Verdict, got.Rule)
		}
	}
	r.send("250 ", letter("minutes", 0), "ann@y.test")
	r.send("250 ", letter("large minutes", 1_500_000), "ann@y.test")
	r.arrived(2)
	r.await(vault.Held, "ann@y.test")
	smtptest.Await(t, patience, "the counts", func() bool { s := r.Vault.Status(); return s.Refused == 2 && s.Uncopied == 2 })
}

// The retry after a lost 250 is not held again, and what is remembered of it does not swallow the delivery.
func TestI7LostReplyOfShelvedMail(t *testing.T) {
	t.Parallel()
	for _, shelf := range []vault.Shelf{vault.Held, vault.Waiting} {
		var started atomic.Pointer[rig]
		r := startRig(t, options{setup: func(s *stream.Setup) {
			s.Wrap = func(p *stream.Parcel, server stream.Destination) stream.Destination {
				if p.Sending != nil || shelf == vault.Held {
					return server
				}
				return Shelve(started.Load().Vault, vault.Waiting, p, wire.ReplySpooled)
			}
		}})
		started.Store(r)
		message, deliver := letter("minutes", 0), r.Drain
		if shelf == vault.Held {
			message, deliver = letter("offer", 0), r.Release
		}
		c := smtptest.Dial(t, r.addr)
		r.disks[0].Set(beforeWrites(sync.OnceFunc(c.Reset)))
		c.Hello()
		c.Envelope("a@x.test", "ann@y.test")
		c.Send("DATA")
		c.Want("354 *")
		c.Write(smtptest.Stuff(message) + ".\r\n")
		<-r.records
		if reply, err := deliver(t.Context(), r.await(shelf, "ann@y.test")[0]); reply.Code != 250 || (<-r.records).Duplicate {
			t.Fatalf("%s: delivered with %+v, %v", shelf, reply, err)
		}
		r.send("250 ", message, "ann@y.test")
		if fields := fieldsAbove(t, r.arrived(1)[0].Content, message); !(<-r.records).Duplicate || strings.Contains(fields, "Released") != (shelf == vault.Held) {
			t.Errorf("%s: the retry was not known, or it came with\n%s", shelf, fields)
		}
	}
}

func TestReleaseThatFails(t *testing.T) {
	t.Parallel()
	var says atomic.Pointer[string]
	says.Store(new("452 4.2.2 brimful"))
	r := startRig(t, options{hook: func(c smtptest.Command) smtptest.Answer {
		if c.Verb == "." {
			return smtptest.Answer{Reply: *says.Load()}
		}
		return smtptest.Answer{}
	}})
	r.send("250 ", letter("offer", 0), "ann@y.test")
	held := r.await(vault.Held, "ann@y.test")[0]
	if reply := r.release(452, held); reply.Text != "brimful" {
		t.Errorf("got %+v", reply)
	}
	says.Store(new(""))
	r.changePolicy(func(s *policy.Settings) { s.Incomplete = true })
	r.release(451, held)
	for name, change := range map[string]func(*policy.Settings){
		"another tenant": func(s *policy.Settings) { s.Tenants = []policy.Tenant{{Name: "firm", Domains: []string{"y.test"}}} },
		"no tenant":      func(s *policy.Settings) { s.Tenants = nil },
		"no route":       func(s *policy.Settings) { s.Routes[0].Domains, s.Tenants[0].Aliases = []string{"z.test"}, nil },
		"an alias": func(s *policy.Settings) {
			s.Tenants[0].Aliases, s.Aliases = nil, map[string]string{"ann@y.test": "bob@z.test"}
		},
	} {
		r.changePolicy(change)
		if reply, err := r.Release(t.Context(), held); !errors.Is(err, ErrOtherTenant) {
			t.Errorf("%s: got %+v, %v", name, reply, err)
		}
	}
	if _, err := r.Drain(t.Context(), held); !errors.Is(err, vault.ErrNone) {
		t.Errorf("held mail is drained: %v", err)
	}
	r.arrived(0)
	r.await(vault.Copy)
	r.changePolicy(func(*policy.Settings) {})
	held.Card = vault.Card{} // as from Walk
	r.release(250, held)
	r.arrived(1)
}

// Whatever a store does to an object, no server gets a part of a message, or another one.
func TestI2DamagedObjects(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 2_300_000} {
		r := startRig(t, options{})
		r.send("250 ", letter("offer", size), "ann@y.test")
		held, disk := r.await(vault.Held, "ann@y.test")[0], r.disks[0]
		names, err := disk.List(t.Context(), "vault/1/held/", "")
		must(t, err)
		r.send("250 ", letter("OFFER offer", size), "bea@y.test")
		all, err := disk.List(t.Context(), "vault/1/held/", "")
		must(t, err)
		others := slices.DeleteFunc(all, func(name string) bool { return slices.Contains(names, name) })
		for _, name := range names {
			sound, err := disk.Get(t.Context(), name)
			must(t, err)
			like := slices.IndexFunc(others, func(other string) bool { return strings.Contains(other, ".") == strings.Contains(name, ".") })
			other, err := disk.Get(t.Context(), others[like])
			must(t, err)
			changed := slices.Clone(sound)
			changed[len(changed)-20]++
			for how, object := range map[string][]byte{"cut": sound[:len(sound)-1], "changed": changed, "swapped": other} {
				must(t, disk.Put(t.Context(), name, object))
				if reply, err := r.Release(t.Context(), held); !errors.Is(err, vault.ErrDamaged) {
					t.Errorf("%s is %s: got %+v, %v", name, how, reply, err)
				}
			}
			must(t, disk.Put(t.Context(), name, sound))
		}
		r.arrived(0)
		r.await(vault.Copy)
		r.release(250, held)
		fieldsAbove(t, r.arrived(1)[0].Content, letter("offer", size))
	}
}

// A recipient who has to wait for others in a sender's next attempts does not wait for a release from that sender.
func TestReleaseTakesNoTurn(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{})
	r.send("250 ", letter("offer", 0), "ann@y.test")
	r.send("451 4.5.3", letter("large offer", 600_000), "open@y.test", "ann@y.test")
	r.release(250, r.await(vault.Held, "ann@y.test")[0])
}

// A server that wants to know the client learns who sent the message first.
func TestReleaseNamesTheFirstClient(t *testing.T) {
	t.Parallel()
	r := startRig(t, options{})
	r.changePolicy(func(s *policy.Settings) { s.Routes[0].Identity = policy.IdentityXFORWARD })
	c := smtptest.Dial(t, r.addr, "127.0.0.7")
	c.Hello()
	c.Envelope("a@x.test", "ann@y.test")
	c.Data(letter("offer", 0))
	c.Quit()
	r.release(250, r.await(vault.Held, "ann@y.test")[0])
	if told := r.arrived(1)[0].Client; !strings.Contains(told[len(told)-1], "ADDR=127.0.0.7") || !strings.Contains(told[len(told)-1], "HELO=client.test") {
		t.Errorf("the server was told %q", told)
	}
}
