package leak

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"sluice/filter"
)

// A phrase means the same in both directions, in text without accents or letters that look alike.
func TestIncomingWordsAreOutgoingWords(t *testing.T) {
	random, list := rand.New(rand.NewPCG(4, 4)), NewWordList(secrets)
	pieces := strings.Split("Project|project|HERON|heron|He|ron|c|+|++|机|密|Straße|9|x| | |\r\n|.|\u00ad|<b>|<br>|<p>|&nbsp;", "|")
	matches := 0
	for range 20_000 {
		var content string
		for range 8 {
			content += pieces[random.IntN(len(pieces))]
		}
		form, found := []string{"text", "html"}[random.IntN(2)], false
		in := &text{search: &NewWordScanner(nil, []*WordList{list}, func(*WordList, int, *filter.Part) { found = true }).search}
		write, end := in.write, in.end
		if form == "html" {
			m := newMarkup(in, false)
			write, end = m.write, m.end
		}
		at := random.IntN(len(content))
		for !utf8.RuneStart(content[at]) {
			at--
		}
		write([]byte(content[:at]))
		write([]byte(content[at:]))
		if end(); found != (len(read(form, content, 1<<20)) > 0) {
			t.Fatalf("%s %q, cut at %d: found in incoming mail: %t", form, content, at, found)
		} else if found {
			matches++
		}
	}
	if matches < 100 {
		t.Errorf("only %d texts had a phrase", matches)
	}
}

func TestKoreanWordsEndAtBlanks(t *testing.T) {
	list := NewWordList([]string{"도박", "불법 대출"})
	for content, want := range map[string]bool{
		"온라인 도박을 소개": true, "온라인도박": true, "불법\r\n대출": true, "불법대출이": true, "교수도 박사 도박": true,
		"교수도 박사": false, "교수도\r\n> 박사": false, "교수도\u00a0박사": false, "불법 대 출": false,
	} {
		found := false
		in := &text{search: &NewWordScanner(nil, []*WordList{list}, func(*WordList, int, *filter.Part) { found = true }).search}
		in.write([]byte(content))
		if in.end(); found != want {
			t.Errorf("%q: found: %t", content, found)
		}
	}
}
