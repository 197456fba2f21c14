package ineffective

import (
	"path"
	"strings"

	"sluice/policy/banlist"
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
	const readsNoFile = "this list reads no file, so mail with the file's words leaves; write each word as an entry here"
	switch _, doubt, _ := banlist.ReadWord(word); {
	case strings.HasPrefix(word, "file:") && !strings.HasPrefix(word, "file: "):
		l.add(key, readsNoFile).IsWarning = true
	case strings.Contains(strings.TrimSpace(word), "\n"):
		l.add(key, "all lines together count as one phrase; write each as an entry here")
	case path.IsAbs(strings.TrimPrefix(word, "file: ")) && path.Ext(word) != "":
		l.add(key, readsNoFile)
	case doubt == banlist.Pattern && !strings.HasPrefix(word, "**"): // documents are marked **SECRET**
		l.add(key, "this list has no patterns; write each word or phrase in full")
	}
}
