package fingerprint

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// wordsOf returns the words of a text that arrives in pieces of the given size.
func wordsOf(text string, size int) (words []string) {
	var r reader
	r.take = func(text []byte, list []listed) {
		for _, w := range list {
			words, text = append(words, string(text[:w.size])), text[w.size+1:]
		}
	}
	for b := []byte(text); len(b) > 0; {
		n := min(size, len(b))
		r.text(bytes.Clone(b[:n]), false)
		b = b[n:]
	}
	r.end()
	return words
}

func TestWords(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"Dear Friend,\r\n  you have WON!", "dear friend you have won"},
		// Texts that differ from copy to copy become the same word.
		{"see http://x.test/a?b=c&d or www.y.test now", "see link or link now"},
		{"write to ann.bee+c@x.test today", "write to address today"},
		{"pay $1,234.56 or EUR 99, at 12:30", "pay amount or eur number 01 at number 0123"},
		{"code a1b2c3d4e5f6 for covid19", "code code for covid19"},
		// Characters that look like a letter become that letter.
		{"Раураl ｆｕｌｌ ﬁne 𝐛𝐨𝐥𝐝 café", "paypal full fine bold cafe"},
		{"НЕТ нет", "het het"},
		// Invisible characters.
		{"vi\u200bag\u00adra", "viagra"},
		{"a\u00a0b—c…d", "a b c d"},
		// Scripts that do not separate words.
		{"我们是 abc한국", "我 们 是 abc 한 국"},
		{"\xff\xfeabc\xe2", "abc"},
		{strings.Repeat("a", 300), strings.Repeat("a", 256) + " " + strings.Repeat("a", 44)},
		{"http://" + strings.Repeat("a/", 300) + " b", "link b"},
		{"", ""},
	} {
		want := strings.Fields(c.want)
		for _, size := range []int{1 << 20, 1, 2, 3, 5} {
			var got []string
			for _, w := range wordsOf(c.text, size) {
				got = append(got, strings.Fields(strings.TrimPrefix(w, "\x01"))...)
			}
			if !reflect.DeepEqual(got, want) && len(got)+len(want) > 0 {
				t.Errorf("%.40q in pieces of %d: %q, want %q", c.text, size, got, want)
				break
			}
		}
	}
}

// FuzzText: the words do not depend on how the text is cut, and none is too long.
func FuzzText(f *testing.F) {
	f.Add("see http://x.test/ we're $5.00 \u200b我 a1b2c3d4e5f6 ﬁ \xff\xe2\x82", uint8(1))
	f.Add(strings.Repeat("aé", 200)+"@b.test ⅷ", uint8(7))
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		whole := wordsOf(text, max(len(text), 1))
		if cut := wordsOf(text, int(size)+1); !reflect.DeepEqual(whole, cut) {
			t.Errorf("whole %q, cut %q", whole, cut)
		}
		for _, w := range whole {
			if len(w) == 0 || len(w) > wordSize+16 {
				t.Errorf("a word of %d octets", len(w))
			}
		}
	})
}

// Single octets never reach readPlain, so they show what it must do.
func TestPlainWords(t *testing.T) {
	smtptest.Unraced(t, "one goroutine")
	r := rand.New(rand.NewPCG(1, 2))
	bits := strings.Split(" | | | |\r\n    |a|Word|sixteenlettersss|www|WWW.|12|ﷺ|.|,|(|:|@|$|7|http://|https://|é|\u00a0|漢|"+strings.Repeat("Y7", 32)+"|"+strings.Repeat("x", 250), "|")
	for range 2000 {
		var text string
		for range 1 << r.IntN(9) {
			text += bits[r.IntN(len(bits))]
		}
		if got, want := wordsOf(text, len(text)), wordsOf(text, 1); !slices.Equal(got, want) {
			t.Fatalf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestPageShapes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	bits := strings.Split("/|?|=|&|-|%| |a|Page|7|é|tenletters|"+strings.Repeat("x", 60), "|")
	parts := regexp.MustCompile(`[a-zA-Z0-9é]+|.`)
	for range 2000 {
		var path, want string
		for range r.IntN(40) {
			path += bits[r.IntN(len(bits))]
		}
		value := false
		for _, part := range parts.FindAllString(path, -1) {
			switch {
			case notWordy.Has(part[0]):
				want, value = want+part, part == "=" || value && part != "&"
			case value:
			case len(part) > 2*codeSize || strings.Contains(part, "7"):
				want += "0"
			default:
				want += part
			}
		}
		if got := appendPageShape(nil, "https://x.test/"+path); string(got) != want {
			t.Fatalf("%q: %q, want %q", path, got, want)
		}
	}
}

func TestSmallestAreSorted(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var s smallest
		s.reset()
		all, most := make([]uint32, r.IntN(3000)), ^uint32(0)>>r.IntN(32)
		for i := range all {
			all[i] = r.Uint32N(most)
		}
		single := r.IntN(len(all) + 1)
		for _, h := range all[:single] {
			s.add(h)
		}
		s.addAll(all[single:])
		slices.Sort(all)
		all = slices.Compact(all)
		if got, want := s.finish(), all[:min(len(all), queryText)]; !slices.Equal(got, want) {
			t.Fatalf("%v, want %v", got, want)
		}
	}
}

// A picture's hash may be left out exactly when it makes no difference.
func TestNeedsPictures(t *testing.T) {
	for words := range 2 * exactFrom {
		b := newBuilder([]*Seed{{1}}, func(*Builder) {})
		b.Text([]byte(strings.Repeat("word ", words)), false)
		needed := b.NeedsPictures()
		b.Picture([32]byte{1}, leastFile)
		if counts := len(b.Finish().Files) > 0; counts != needed {
			t.Errorf("after %d words: needed %v, counts %v", words, needed, counts)
		}
	}
}
