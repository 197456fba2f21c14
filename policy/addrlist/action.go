package addrlist

import (
	"regexp"
	"strings"
)

// neither is the action of words that ask for what no list does.
const neither = "neither"

// actions are the words by which Postfix, Sendmail, SpamAssassin and exports of gateways say what to do with a sender.
var actions = func() map[string]string {
	all := map[string]string{}
	for action, words := range map[string]string{
		"allow": "ok permit accept allow allowed safe trusted whitelist whitelisted allowlist welcomelist whitelist_from welcomelist_from allowlist_from " +
			"erlauben erlaubt erlaubte zulassen zugelassen autoriser autorisé autorisés permitir permitido permitidos consenti consentito consentiti " +
			"toestaan toegestaan zezwól dozwolony dozwolone 許可",
		"block": "reject discard deny denied drop block blocked blacklist blacklisted blocklist denylist blacklist_from blocklist_from " +
			"sperren gesperrt gesperrte blockieren blockiert blockierte bloquer bloqué bloqués bloquear bloqueado bloqueados blocca bloccato bloccati " +
			"blokkeren geblokkeerd zablokuj zablokowany zablokowane ブロック 拒否",
	} {
		for word := range strings.FieldsSeq(words) {
			all[word] = action
		}
	}
	return all
}()

// otherAction matches the remaining actions of access(5), which count only in capitals since they are common words
// too, and SpamAssassin's settings that have a condition or concern recipients.
var otherAction = regexp.MustCompile(`^(DUNNO|HOLD|DEFER|FILTER|REDIRECT|BCC|PREPEND|WARN|INFO|SKIP|RELAY|QUARANTINE|` +
	`(?i:dunno|(defer|permit|reject|check)_[a-z_]+|(un|def_)?(white|black|welcome|block|allow)list_[a-z_]+|(more|all)_spam_to))$`)

// actionOf returns "allow", "block" or neither for an action, and "" for any other word.
func actionOf(word string) string {
	if action := actions[strings.ToLower(word)]; action != "" {
		return action
	}
	if (strings.Contains(word, "_") || word == strings.ToUpper(word) || len(word) == len("dunno")) && otherAction.MatchString(word) {
		return neither
	}
	return ""
}

// findAction returns the word that says what to do with the entries of a line, its action, and the tokens without
// it and without the text of a reply. The word stands first, directly after the first entry, or alone in a cell.
func findAction(all []token) (word, action string, rest []token) {
	first := -1 // the first entry
	for i, t := range all {
		if !t.isWord() {
			if first < 0 {
				first = i
			}
			continue
		}
		next := token{cell: -1}
		if i+1 < len(all) {
			next = all[i+1]
		}
		follows := first >= 0 && (i == first+1 || all[i-1].kind == Network) && !t.bracket && (t.cell == all[i-1].cell || t.after == '\t')
		alone := next.cell != t.cell && (i == 0 || all[i-1].cell != t.cell) && !next.angled
		leads := i == 0 && !next.isWord() && (!next.angled || t.label)
		if !follows && !alone && !leads {
			continue
		}
		action = actionOf(t.text)
		if follows && len(t.text) == 3 && isNumber(t.text) && (next.cell == t.cell || t.cell == all[first].cell) {
			action = map[byte]string{'4': neither, '5': "block"}[t.text[0]]
		} else if follows && t.label && t.text == "ERROR" {
			action = "block"
		}
		switch {
		case action == "" || action == neither && leads && t.label: // "BCC:" is a field
		case follows && all[0].label && strings.EqualFold(all[0].text, "to"): // Sendmail's tag for recipients
			return all[0].text + ":", neither, all[:i]
		case follows:
			return t.text, action, all[:i]
		default:
			return t.text, action, append(all[:i:i], all[i+1:]...)
		}
	}
	return "", "", all
}
