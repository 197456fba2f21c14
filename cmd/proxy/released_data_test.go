package main

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"sluice/internal/testkit/smtptest"
)

// The feed and the model judge a message as they did, which also needs the same sketches and features.
func TestReleasedFeedAndModelJudge(t *testing.T) {
	packed, err := gzip.NewReader(strings.NewReader(readReleased(t, "model.gz")))
	if err != nil {
		t.Fatal(err)
	}
	model, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	var key struct{ Public string }
	readReleasedJSON(t, "feed.key", &key)
	dir := t.TempDir()
	writeFile(t, dir+"/model", string(model))
	writeFile(t, dir+"/feed", readReleased(t, "feed"))
	writeFile(t, dir+"/sluice.yaml", readReleased(t, "sluice.yaml")+
		fmt.Sprintf("learned: {model: %q}\nfingerprint: {feeds: [{url: %q, key: %q}]}\n", dir+"/model", "file:"+dir+"/feed", key.Public))
	var tokens struct{ Time time.Time }
	readReleasedJSON(t, "tokens.json", &tokens)
	smtptest.Bubble(t, func(t *testing.T) {
		time.Sleep(time.Until(tokens.Time)) // the feed has not expired then
		_, out, errs := command(t, "", "scan", "--json", "--config", dir+"/sluice.yaml", released+"spam.eml")
		var got struct {
			Findings []struct{ Rule, Detail string }
		}
		if err := json.Unmarshal([]byte(out), &got); err != nil {
			t.Fatalf("%v: %s%s", err, out, errs)
		}
		for _, want := range []string{"{fuzzy.campaign 9f00aae0a740a893}", "{learned.score 0 of 320 good"} {
			if !strings.Contains(fmt.Sprint(got.Findings), want) {
				t.Errorf("got %v, want %s", got.Findings, want)
			}
		}
	})
}

func readReleasedJSON(t *testing.T, name string, v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(readReleased(t, name)), v); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
}
