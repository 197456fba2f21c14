package mime

import (
	"bytes"
	"io"
	"math/rand/v2"
	"mime/quotedprintable"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sluice/test/smtptest"
)

func TestQP(t *testing.T) {
	long := strings.Repeat(" ", qpBlanks+1)
	for _, c := range []struct{ in, want, defects string }{
		{"", "", ""},
		{"abc\r\ndef\n", "abc\r\ndef\n", ""},
		{"=41=4a=4A=c3=BC", "AJJ\xc3\xbc", ""},
		{"soft=\r\nbreak=\nagain= \t\r\nand=", "softbreakagainand", "cut escape"},
		{"blanks  \t\r\ngo \nhere\t", "blanks\r\ngo\nhere", ""},
		{"blank =20\r\nstays", "blank  \r\nstays", ""},
		{"a\r\n \t\r\n=\r\n \n=20 \nb", "a\r\n \t\r\n \n \nb", ""},
		// Invalid escapes stay as they are.
		{"=", "", "cut escape"},
		{"=4", "=4", "cut escape"},
		{"=4g=g4=é==41", "=4g=g4=é=A", "bad escape"},
		{"a= b", "a= b", "bad escape"},
		{"= =41", "= A", "bad escape"},
		{"=\rx", "=\rx", "bad escape"},
		{"= ", "", ""},
		// A CR without LF is content.
		{"a \rb\r\r\n", "a \rb\r\r\n", ""},
		// A long run of blanks at the end of a line is content.
		{"a" + long + "\r\nb", "a" + long + "\r\nb", ""},
		{"a" + long[1:] + "\r\nb", "a\r\nb", ""},
		{"a=" + long + "\r\nb", "a=" + long + "\r\nb", "bad escape"},
		{"a" + long + "\rb", "a" + long + "\rb", ""},
		{"a" + long + "=41", "a" + long + "A", ""},
	} {
		got, defects := sameInAnyCut(t, newQP(), []byte(c.in))
		if string(got) != c.want || details(defects) != c.defects {
			t.Errorf("%q: %q (%s), want %q (%s)", c.in, got, details(defects), c.want, c.defects)
		}
	}
}

func TestQPLong(t *testing.T) {
	for _, s := range []string{
		strings.Repeat("=41", 10_000), strings.Repeat("= ", 10_000), strings.Repeat("=4", 10_000),
		strings.Repeat("text without end ", 1000), strings.Repeat(" ", 10_000), strings.Repeat(" \r", 5000),
		strings.Repeat("a usual line of text=\r\n", 1000),
	} {
		sameInAnyCut(t, newQP(), []byte(s))
	}
}

func FuzzQP(f *testing.F) {
	for _, s := range []string{"abc =\r\n=41 \t\r\n=4\n= \n", "=\r", " \r\r\n", strings.Repeat(" ", 2000) + "\r\n"} {
		f.Add([]byte(s), uint16(3))
	}
	f.Add([]byte("a=\r\n \t\r\nb"), uint16(4))
	onlyBlanks, escapeBlanks := regexp.MustCompile(`(?m)^[ \t]+\r?\n`), strings.NewReplacer(" ", "=20", "\t", "=09")
	f.Fuzz(func(t *testing.T, in []byte, cut uint16) {
		smtptest.LimitCPU(t)
		got := decodeAll(newQP(), in)
		n := min(int(cut), len(in))
		if b := decodeAll(newQP(), in[:n], in[n:]); !bytes.Equal(b, got) {
			t.Fatalf("%q cut at %d: %q, whole %q", in, n, b, got)
		}
		// The standard library also drops CRs at the end of a line, long runs of blanks, and lines
		// of nothing else. It gets the last as escapes.
		if bytes.Count(in, []byte("\r")) != bytes.Count(in, []byte("\r\n")) || len(in) > qpBlanks {
			return
		}
		kept := onlyBlanks.ReplaceAllStringFunc(string(in), escapeBlanks.Replace)
		std, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(kept)))
		if err == nil && !bytes.Equal(got, std) {
			t.Fatalf("%q: %q, standard library %q", in, got, std)
		}
	})
}

func BenchmarkQP(b *testing.B) {
	text := []byte(strings.Repeat("A usual line of text, with =C3=BC here and there and a soft break at =\r\n", 1000))
	d := newQP()
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		d.reset()
		d.write(text, func([]byte) {})
	}
}

// Single octets never reach decodeUsual, so they show what it must do.
func TestQPUsualLines(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	bits := []string{"=\r\n", "=\r\n", "\r\n", "\r\n", "=3D", "=c3=A4", "\n", "=\n", " ", "\t", "\r", "=", "=4", "= \r\n"}
	for range 100 {
		var in []byte
		for kinds := 6 + r.IntN(len(bits)-5); len(in) < outSize+2000; {
			in = append(append(in, strings.Repeat("x", r.IntN(1<<r.IntN(8)))...), bits[r.IntN(kinds)]...)
		}
		whole, single := newQP(), newQP()
		got, want := decodeAll(whole, in), decodeAll(single, slices.Collect(slices.Chunk(in, 1))...)
		if !bytes.Equal(got, want) || !slices.Equal(whole.defects(), single.defects()) {
			t.Fatalf("%q: %q %v, want %q %v", in, got, whole.defects(), want, single.defects())
		}
	}
}

// Any two octets after a "=", at each place of a vector.
func TestQPEachEscape(t *testing.T) {
	whole, single, after := newQP(), newQP(), strings.Repeat("y", 70)+"\r\n"
	for i := range 1 << 16 {
		line := append([]byte(strings.Repeat("x", i%37)), '=', byte(i>>8), byte(i), '\r', '\n')
		whole.reset()
		single.reset()
		got := decodeAll(whole, slices.Concat(line, []byte(after+after+after)))
		want := append(decodeAll(single, line[:len(line)-1], line[len(line)-1:]), after+after+after...)
		if !bytes.Equal(got, want) || whole.bad != single.bad {
			t.Fatalf("%q: %q, want %q", line, got, want)
		}
	}
}
