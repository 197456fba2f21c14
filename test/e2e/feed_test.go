package e2e

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
	"sluice/config"
	"sluice/daemon/assemble"
	"sluice/test/smtptest"
)

// spamText is a text that people have reported.
const spamText = "Dear friend, I am the widow of a minister who has left eleven million dollars in a bank abroad. I am ill and have nobody " +
	"whom I could trust with it, so I have prayed and was led to you. If you help me to bring it out of the country a third of it is yours. " +
	"Please answer soon, in confidence, and let me have your full name and the number of your telephone."

func withText(text string) string {
	return scanned("Content-Type: text/plain\r\n\r\n" + text + "\r\n")
}

// makeFeed makes a feed of some spam and good mail, and returns the settings to follow it.
func makeFeed(t *testing.T, spam, ham map[string]string) (settings, said string) {
	t.Helper()
	code, out, stderr := command(t, "", "feed", "key")
	var pair assemble.KeyPair
	if err := json.Unmarshal([]byte(out), &pair); err != nil || code != cli.ExitDone {
		t.Fatalf("feed key: %d %q %s", code, out, stderr)
	}
	return makeFeedWith(t, pair, spam, ham)
}

// makeFixedPair returns keys for a test in which a changed copy must match. The key seeds the sketches, which estimate
// how alike two texts are, and one key in a hundred misses such a copy.
func makeFixedPair() assemble.KeyPair {
	key, encode := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), base64.StdEncoding.EncodeToString
	return assemble.KeyPair{Secret: encode(key.Seed()), Public: encode(key.Public().(ed25519.PublicKey))}
}

func makeFeedWith(t *testing.T, pair assemble.KeyPair, spam, ham map[string]string) (settings, said string) {
	t.Helper()
	dir := t.TempDir()
	file, key := filepath.Join(dir, "feed"), filepath.Join(dir, "key")
	writeFile(t, key, pair.Secret+"\n")
	args := []string{"feed", "build", "--key", key, "--spam", files(t, spam)}
	if len(ham) > 0 {
		args = append(args, "--ham", files(t, ham))
	}
	code, out, said := command(t, "", args...)
	if code != cli.ExitDone {
		t.Fatalf("feed build: %d %s", code, said)
	}
	writeFile(t, file, out)
	return fmt.Sprintf("fingerprint: {feeds: [{url: \"file:%s\", key: %q}]}\n", file, pair.Public), said
}

func TestFeed(t *testing.T) {
	footer := "\r\nYou get this mail as a member of the society for old bicycles. Meetings are on each first Tuesday of a month in the back room of the inn, " +
		"guests are welcome. To leave the list write to its owner, who is away in August and will answer in September at the latest, and greets you all."
	ham := map[string]string{}
	for i, news := range []string{"Who has a saddle for a Dutch one?", "Mine has lost its bell, and so has the neighbour's.", "The tour begins at nine."} {
		ham[fmt.Sprint(i)] = strings.Replace(withText(news+footer), "sender.test", fmt.Sprintf("member%d.test", i), 1)
	}
	settings, said := makeFeedWith(t, makeFixedPair(), map[string]string{
		"1": withText(spamText), "again": withText(spamText), "list": withText("Buy pills from us, they are cheap and nobody asks." + footer),
	}, ham)
	if !strings.HasPrefix(said, "2 campaigns, 0 of them disputed") {
		t.Errorf("feed build says %q", said)
	}
	src := goodConfig(t, settings)
	dir := files(t, map[string]string{
		"changed": withText(strings.NewReplacer("eleven", "twelve", "minister", "general", "friend", "Sir").Replace(spamText)),
		"member":  withText("My bicycle was stolen last night." + footer),
		"other":   withText("Shall we meet on Monday?"),
	})
	code, out, stderr := results(t, "", "--config", src.File, dir)
	want := []string{"changed reject fuzzy.campaign", "member deliver", "other deliver"}
	if got := brief(out); !slices.Equal(got, want) || code != exitRefused {
		t.Errorf("code %d, %q, want %q; %s", code, got, want, stderr)
	}
}

// A feed that is signed by another key is refused, and scan says so.
func TestFeedOfAnother(t *testing.T) {
	ours, _ := makeFeed(t, map[string]string{"1": withText(spamText)}, nil)
	theirs, _ := makeFeed(t, map[string]string{"1": withText(spamText)}, nil)
	_, key, _ := strings.Cut(theirs, "key: ")
	feed, _, _ := strings.Cut(ours, "key: ")
	code, _, stderr := results(t, "", "--config", goodConfig(t, feed+"key: "+key).File, files(t, map[string]string{"1": withText(spamText)}))
	if code != cli.ExitFailed || !strings.Contains(stderr, "it is not signed with its key") {
		t.Errorf("code %d, %s", code, stderr)
	}
}

