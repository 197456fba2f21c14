package assemble

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"sluice/config"
	"sluice/config/ineffective"
	"sluice/console/oidc"
	"sluice/filter/attachment"
	"sluice/filter/learned"
	"sluice/filter/learning"
	"sluice/filter/linklist"
	"sluice/filter/llm"
	"sluice/filter/plugin"
	"sluice/filter/reports/origin"
	"sluice/filter/reputation"
	"sluice/filter/sites"
	"sluice/fingerprint"
	"sluice/internal/textfile"
	"sluice/mail/dkim/signing"
	"sluice/policy"
	"sluice/stream/encryption"
	"sluice/stream/tls/acme"
)

// A Loaded is a configuration with the data from the files that it names.
type Loaded struct {
	*config.File

	KnownSites *sites.List // brands and hosting services; nil: only the built-in ones
	KnownRules Rules       // Build adds those of other people's modules
	// BuildWarnings are about what only running modules can tell. Build sets them, even if it fails.
	BuildWarnings config.Problems

	Order   *acme.Settings         // of the section acme; nil: there is none
	Keyring *signing.Keyring       // of relay.dkim
	Issuers map[string]oidc.Source // by tenant
	// RequiresFactor has the tenants with second_factor: required; "" is the top level.
	RequiresFactor map[string]bool
	Ciphers        *Ciphers
	Directories    Directories

	LinkListSettings []linklist.Settings // of link_lists, with their presets
	LLMSettings      *llm.Settings       // nil: no model is asked

	ruleModules map[string]ineffective.Module // see describeRules

	ContainerMemory int64 // the limit of this process's container or unit, in octets; 0: none

	providers      *reputation.Providers // of IP addresses; nil: not known
	model          *learned.Model        // nil: there is none
	opener         encryption.Module     // has the keys of relay.decrypt
	pluginSettings []plugin.Settings     // until startPlugins
}

// Load reads a configuration, which must not be used if there is an error among the problems. It starts nothing.
func Load(s config.Source) (l *Loaded, found config.Problems) {
	l = &Loaded{KnownRules: ListRules(), ContainerMemory: readContainerMemory()}
	l.File, found = config.Load(s, &config.Modules{
		Rules:       l.KnownRules.listNames(),
		Attachments: RefusedFiles,
		Check: func(f *config.File) {
			l.File = f
			l.check()
		},
	})
	return l, found
}

// check checks the settings and reads their files: those of the modules, and then all others.
func (l *Loaded) check() {
	for _, m := range table {
		if m.check != nil {
			m.check(l)
		}
	}
	if len(l.Sites) > 0 { // for several modules
		b := sites.NewBuilder()
		l.ReadEntries(b.Add, l.Sites, "sites")
		l.KnownSites = b.List()
	}
	l.checkACME()
	l.checkBanned()
	l.checkSocketNames()
	l.checkCluster()
	l.checkStores()
	l.checkVault()
	l.checkSigning()
	l.checkShadow()
	l.checkEncryption()
	l.checkIssuers()
	l.checkSecondFactors()
	l.checkOutageAddresses()
	l.checkDirectories()
	l.ruleModules = l.describeRules()
}

// RefusedFiles returns the list for the setting attachments. Equal lists have the same name.
func RefusedFiles(a *config.Attachments) (*policy.Opaque, error) {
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

func (l *Loaded) checkReputation() {
	if l.Reputation.ASN == "" {
		return
	}
	var err error
	if l.providers, err = reputation.ReadProviders(l.Reputation.ASN); err != nil {
		l.Errorf("reputation.asn", "%v", err)
	}
}

// checkLearned reads the model. A bad one is only a warning: mail and other settings do not depend on it.
func (l *Loaded) checkLearned() {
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
func (l *Loaded) checkFingerprint() {
	if m := l.Fingerprint.Memory; m != 0 && m < fingerprint.LeastMemory {
		l.Errorf("fingerprint.memory", "less than %s; 0 turns it off", config.Size(fingerprint.LeastMemory))
	}
	if l.Fingerprint.Publish != "" {
		if _, err := ParseFeedKey([]byte(l.Fingerprint.Publish)); err != nil {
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

// LearnsOnline reports whether the pods learn while they run.
func (l *Loaded) LearnsOnline() bool { return l.Learned.Online && l.Learned.Model == "" }

func (l *Loaded) checkLearning() {
	if l.Learned.Memory < learning.LeastMemory {
		l.Errorf("learned.memory", "less than %s; learned.online: false turns learning off", config.Size(learning.LeastMemory))
	}
	if l.Reports.Keep > origin.LongestKeep {
		l.Errorf("reports.keep", "more than 90d")
	} else if l.Reports.Keep > 0 && len(l.Stores) == 0 {
		l.Errorf("reports.keep", "there are no stores to keep fingerprints in; name one under stores")
	}
	if l.Learned.Keep && len(l.Stores) == 0 {
		l.Errorf("learned.keep", "there are no stores to keep examples in; name one under stores")
	}
}

// ParseFeedKey returns the secret key in text, which may be all output of "sluice feed key".
func ParseFeedKey(text []byte) (ed25519.PrivateKey, error) {
	pair := KeyPair{Secret: string(bytes.TrimSpace(text))}
	if strings.HasPrefix(pair.Secret, "{") {
		pair = KeyPair{}
		_ = json.Unmarshal(text, &pair) // an error leaves no secret
	}
	seed, err := base64.StdEncoding.DecodeString(pair.Secret)
	if err != nil || len(seed) != ed25519.SeedSize {
		return nil, errors.New(`no secret key as "sluice feed key" prints it`)
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

// A KeyPair is what "sluice feed key" prints.
type KeyPair struct {
	Secret string `json:"secret"`
	Public string `json:"public"`
}

// checkDecrypt reads the keys of relay.decrypt.
func (l *Loaded) checkDecrypt() {
	for i, c := range l.Relay.Decrypt {
		path := fmt.Sprintf("relay.decrypt[%d].key", i)
		file, ok := l.ReadKeyFile(path, c.Key)
		if !ok {
			continue
		}
		keys, err := encryption.ParsePrivateKeys(file)
		if err != nil {
			l.Errorf(path, "%s: %v", c.Key, err)
		}
		l.opener.Add(c.Tenant, keys)
	}
}

// ReadKeyFile returns the content of the file that the setting at path names, or reports why it cannot.
func (l *Loaded) ReadKeyFile(path, name string) (file []byte, ok bool) {
	file, err := textfile.ReadKey(name)
	if err != nil && !l.Faulty(path) {
		l.Errorf(path, "%v", err)
	}
	return file, err == nil
}
