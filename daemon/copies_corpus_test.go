package daemon

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"mime/quotedprintable"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/emersion/go-message"
)

var (
	markup  = regexp.MustCompile(`(?is)<(script|style|title)\b.*?</(script|style|title)>|<!--.*?-->|<[^>]*>`)
	varying = regexp.MustCompile(`(?i)https?://[^\s"'<>]+|<[^>]*\bhref|<[^>]*>|&#?\w+;|\d`)
)

// readText returns the type and the content of a message's first text.
func readText(file []byte) (kind, text string) {
	if e, _ := message.Read(bytes.NewReader(file)); e != nil { // the others are not measured
		e.Walk(func(_ []int, part *message.Entity, _ error) error {
			if t, _, _ := part.Header.ContentType(); text == "" && (t == "text/plain" || t == "text/html") {
				content, _ := io.ReadAll(part.Body)
				kind, text = t, strings.ToValidUTF8(string(content), " ")
			}
			return nil
		})
	}
	return kind, text
}

// varySpam returns a message with a text in which the name, the numbers and the links are new.
func varySpam(random *rand.Rand, from, kind, text string) string {
	hosts := random.Uint32()
	text = varying.ReplaceAllStringFunc(text, func(old string) string {
		switch {
		case len(old) == 1:
			return fmt.Sprint(random.IntN(10))
		case old[0] == '<', old[0] == '&':
			return old
		}
		return fmt.Sprintf("http://host%d-%d.test/%x", hosts, len(old), random.Uint64())
	})
	var out strings.Builder
	out.WriteString("From: " + from + "\r\nSubject: Offer\r\nMIME-Version: 1.0\r\nContent-Type: " + kind + "; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n")
	w := quotedprintable.NewWriter(&out)
	io.WriteString(w, "Dear "+strings.ReplaceAll(prose(random.Uint64(), 1+random.IntN(2)), "\r\n", " ")+",\n"+text)
	w.Close()
	return out.String() + "\r\n"
}

// Each spam text is sent three times by two senders, among all good mail. No sender is known, so only the texts decide.
func TestCopiesInRealMail(t *testing.T) {
	root := os.Getenv("SLUICE_SPAMASSASSIN")
	if root == "" {
		t.Skip("corpora: SLUICE_SPAMASSASSIN is not set")
	}
	s := startCorrectedSite(t, "shadow: true\n")
	sent, good := 0, map[string]string{}
	send := func(message string) (id string) {
		sent++
		if m := idInReply.FindStringSubmatch(s.sendFrom(stranger, "in", "a@lure.test", fmt.Sprintf("u%d@school.test", sent), message)); m != nil {
			return m[1]
		}
		return ""
	}
	each := func(pattern string, f func(name string, file []byte)) {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			file, _ := os.ReadFile(name)
			f(name, regexp.MustCompile(`^From .*\n`).ReplaceAll(file, nil))
		}
	}
	for _, pattern := range []string{root + "/*-ham*/*.txt", os.Getenv("SLUICE_MAIL") + "/good/*/*.eml"} {
		each(pattern, func(name string, file []byte) {
			if id := send(regexp.MustCompile(`\r?\n`).ReplaceAllString(strings.TrimRight(string(file), "\r\n")+"\n", "\r\n")); id != "" {
				good[id] = name
			}
		})
	}
	var waves [][3]string
	random := rand.New(rand.NewPCG(1, 2))
	each(root+"/spam*/*.txt", func(_ string, file []byte) {
		if kind, text := readText(file); len(strings.Fields(markup.ReplaceAllString(text, " "))) >= 40 {
			var wave [3]string
			for i := range wave {
				wave[i] = send(varySpam(random, fmt.Sprintf("a@lure%d-%d.test", len(waves), i/2), kind, text))
			}
			waves = append(waves, wave)
		}
	})
	ops := signIn(t, s.Proxy, "operator", "")
	s.awaitStory(waves[len(waves)-1][2])
	listed, ticked, withGood := 0, 0, 0
	for _, wave := range waves {
		hasGood := false
		for _, row := range ops.listCopies(wave[0], "") {
			if row.ID == wave[1] || row.ID == wave[2] {
				if listed++; row.Copy.Ticked {
					ticked++
				}
			}
			if hasGood = hasGood || good[row.ID] != ""; good[row.ID] != "" && row.Copy.Ticked {
				t.Errorf("%s is ticked", good[row.ID])
			}
		}
		if hasGood {
			withGood++
		}
	}
	t.Logf("among %d good messages, of %d copies %d are listed and %d ticked; %d of %d lists have good mail", len(good), 2*len(waves), listed, ticked, withGood, len(waves))
	if listed < 2*len(waves)*98/100 {
		t.Error("less than 98 % are listed")
	}
}
