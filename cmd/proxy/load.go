package main

import (
	"errors"
	"fmt"
	"log/slog"

	"sluice/cluster"
	"sluice/config"
	"sluice/dns"
	"sluice/filter/attachment"
	"sluice/filter/dnsbl"
	"sluice/filter/learned"
	"sluice/filter/reputation"
	"sluice/filter/sites"
	"sluice/fingerprint"
	"sluice/internal/learning"
	"sluice/internal/oidc"
	"sluice/internal/plugin"
	"sluice/internal/replies"
	"sluice/internal/signing"
	"sluice/policy"
	"sluice/reports"
	"sluice/stream"
	"sluice/stream/unpack"
)

// A loaded is a configuration with the data that its modules have read from files.
type loaded struct {
	*config.File

	providers *reputation.Providers  // of IP addresses; nil: not known
	model     *learned.Model         // nil: there is none
	known     *sites.List            // brands and hosting services; nil: only the built-in ones
	keyring   *signing.Keyring       // of relay.dkim
	issuers   map[string]oidc.Source // by tenant
	ciphers   *ciphers

	pluginSettings []plugin.Settings // until startPlugins
	plugins        *plugin.Set       // other people's modules; nil: none, or not started
	pluginWarnings config.Problems   // of their start

	directories fileDirectories

	// What the program adds for the modules. Each can be nil.
	unpacking *unpack.Memory // shared by all messages
	resolver  *dns.Resolver
	log       *slog.Logger
	listed    *dnsbl.Module // set by modules
	memory    memory        // what is known of senders
	campaigns *campaigns
	desk      *reports.Desk
	relay     stream.Relay // set by buildRelay
	learner   *learning.Learner
	written   *replies.Book
	delivered bool // messages were delivered before, and may have our own Received field
}

// load reads a configuration, which must not be used if there is an error among the problems.
func load(s config.Source) (*loaded, config.Problems) {
	l := new(loaded)
	var found config.Problems
	l.File, found = config.Load(s, &config.Modules{
		Rules:       ruleNames(),
		Attachments: refusedFiles,
		Check: func(f *config.File) {
			l.File = f
			l.check()
		},
	})
	return l, found
}

// check makes the modules check their settings and read their files.
func (l *loaded) check() {
	for i, c := range l.Listeners {
		if c.Name == adminSocket {
			l.Errorf(fmt.Sprintf("listeners[%d].name", i), "%q is the name of the admin socket", c.Name)
		}
	}
	l.checkAntivirus()
	l.checkPlugins()
	l.checkDNSLists()
	// Package config checks the secrets.
	if e, wrong := errors.AsType[*cluster.ConfigError](l.clusterSettings().Check()); wrong && e.Part != "secrets" {
		l.Report("cluster.", policy.Errors{{Path: e.Part, Problem: e.Err.Error()}})
	}
	l.checkReputation()
	l.checkFingerprint()
	l.checkStores()
	l.checkVault()
	l.checkSigning()
	l.checkEncryption()
	l.checkIssuers()
	l.checkLearned()
	l.checkLearning()
	l.checkDirectories()
	if len(l.Sites) > 0 {
		b := sites.NewBuilder()
		l.ReadEntries(b.Add, l.Sites, "sites")
		l.known = b.List()
	}
}

// refusedFiles returns the list for the setting attachments. Equal lists have the same name.
func refusedFiles(a *config.Attachments) (*policy.Opaque, error) {
	if a.Default && len(a.Ban.Extensions)+len(a.Ban.Types)+len(a.Allow.Extensions)+len(a.Allow.Types) == 0 {
		return &policy.Opaque{Name: "default", Value: attachment.DefaultList}, nil
	}
	list, err := attachment.ParseList(attachment.Settings{
		Bare: !a.Default, Ban: attachment.Choice(a.Ban), Allow: attachment.Choice(a.Allow),
	})
	if err != nil {
		return nil, err
	}
	return &policy.Opaque{Name: fmt.Sprintf("%t %q %q", a.Default, a.Ban, a.Allow), Value: list}, nil
}

func (l *loaded) checkReputation() {
	if l.Reputation.ASN == "" {
		return
	}
	var err error
	if l.providers, err = reputation.ReadProviders(l.Reputation.ASN); err != nil {
		l.Errorf("reputation.asn", "%v", err)
	}
}

// checkLearned reads the model. A bad one is only a warning: mail and other settings do not depend on it.
func (l *loaded) checkLearned() {
	if l.Learned.Model == "" {
		return
	}
	var err error
	if l.model, err = learned.ReadFile(l.Learned.Model); err != nil {
		l.Warnf("learned.model", "%v; a running process goes on with the model that it has, a new one has no learned score", err)
		return
	}
	l.DependsOn(l.Learned.Model, l.model.Sum)
}

// checkFingerprint checks the settings for fingerprints. It does not try to read the feeds.
func (l *loaded) checkFingerprint() {
	if m := l.Fingerprint.Memory; m != 0 && m < fingerprint.LeastMemory {
		l.Errorf("fingerprint.memory", "less than %s; 0 turns it off", config.Size(fingerprint.LeastMemory))
	}
	if l.Fingerprint.Publish != "" {
		if _, err := parseFeedKey([]byte(l.Fingerprint.Publish)); err != nil {
			l.Errorf("fingerprint.publish", "%v", err)
		}
	}
	if l.Fingerprint.Memory == 0 && len(l.Fingerprint.Feeds) > 0 {
		l.Errorf("fingerprint.feeds", "without memory (fingerprint.memory: 0) there is no room for them")
	}
	if len(l.Fingerprint.Feeds) > fingerprint.MostFeeds {
		l.Errorf("fingerprint.feeds", "more than %d feeds", fingerprint.MostFeeds)
	}
}
