package vaultmail

import (
	"context"
	"net"
	"slices"
	"time"

	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/stream"
)

// Hold returns the Destination of mail that is quarantined in the vault.
func Hold(v *vault.Vault, p *stream.Parcel) stream.Destination {
	return Shelve(v, vault.Held, p, wire.ReplyAccepted)
}

// Shelve returns a Destination that puts a message onto a shelf, with an entry for each recipient. It accepts every
// recipient. Commit returns the reply stored once most stores have the message (I1), and else a 451. It is never
// Uncertain.
func Shelve(v *vault.Vault, shelf vault.Shelf, p *stream.Parcel, stored wire.Reply) stream.Destination {
	return &shelver{vault: v, shelf: shelf, parcel: p, stored: stored}
}

type shelver struct {
	vault  *vault.Vault
	shelf  vault.Shelf
	parcel *stream.Parcel
	stored wire.Reply

	to      []wire.Rcpt
	content content
}

func (s *shelver) Open(ctx context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	s.to = nil
	return s.Add(ctx, to)
}

func (s *shelver) Add(_ context.Context, to []wire.Rcpt) ([]wire.Reply, error) {
	s.to = append(s.to, to...)
	return slices.Repeat([]wire.Reply{wire.ReplyAccepted}, len(to)), nil
}

// Chunks returns false: the server that gets the message later may not take bare CR and LF.
func (s *shelver) Chunks() bool { return false }

func (s *shelver) Begin(_ context.Context, counted bool) error {
	s.content.begin(counted)
	return nil
}

func (s *shelver) Write(_ context.Context, octets net.Buffers) error {
	if err := s.content.write(s.vault, s.shelf, octets); err != nil {
		return notStored(err)
	}
	return nil
}

func (s *shelver) Commit(ctx context.Context, octets net.Buffers, deadline time.Time) ([]wire.Reply, error) {
	if err := s.Write(ctx, octets); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if _, err := s.content.writer.Commit(ctx, cardsOf(s.parcel, s.to, s.content.counted)...); err != nil {
		return nil, notStored(err)
	}
	return slices.Repeat([]wire.Reply{s.stored}, len(s.to)), nil
}

// notStored returns the error for a message that the vault has not taken.
func notStored(err error) error { return &wire.ReplyError{Reply: wire.ReplyNotStored, Err: err} }

func (s *shelver) Late(context.Context, int) ([]wire.Reply, error) { return nil, nil }
func (s *shelver) Close()                                          { s.content.drop() }
func (s *shelver) Address() string                                 { return "vault" }
