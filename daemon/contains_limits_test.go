package daemon

import (
	"strings"
	"testing"
)

// Nothing is reported here, so no register takes the seed to the store.
func TestSearchForLinksOutlastsSecrets(t *testing.T) {
	s := startCorrectedSite(t, "reports: {keep: 1d}\n")
	file := s.file
	changeSecret := func(letter string) {
		s.file = file + "cluster: {secret: " + strings.Repeat(letter+"0123456", 4) + "}\n"
		s.restart()
	}
	s.post(farServer, farNews, annAtSchool, prose(1, 30)+"https://evil.test/a", "invoice")
	changeSecret("a")
	s.post(farServer, farNews, bobAtSchool, prose(2, 30)+"https://evil.test/b")
	changeSecret("b")
	help := signIn(t, s.Proxy, "helpdesk", "school")
	help.wantFound("contains", "evil.test", "ann? bob?")
	help.wantFound("contains", hashFile("invoice"), "ann")
}

func TestSearchForLinksSaysWhatItLeavesOut(t *testing.T) {
	s := startCorrectedSite(t, "")
	id := s.post(farServer, "a@far.test", annAtSchool, prose(1, 30))
	help := signIn(t, s.Proxy, "helpdesk", "school")
	for _, text := range []string{"far[.]test", "evil.test,far.test"} {
		help.see("GET /mail?q="+text, `"/mail?from=far.test"`, "Show mail from far.test", "Remote pictures count", "before its content")
	}
	help.see("GET /mail?from=far.test", id)
	help.see("GET /mail?q="+hashFile("a"), "HTML, attached messages and files under 64 bytes", "!by sender")
	help.see("GET /mail?q=x.pages.dev", "This cannot be searched", "!Nothing found", "!Search links and attachments", "!Show mail from")
	if got := signIn(t, s.Proxy, "user", annAtSchool).want(403, "GET /mail?contains=far.test"); !strings.Contains(string(got), "can use this search") {
		t.Errorf("a user gets %s", got)
	}
	s.file += "fingerprint: {memory: 0}\n"
	s.restart()
	signIn(t, s.Proxy, "helpdesk", "school").see("GET /mail?q=evil[.]test", "links, attachments and most file names were not searched")
}
