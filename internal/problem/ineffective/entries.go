package ineffective

import (
	"strings"

	"sluice/internal/parse/banlist"
)

// StarInAddress is the reason for an address of which HasStar is true.
const StarInAddress = "a star in an address stands for itself"

// HasStar reports whether an address seems to be meant as a pattern.
func HasStar(address string) bool {
	local, _, isAddress := strings.Cut(address, "@")
	return isAddress && strings.Contains(local, "*")
}

// checkWord lists an entry of outgoing.leak.words that is not read as it was meant. The words are confidential, so
// none is quoted.
func (l *level) checkWord(key, word string) {
	if strings.HasPrefix(word, "file:") {
		l.add(key, "this list reads no file, so mail with the file's words leaves; write the words here").IsWarning = true
	} else if _, doubt, _ := banlist.ReadWord(word); doubt == banlist.Pattern {
		l.add(key, "this list has no patterns; write each word or phrase in full")
	}
}
