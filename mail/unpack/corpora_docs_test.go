package unpack

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// corpus returns the archives of a kind that libarchive tests with, decoded.
func corpus(t *testing.T, pattern string) map[string][]byte {
	t.Helper()
	dir := os.Getenv("SLUICE_CORPORA")
	if dir == "" {
		t.Skip("corpora: SLUICE_CORPORA is not set")
	}
	files, err := filepath.Glob(filepath.Join(dir, "libarchive-test", pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("no files %s: %v", pattern, err)
	}
	all := make(map[string][]byte)
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimSuffix(filepath.Base(f), ".uu")] = uudecode(b)
	}
	return all
}

func TestSevenZipCorpus(t *testing.T) { compareWithList(t, TypeSevenZip, "*.7z.uu") }

func TestRARCorpus(t *testing.T) { compareWithList(t, TypeRAR, "*rar*.uu") }

// A listedArchive is an archive as another program reads it: see testdata/corpus-files.txt.
type listedArchive struct {
	state string
	files []listedFile
}

type listedFile struct{ size, sum, name string }

func readArchiveList(t *testing.T) map[string]*listedArchive {
	text, err := os.ReadFile("testdata/corpus-files.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]*listedArchive{}
	var last *listedArchive
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		switch line[0] {
		case '#':
		case '\t':
			words := strings.SplitN(line[1:], " ", 3)
			last.files = append(last.files, listedFile{words[0], words[1], words[2]})
		default:
			name, state, _ := strings.Cut(line, " ")
			last = &listedArchive{state: state}
			all[name] = last
		}
	}
	return all
}

// notRead has the archives of which we read less than the other program, with the rule that says so.
var notRead = map[string]string{
	// Filters for the programs of processors other than x86.
	"7zip_deflate_arm64.7z":   RuleMethod,
	"7zip_deflate_powerpc.7z": RuleMethod,
	"7zip_lzma2_arm.7z":       RuleMethod,
	"7zip_lzma2_arm64.7z":     RuleMethod,
	"7zip_lzma2_powerpc.7z":   RuleMethod,
	"7zip_lzma2_riscv.7z":     RuleMethod,
	"7zip_lzma2_sparc.7z":     RuleMethod,
	"7zip_zstd_arm.7z":        RuleMethod,
	"7zip_zstd_sparc.7z":      RuleMethod,
	// PPMd.
	"7zip_ppmd.7z":                 RuleMethod,
	"7zip_ppmd_small_block.7z":     RuleMethod,
	"rar_compress_best.rar":        RuleUnsupported,
	"rar_multivolume.part0004.rar": RuleUnsupported,
	"rar_ppmd_lzss_conversion.rar": RuleUnsupported,
}

// compareWithList requires every file that the other program finds, with its content, and the rule
// for whatever that program cannot read either. A good archive must give no other file and no rule.
func compareWithList(t *testing.T, typ Type, pattern string) {
	archives, list := corpus(t, pattern), readArchiveList(t)
	for name := range list {
		if is, _ := filepath.Match(pattern, name+".uu"); is && archives[name] == nil {
			t.Errorf("%s is not in the corpus", name)
		}
	}
	for name, data := range archives {
		t.Run(name, func(t *testing.T) {
			want := list[name]
			if want == nil {
				t.Fatal("is not in the list")
			}
			s := tellAll(t, func(b *Budget, s Sink) Reader { return Open(typ, name, b, s) }, data, 0)
			noPanic(t, s)
			excuse := notRead[strings.TrimPrefix(name, "test_read_format_")]
			rules := map[string]string{"volume": RuleSplit, "hidden": RuleHiddenNames, "broken": RuleBroken}
			wantRules := []string{rules[want.state], excuse}
			var missed []listedFile
			for _, f := range want.files {
				if f.sum == "encrypted" {
					wantRules = append(wantRules, RuleEncrypted)
				}
				if f.sum != "unread" && !slices.ContainsFunc(s.members, f.is) {
					missed = append(missed, f)
				}
			}
			if (missed != nil) != (excuse != "") {
				t.Errorf("missed %v with rules %v; notRead has %q", missed, s.rules(), excuse)
			}
			for _, rule := range wantRules {
				if rule != "" && !s.has(rule) {
					t.Errorf("got rules %v, want %s", s.rules(), rule)
				}
			}
			if want.state != "" || excuse != "" {
				return
			}
			for _, n := range s.notes {
				if !slices.Contains(wantRules, n.Rule) {
					t.Errorf("a good archive gets %v", n)
				}
			}
			for _, m := range s.members {
				if len(m.data) > 0 && !slices.ContainsFunc(want.files, func(f listedFile) bool { return f.is(m) }) {
					t.Errorf("%q with %d octets is not in the list", m.Names, len(m.data))
				}
			}
		})
	}
}

// is reports whether m is this file.
func (f listedFile) is(m *toldMember) bool {
	if !slices.Contains(m.Names, f.name) {
		return false
	}
	if f.sum == "encrypted" {
		return m.Encrypted && len(m.data) == 0
	}
	return fmt.Sprintf("%d %08x", len(m.data), crc32.ChecksumIEEE(m.data)) == f.size+" "+f.sum
}