func TestFeedMistakes(t *testing.T) {
	const key = "3SVHO24cW0Zx5HWHusvmRXJmsJCjB4C5hVjjUcVxewU="
	for _, c := range []struct{ settings, want string }{
		{`{feeds: [{url: "http://x.test/feed", key: "` + key + `"}]}`, "an https URL"},
		{`{feeds: [{url: "file:/feed", key: "` + key[1:] + `"}]}`, "is no public key"},
		{`{feeds: [{url: "file:/feed"}]}`, `"key" is missing`},
		{`{publish: canary}`, `no secret key as "sluice feed key" prints it`},
		{`{memory: 1KiB}`, "less than 1MiB"},
		{`{memory: 0, feeds: [{url: "file:/feed", key: "` + key + `"}]}`, "there is no room"},
	} {
		_, found := assemble.Load(goodConfig(t, "fingerprint: "+c.settings+"\n"))
		if errs, _ := found.Split(); len(errs) != 1 || !strings.Contains(errs.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.settings, errs, c.want)
		}
	}
}

// The running program refuses mail of a feed's campaigns, and the log names the campaign.
func TestFeedRefuses(t *testing.T) {
	smtptest.CheckLeaks(t)
	settings, _ := makeFeedWith(t, makeFixedPair(), map[string]string{"1": withText(spamText)}, nil)
	s := startStandIn(t, "hostname: mx.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nauth: {enabled: false}\n"+
		"routes: [{domains: [y.test], servers: [{address: %q}], tls: none}]\n"+settings)
	reply, rec := s.send(t, withText(spamText+" God bless you."))
	if !strings.HasPrefix(reply, "550 5.7.1 [fuzzy.campaign]") {
		t.Errorf("reply %s", reply)
	}
	line := lineOf(t, config.Privacy{Level: "pseudonym", ClientIP: "full"}, rec)
	var fields struct{ Campaign string }
	if err := json.Unmarshal([]byte(line), &fields); err != nil || len(fields.Campaign) != 16 {
		t.Errorf("campaign %q in %s", fields.Campaign, line)
	}
}

// An installation can follow the campaigns that were reported to another.
func TestPublishedFeed(t *testing.T) {
	_, out, _ := command(t, "", "feed", "key")
	var pair assemble.KeyPair
	if err := json.Unmarshal([]byte(out), &pair); err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(t.TempDir(), "key")
	writeFile(t, key, out)
	h := startHost(t, goodConfig(t, "fingerprint: {publish: \"${file:"+key+"}\"}\n"))
	if code, _, errs := command(t, withText(spamText), "report", "--admin", h.Admin, "--as", "spam", "-"); code != cli.ExitDone {
		t.Fatal(errs)
	}
	feed := filepath.Join(t.TempDir(), "feed")
	writeFile(t, feed, h.Ask("GET /feed"))
	src := goodConfig(t, fmt.Sprintf("fingerprint: {feeds: [{url: \"file:%s\", key: %q}]}\n", feed, pair.Public))
	_, results, stderr := results(t, "", "--config", src.File, files(t, map[string]string{"m": withText(spamText)}))
	if got := brief(results); !slices.Equal(got, []string{"m reject fuzzy.campaign"}) {
		t.Errorf("%q, %s", got, stderr)
	}
}

// A reload follows new feeds, and removes the campaigns of feeds that are no longer configured.
func TestFeedsAtReload(t *testing.T) {
	settings, _ := makeFeed(t, map[string]string{"1": withText(spamText)}, nil)
	src := goodConfig(t, settings)
	h := startHost(t, src)
	const known = `sluice_fingerprint_campaigns{state="refuse"} `
	if page := h.Ask("GET /metrics"); !strings.Contains(page, known+"1\n") || !strings.Contains(page, `sluice_feed_age_seconds{feed="file:/`) {
		t.Errorf("with a feed: %s", page)
	}
	text, err := os.ReadFile(src.File)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, src.File, strings.Replace(string(text), settings, "", 1))
	if code, _, errs := command(t, "", "reload", "--admin", h.Admin); code != cli.ExitDone {
		t.Fatal(errs)
	}
	if page := h.Ask("GET /metrics"); !strings.Contains(page, known+"0\n") || strings.Contains(page, "sluice_feed_age") {
		t.Errorf("without it: %s", page)
	}
}
