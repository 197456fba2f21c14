package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"sluice/daemon/assemble"
	"sluice/internal/manual"
)

// A newKey is a secret that a store needs, and the setting that names its file.
type newKey struct {
	section, key string
	file         file
}

// draftStore returns text with what --store adds to it, except for the keys. What the file says already stays.
func (c *Addition) draftStore(ctx context.Context, text string, conf *assemble.Loaded) (next string, err error) {
	p, h, wanted := &c.plan, c.plan.host, c.plan.answers.Store
	hasStore := len(conf.Stores) > 0
	addsVault := wanted == storeMail && !conf.HasVault()
	c.addsFolder = !hasStore && (wanted == storeMail || wanted == storeSettings)
	switch {
	case wanted == storeNothing && hasStore, wanted == storeSettings && conf.HasVault():
		return "", fmt.Errorf("this host stores more than --store=%s, and setup takes no store away. To store less, edit %s", wanted, ConfigFile)
	case !c.addsFolder && !addsVault:
		return text, nil
	case len(conf.Cluster.Peers) > 0 || conf.Cluster.Redis != "":
		return "", errors.New("the hosts of a cluster need the same bucket and keys, and setup changes only this one. See " + manual.Folder + "/cluster.md#stores")
	case c.addsFolder && h.hasStoredData():
		return "", errors.New(stateFolder + " has data of an earlier store, whose lists and settings would count again. Move its content away, and keep the folder")
	}
	p.checkUnit()
	if first := readAnswers(h.path(ConfigFile)); first != nil {
		line := first.formatLine()
		first.Store = wanted
		text = strings.Replace(text, strings.TrimSpace(line), strings.TrimSpace(first.formatLine()), 1)
	}
	if len(conf.Console.Secret) == 0 {
		c.keys = append(c.keys, newKey{"console", "secret", file{consoleSecret, true, makeSecret}})
		p.notef("Sign-ins and the links in earlier digests will stop working, as console.secret is new.")
	}
	if addsVault {
		c.keys = append(c.keys, newKey{"vault", "key", file{vaultKey, true, makeVaultKey}})
		text = quarantineInVault(text, conf.Quarantine)
	}
	if len(c.keys) > 0 && lacksGroup(ctx, h, keyGroup) {
		p.failf("The service could not read a new key, as it is not in the group %s. Add it as in %s/install.md#secret-files.\n"+
			"That needs a restart, so first save the console's changes with \"sluice settings export\".", keyGroup, manual.Folder)
	}
	if !c.addsFolder {
		return text, nil
	}
	if text, err = appendItem(text, listItem{"stores", "", fmt.Sprintf("{name: disk, url: %q}", "file://"+h.path(stateFolder))}); err != nil {
		return "", err
	}
	return addSetting(text, "reports", setting{"keep", "7d"})
}

func (h *Host) hasStoredData() bool {
	stored, _ := os.ReadDir(h.path(stateFolder)) // it may not exist
	return len(stored) > 0
}

// atSender includes setup's own comment, which would become untrue.
var atSender = regexp.MustCompile(`(?m)^(quarantine: +["']?)sender(["']?)(?:   # quarantined mail waits at its sender, who tries again)?`)

// quarantineInVault leaves a route for quarantined mail alone: somebody has chosen that.
func quarantineInVault(text, now string) string {
	switch now {
	case "":
		before, name, body, after := splitSection(text, "quarantine")
		return before + name + " vault" + body + after
	case "sender":
		return atSender.ReplaceAllString(text, "${1}vault${2}")
	}
	return text
}

// addKeys returns text with the names of the keys' files, and loads it. Those may not be there yet, so other keys stand in.
func (c *Addition) addKeys(text string) (next string, conf *assemble.Loaded, err error) {
	next = text
	var environ []string
	for _, k := range c.keys {
		sample, err := k.file.make()
		if err != nil {
			return "", nil, err
		}
		words := strings.Fields(string(sample)) // a comment may come first
		environ = append(environ, strings.ToUpper("SLUICE_"+k.section+"__"+k.key)+"="+words[len(words)-1])
		if next, err = addSetting(next, k.section, setting{k.key, fmt.Sprintf("%q", formatReference(c.plan.host.path(k.file.name)))}); err != nil {
			return "", nil, err
		}
	}
	conf, err = loadText(text, environ)
	return next, conf, err
}

// describeStore says what is stored from now on, what is not, and where quarantined mail goes.
func (c *Addition) describeStore(old, next *assemble.Loaded) (lines []string) {
	if c.addsFolder {
		lines = append(lines, "To store in "+stateFolder+", encrypted: lists, settings, the protection switch, releases, reports, the history and what is known of senders.",
			"A running service keeps what it has of these, as it is not restarted.")
		if next.Learned.Keep {
			lines = append(lines, "Training examples are stored too, without text (learned.keep).")
		} else {
			lines = append(lines, "A restart will still lose the training examples, as the file turns learned.keep off.")
		}
		if next.Reports.Keep > 0 {
			lines = append(lines, "The fingerprint of each new message is stored (reports.keep). Earlier mail can be reported only until the next restart.")
		}
	}
	for _, k := range c.keys {
		lines = append(lines, fmt.Sprintf("To add as %s.%s: %s, which is made unless it exists.", k.section, k.key, k.file.name))
	}
	switch {
	case next.Quarantine != old.Quarantine:
		return append(lines, "Quarantined mail will be stored in the vault, and a release delivers it at once. A tenant's own choice of quarantine stays.",
			"Mail that now waits at its sender is delivered at its next attempt if it is released by then. Otherwise it moves to the vault,",
			"and its new entry replaces the old one.")
	case next.HasVault():
		return append(lines, `The quarantine stays as it is. For the vault to take that mail, write "quarantine: vault".`)
	}
	return append(lines, "The quarantine stays as it is, and no mail is stored.")
}
