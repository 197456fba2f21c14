package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/emersion/go-msgauth/dkim"
	"github.com/miekg/dns"
)

const (
	// outgoingMessages is the number of messages in a run: 600, which take Sluice about a second.
	outgoingMessages = 600
	// nobody is the address of a server that gets no mail.
	nobody = "127.0.0.1:1"
)

// A signingKey is the DKIM key of x.test, with the selector "bench": RSA of 2,048 bits.
type signingKey struct {
	file    string
	text    string // of its record
	private *rsa.PrivateKey
}

func (e *env) makeSigningKey() (signingKey, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return signingKey{}, err
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return signingKey{}, err
	}
	k := signingKey{filepath.Join(e.scratch, "dkim.pem"), "v=DKIM1; k=rsa; p=" + base64.StdEncoding.EncodeToString(public), key}
	return k, os.WriteFile(k.file, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600)
}

func (k signingKey) record() dns.RR {
	return &dns.TXT{Hdr: headRecord("bench._domainkey.x.test", dns.TypeTXT), Txt: []string{k.text[:200], k.text[200:]}}
}

// relayYAML returns the settings with which Sluice signs and relays any amount of mail from loopback.
// more has further keys of relay.
func (k signingKey) relayYAML(more string) string {
	return fmt.Sprintf(`relay: {clients: [{name: bench, networks: [127.0.0.1/32]}], dkim: [{domain: x.test, selector: bench, key: %q}], %s}
outgoing: {per_sender: "0", per_tenant: "0"}
`, k.file, more)
}

// An outgoingRun is what "sidebyside --outgoing" adds to a run. Its sink is ours, because a message
// counts only when it has arrived: Postfix replies as soon as its queue has it.
type outgoingRun struct {
	arrivals
	key signingKey
}

// arrivals follows the messages that reach a sink in this process.
type arrivals struct {
	sink *sink
	sent int64
}

// prepareOutgoing starts the sink, and makes the peers sign.
func (s *sideRun) prepareOutgoing(ctx context.Context) (err error) {
	o := &outgoingRun{arrivals: arrivals{sink: &sink{name: "sink"}}}
	if o.key, err = s.makeSigningKey(); err != nil {
		return err
	}
	for _, p := range s.peers {
		start := map[string]func(context.Context, *env, string) (*running, error){peerSluice: o.startSluice, peerRspamd: o.startRspamd}[p.name]
		if start == nil {
			return fmt.Errorf("%s cannot sign: with --outgoing, the peers are %s and %s", p.label, peerSluice, peerRspamd)
		}
		p.start = func(ctx context.Context, e *env, to string) (*running, error) {
			run, err := start(ctx, e, to)
			if err != nil {
				return nil, err
			}
			return run, o.checkSignature(ctx, run.address, s.files[s.sizes[0]][0])
		}
	}
	if s.sink, err = freeAddress(); err != nil {
		return err
	}
	s.outgoing = o
	_, err = serveSink(ctx, o.sink, s.sink)
	return err
}

// signerYAML has the addresses for incoming mail, outgoing mail, the admin and the name server.
const signerYAML = `hostname: mx.test
listeners: [{address: %q}, {name: relay, address: %q, relay: true}]
admin: {address: %q}
dns: {servers: [%q]}
routes: [{domains: [x.test], servers: [{address: "` + nobody + `"}], tls: none}]
`

func (o *outgoingRun) startSluice(ctx context.Context, e *env, to string) (*running, error) {
	binary, err := e.sluice(ctx)
	if err != nil {
		return nil, err
	}
	names, err := startNameServer(ctx, "127.0.0.1")
	if err != nil {
		return nil, err
	}
	names.zone.Store(&zone{o.key.record()})
	free, err := lastingPorts(3)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(e.scratch, "signer.yaml")
	text := fmt.Sprintf(signerYAML, free[0], free[1], free[2], names.address) +
		o.key.relayYAML(fmt.Sprintf(`routes: [{domains: ["*"], servers: [{address: %q}], tls: none}]`, to))
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return nil, err
	}
	p, err := e.start(e.scratch, "signer", binary, "run", "--config", file)
	if err != nil {
		return nil, err
	}
	run := &running{process: p, address: free[1], admin: free[2]}
	return run, run.waitReady(ctx)
}

func (o *outgoingRun) startRspamd(ctx context.Context, e *env, to string) (*running, error) {
	return e.startRspamdBehindPostfix(ctx, to, map[string]string{
		"dkim.conf":         "", // signing needs this module
		"dkim_signing.conf": fmt.Sprintf("selector = \"bench\"; path = %q; use_esld = false;\n", o.key.file),
	})
}

// awaitMore waits until the sink has count more messages than at the last call, and returns how
// long that took.
func (o *arrivals) awaitMore(ctx context.Context, count int) (time.Duration, error) {
	began := time.Now()
	for o.sent += int64(count); o.sink.messages.Load() < o.sent; time.Sleep(time.Millisecond) {
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		if time.Since(began) > startWait {
			return 0, fmt.Errorf("%d messages have not arrived after %v", o.sent-o.sink.messages.Load(), startWait)
		}
	}
	return time.Since(began), nil
}

// checkSignature sends one message through a peer, and returns an error unless it arrives with a
// signature that passes.
func (o *outgoingRun) checkSignature(ctx context.Context, address, file string) error {
	var message bytes.Buffer
	o.sink.tap.Store(&message)
	defer o.sink.tap.Store(nil)
	if _, err := runSMTPSource(ctx, address, 1, 1, 0, false, file); err != nil {
		return err
	}
	if _, err := o.awaitMore(ctx, 1); err != nil {
		return err
	}
	results, err := dkim.VerifyWithOptions(&message, &dkim.VerifyOptions{
		LookupTXT: func(string) ([]string, error) { return []string{o.key.text}, nil },
	})
	if err != nil {
		return err
	}
	if len(results) == 0 {
		return errors.New("its mail has no signature")
	}
	return results[0].Err
}
