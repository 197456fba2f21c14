package setup

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// A doveconf has Dovecot's settings by their paths, such as "namespace inbox\tprefix". Those in 2.3's block "plugin" are at
// the top, as in 2.4. A block of 2.4 with lines "NAME = yes" also has these names as its value, as a list of 2.3 has.
type doveconf map[string]string

func readDoveconf(ctx context.Context, h *Host, args ...string) (doveconf, error) {
	out, err := h.Run(ctx, nil, "doveconf", args...)
	return parseDoveconf(out), err
}

func parseDoveconf(text string) doveconf {
	c := doveconf{}
	var blocks []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(strings.ReplaceAll(line, `"`, ""))
		switch key, value, isSetting := strings.Cut(line, " ="); {
		case isSetting:
			value = strings.TrimSpace(value)
			c[strings.TrimPrefix(strings.Join(append(blocks, key), "\t"), "plugin\t")] = value
			if value == yes {
				c[strings.Join(blocks, "\t")] += " " + key
			}
		case strings.HasSuffix(line, " {"):
			blocks = append(blocks, strings.TrimSuffix(line, " {"))
		case line == "}" && len(blocks) > 0:
			blocks = blocks[:len(blocks)-1]
		}
	}
	return c
}

// has reports whether a list has a word.
func (c doveconf) has(key, word string) bool { return slices.Contains(strings.Fields(c[key]), word) }

// extend returns a list with more words.
func (c doveconf) extend(key string, words ...string) string {
	return strings.Join(appendNew(strings.Fields(c[key]), words...), " ")
}

// hasInboxAt reports whether each user's inbox surely is this Maildir in the home folder, written as in home_mailbox.
func (c doveconf) hasInboxAt(maildir string) bool {
	place := regexp.MustCompile(`^maildir:(~|%h|%\{home\})/` + regexp.QuoteMeta(maildir) + `?(:LAYOUT=fs)?$`)
	inbox, isSet := c["mail_inbox_path"] // 2.4 takes an empty one for a subfolder
	return strings.HasSuffix(maildir, "/") && place.MatchString(cmp.Or(c["mail_location"], c["mail_driver"]+":"+c["mail_path"])) &&
		(!isSet || inbox == "." || place.MatchString("maildir:"+inbox)) &&
		c["namespace inbox\tlocation"]+c["namespace inbox\tmail_path"]+c["mail_uid"]+c["mail_gid"] == ""
}

// findJunk returns the prefix of users' folders, and the whole names of those for spam. The first is the one to file into.
func (c doveconf) findJunk() (prefix string, folders []string) {
	keys, inbox := slices.Sorted(maps.Keys(c)), ""
	for _, key := range keys {
		if namespace, is := strings.CutSuffix(key, "\tinbox"); is && c[key] == yes {
			inbox, prefix = namespace+"\t", c[namespace+"\tprefix"]
		}
	}
	var others []string
	for _, key := range keys {
		block, isUse := strings.CutSuffix(key, "\tspecial_use")
		name, isMailbox := strings.CutPrefix(strings.TrimPrefix(block, inbox), "mailbox ")
		switch auto := c[block+"\tauto"]; {
		case !isUse || !isMailbox || !strings.Contains(c[key], `\Junk`):
		case auto == "" || auto == no:
			others = append(others, prefix+name)
		default: // every user has it
			folders = append(folders, prefix+name)
		}
	}
	folders = appendNew(folders, others...)
	if len(folders) == 0 {
		folders = []string{prefix + "Junk"}
	}
	return prefix, folders
}

// FindJunkFolders returns the folders for spam in the output of "doveconf -N". The first is the one to file into.
func FindJunkFolders(settings string) []string {
	_, folders := parseDoveconf(settings).findJunk()
	return folders
}
