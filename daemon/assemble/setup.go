package assemble

import (
	"time"

	"sluice/filter"
	"sluice/mail/dns"
	"sluice/policy"
	"sluice/stream"
	"sluice/stream/upstream"
)

// NewSetup returns the settings of package stream.
func (c *Loaded) NewSetup(snapshot *policy.Snapshot, modules *filter.Chain) *stream.Setup {
	t := c.Timeouts
	var serverAliases *policy.Snapshot
	if c.AliasesAtServer {
		serverAliases = c.Policy
	}
	return stream.Setup{
		Hostname: string(c.Hostname), ID: c.Hash,
		Policy: snapshot, Chain: modules, ServerAliases: serverAliases,
		Lookahead:     unlessZero(int64(c.Lookahead), -1),
		BareNewline:   map[string]stream.BareNewline{"normalise": stream.NormaliseBareNewline}[c.BareNewline],
		ReceivedFor:   c.ReceivedFor,
		KeepSubjects:  c.Tracking.Subjects,
		AuthresForged: map[string]stream.AuthresForged{"reject": stream.RejectAuthres, "remove": stream.RemoveAuthres}[c.AuthForged],
		RefusalURL:    c.refusalURL(),
		BannerDelay:   c.BannerDelay,
		Tarpit:        c.Connection.Tarpit,
		Limits: stream.Limits{
			MaxMessage: int64(c.Limits.MaxMessage), Memory: c.MessageMemory(),
			Sessions: c.Limits.Sessions, SessionsPerAddress: c.Limits.SessionsPerAddress,
			Exempt: c.Limits.Exempt, Recipients: c.Limits.Recipients,
			Errors: c.Limits.Errors, Unknown: c.Limits.Unknown, IdleCommands: c.Limits.IdleCommands, DataRate: c.Limits.DataRate,
		},
		Timeouts: stream.Timeouts{
			SenderTLS: t.SenderTLS, SenderCommand: t.SenderCommand,
			SenderData: t.SenderData, SenderMessage: t.SenderMessage,
			Scan: t.Scan,
		},
		Servers: c.ServerSettings(),
		Shutdown: stream.Shutdown{
			Delay: c.Shutdown.Delay,
			// 0 would mean the default.
			Grace:  unlessZero(c.Shutdown.Grace, 1),
			Commit: unlessZero(c.Shutdown.Commit, 1),
		},
	}.WithDefaults()
}

// ServerSettings returns the settings of package upstream.
func (c *Loaded) ServerSettings() upstream.Settings {
	t := c.Timeouts
	return upstream.Settings{
		Hostname: string(c.Hostname), Routes: c.Policy.Routes(), MaxMessage: int64(c.Limits.MaxMessage),
		AddFinalCRLF: c.FinalCRLF == "add", RejectBareNewline: c.BareNewline != "normalise",
		Relay: c.remoteSettings(),
		Timeouts: upstream.Timeouts{
			Connect: t.Connect, ConnectAll: t.ConnectAll,
			Greeting: t.ServerGreeting, Recipient: t.ServerRecipient,
			Data: t.ServerData, Write: t.ServerWrite,
			Commit: t.ServerCommit, Late: t.ServerLate, Reset: t.ServerReset,
			PoolIdle: t.PoolIdle, PoolAge: t.PoolAge, PoolSlot: t.PoolSlot,
		},
	}
}

// DNSSettings returns the settings of package dns.
func (c *Loaded) DNSSettings() dns.Settings {
	s := dns.Settings{Timeout: c.DNS.Timeout}
	for _, server := range c.DNS.Servers {
		s.Servers = append(s.Servers, server.String())
	}
	return s
}

// unlessZero returns v, or the other value if v is 0, as 0 means the default in a stream.Setup.
func unlessZero[T int64 | time.Duration](v, instead T) T {
	if v == 0 {
		return instead
	}
	return v
}

// remoteSettings returns the settings for other people's servers.
func (c *Loaded) remoteSettings() upstream.RelaySettings {
	r := &c.Relay
	return upstream.RelaySettings{
		PrivateNetworks: r.PrivateNetworks, Patience: r.Patience, SMTPPort: uint16(r.Ports.SMTP), HTTPSPort: uint16(r.Ports.HTTPS),
	}
}
