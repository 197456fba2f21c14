package daemon

import (
	"context"
	"errors"
	"io"
	"strings"

	"sluice/daemon/site"
	"sluice/filter/reports"
	"sluice/filter/sender"
	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/quarantine/vault/vaultaccess"
	"sluice/quarantine/vault/vaultmail"
)

// deskVault returns the vault as the quarantine and the console need it, or nil if there is none.
func (s *shelving) deskVault(here *site.Site) *vaultaccess.Access {
	if s == nil {
		return nil
	}
	courier := s.courier
	return &vaultaccess.Access{
		Shelves: s.vault, TenantOf: here.TenantOf, TenureOf: here.TenureOf,
		Release: func(ctx context.Context, e vault.Entry) (wire.Reply, error) {
			return replyToPerson(courier.Release(ctx, e))
		},
		ReleaseStray: func(ctx context.Context, e vault.Entry) (wire.Reply, error) {
			return replyToPerson(courier.ReleaseStray(ctx, e))
		},
		Restore: func(ctx context.Context, e vault.Entry, attached bool) (wire.Reply, error) {
			return replyToPerson(courier.Restore(ctx, e, attached))
		},
	}
}

// replyToPerson turns the courier's own error into a refusal, as the quarantine knows only those of the vault.
func replyToPerson(r wire.Reply, err error) (wire.Reply, error) {
	if errors.Is(err, vaultmail.ErrOtherTenant) {
		return wire.Reply{Code: 550, Enhanced: "5.1.2", Text: "The recipient's domain has been moved or removed"}, nil
	}
	return r, err
}

// findProvenName returns the name of an entry's authenticated sender, or "".
func (rp *reporting) findProvenName(e vault.Entry) string {
	if e.Card.Proof != "proven" {
		return ""
	}
	return sender.NameOf(e.Card.Author, rp.site.Config().KnownSites)
}

// readStored adds an entry's message to a report.
func (rp *reporting) readStored(ctx context.Context, report *reports.Report, v *vault.Vault, e vault.Entry) error {
	message, err := v.Open(ctx, e)
	if err != nil {
		return err
	}
	report.ID, report.Domain = e.Card.Tracking, rp.findProvenName(e) // unless the message is traced
	_, _, err = rp.readReport(ctx, report, io.MultiReader(strings.NewReader("Return-Path: <"+e.Card.Envelope.From+">\r\n"), message))
	return err
}
