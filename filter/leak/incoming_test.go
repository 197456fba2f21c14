package leak

import (
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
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

var (
	plainToken = regexp.MustCompile(`[a-z0-9]+|[^ \t\r\n]`)
	quoteMarks = regexp.MustCompile(`\n[\s>\x1f]*`)
)

// findPlainly returns each place of each phrase in a text of ASCII, by comparing all with all.
func findPlainly(phrases []string, text string) (found []string) {
	text = quoteMarks.ReplaceAllStringFunc(text, func(s string) string { return strings.ReplaceAll(s, ">", " ") })
	tokens := plainToken.FindAllString(strings.ToLower(text), -1)
	for _, phrase := range phrases {
		want := plainToken.FindAllString(phrase, -1)
		for at := range len(tokens) - len(want) + 1 {
			if slices.Equal(tokens[at:at+len(want)], want) {
				found = append(found, phrase)
			}
		}
	}
	return found
}

func TestMatchesAreThoseOfAPlainSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	tokens := []string{"a", "the", "gift", "account", "accounts", "accountsx", "accountsy", "9", strings.Repeat("long", 17), ".", ">", "'"}
	blanks := []string{"", " ", " ", " ", " ", "\r\n", "\n> ", "\t", strings.Repeat(" ", 60)}
	markups := [][2]string{ // and the text of each
		{"<b>", ""}, {`<i a = "x>'" b='>' c=d"e>`, ""}, {"<!-- -> - -><p>--->", ""}, {"<!-->", ""}, {"<style>a<b>the</STYLE>", ""},
		{"<TD\r\nx>", "\x1f"}, {"</p>", "\x1f"}, {"<br/>", "\n"}, {"&nbsp;", " "}, {"&zwnj;", ""}, {"&#97;", "a"}, {"&period;", "."}, {"&gt ", "> "}, {"< ", "< "},
	}
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	matches := 0
	for range 2000 {
		var phrases, got []string
		for range 2 + random.IntN(6) {
			phrases = append(phrases, strings.Join([]string{pick(tokens), pick(tokens), pick(tokens)}[:1+random.IntN(3)], " "))
		}
		slices.Sort(phrases)
		phrases = slices.Compact(phrases)
		half, isHTML := len(phrases)/2, random.IntN(2) == 0
		entries := map[*WordList][]string{NewWordList(phrases[:half]): phrases[:half], NewWordList(phrases[half:]): phrases[half:]}
		note := func(l *WordList, entry int, _ *filter.Part) { got = append(got, entries[l][entry]) }
		in := &text{search: &NewWordScanner(nil, slices.Collect(maps.Keys(entries)), note).search}
		write, end := in.write, in.end
		if isHTML {
			m := newMarkup(in, false)
			write, end = m.write, m.end
		}
		var content, shown string
		for range random.IntN(80) {
			next := pick(tokens) + pick(blanks)
			if random.IntN(4) == 0 {
				next = strings.ToUpper(next)
			}
			content, shown = content+next, shown+next
			if isHTML && random.IntN(4) == 0 {
				m := markups[random.IntN(len(markups))]
				content, shown = content+m[0], shown+m[1]
			}
		}
		size := 1 + random.IntN(1<<random.IntN(11))
		for piece := range slices.Chunk([]byte(content), size) {
			write(piece)
		}
		end()
		slices.Sort(got)
		if want := findPlainly(phrases, shown); !slices.Equal(got, want) {
			t.Fatalf("%q in pieces of %d:\n got %q\nwant %q", content, size, got, want)
		}
		matches += len(got)
	}
	if matches < 2000 {
		t.Errorf("only %d matches", matches)
	}
}
