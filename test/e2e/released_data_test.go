package e2e

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"sluice/test/released"
)

// The feed and the model judge a message as they did, which also needs the same sketches and features.
func TestReleasedFeedAndModelJudge(t *testing.T) { released.Each(t, judgeByFeedAndModel) }

func judgeByFeedAndModel(t *testing.T, r released.Release) {
	packed, err := gzip.NewReader(strings.NewReader(r.Read(t, "model.gz")))
	if err != nil {
		t.Fatal(err)
	}
	model, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	var key struct{ Public string }
	r.ReadJSON(t, "feed.key", &key)
	dir := t.TempDir()
	writeFile(t, dir+"/model", string(model))
	writeFile(t, dir+"/feed", r.Read(t, "feed"))
	writeFile(t, dir+"/sluice.yaml", released.First.Read(t, "sluice.yaml")+
		fmt.Sprintf("learned: {model: %q}\nfingerprint: {feeds: [{url: %q, key: %q}]}\n", dir+"/model", "file:"+dir+"/feed", key.Public))
	r.Bubble(t, func(t *testing.T, _ released.Tokens) { // the feed has not expired then
		_, out, errs := command(t, "", "scan", "--json", "--config", dir+"/sluice.yaml", r.Path(t, "spam.eml"))
		var got struct {
			Findings []struct{ Rule, Detail string }
		}
		if err := json.Unmarshal([]byte(out), &got); err != nil {
			t.Fatalf("%v: %s%s", err, out, errs)
		}
		for _, want := range map[released.Release][]string{
			released.First:      {"{fuzzy.campaign 9f00aae0a740a893}", "{learned.score 0 of 320 good"},
			released.Second:     {"{fuzzy.campaign 6a6d67bcda478e41}", "{learned.score 0 of 320 good"},
			released.Third:      {"{fuzzy.campaign a8165697ea9c8a1d}", "{learned.score 0 of 320 good"},
			released.Fourth:     {"{fuzzy.campaign d914ef6ba2d18bf9}", "{learned.score 0 of 320 good"},
			released.Fifth:      {"{fuzzy.campaign e0965b658daa02c0}", "{learned.score 0 of 320 good"},
			released.Sixth:      {"{fuzzy.campaign 2bd91eec4e1c7c5b}", "{learned.score 0 of 320 good"},
			released.Seventh:    {"{fuzzy.campaign 2ba66bbbaac48709}", "{learned.score 0 of 320 good"},
			released.Eighth:     {"{fuzzy.campaign 8e1032429b6304e5}", "{learned.score 0 of 320 good"},
			released.Ninth:      {"{fuzzy.campaign 3e4f0a30352bf7f4}", "{learned.score 0 of 320 good"},
			released.Tenth:      {"{fuzzy.campaign 1998e51a25477758}", "{learned.score 0 of 320 good"},
			released.Eleventh:   {"{fuzzy.campaign 9232c8c73029b1dc}", "{learned.score 0 of 320 good"},
			released.Twelfth:    {"{fuzzy.campaign 432da8e1c3f6dfab}", "{learned.score 0 of 320 good"},
			released.Thirteenth: {"{fuzzy.campaign 127d974adf847867}", "{learned.score 0 of 320 good"},
		}[r] {
			if !strings.Contains(fmt.Sprint(got.Findings), want) {
				t.Errorf("got %v, want %s", got.Findings, want)
			}
		}
	})
}
