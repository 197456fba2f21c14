//go:build integration

package filter_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/test/smtptest"
)

// A member is a file in an archive, as another program extracts it.
type member struct {
	name string
	hash [sha256.Size]byte
	size int
}

// memberSize and archiveSize bound what is read of one member, and what another program extracts
// from one archive: 16 and 64 MiB. Some have gigabytes of zeros. Larger members, and those after
// them, are not compared.
const (
	memberSize  = 16 << 20
	archiveSize = 64 << 20
)

// refusals are rules after which an archive is refused, deferred, or marked as unreadable. Its
// content may then be missed.
var refusals = []string{
	"unpack.unsupported", "unpack.method", "limit.dictionary", "archive.split", "archive.unread",
	"encrypted.archive", "encrypted.names", "archive.bomb",
}

// archivesExplained are the archives from which other programs extract more than we do although we
// do not refuse them, with the reason.
var archivesExplained = map[string]string{
	"test_read_format_mtree.mtree":                  noArchive,
	"test_read_format_mtree_nomagic.mtree":          noArchive,
	"test_read_format_mtree_nomagic2.mtree":         noArchive,
	"test_read_format_mtree_nomagic3.mtree":         noArchive,
	"test_read_format_warc.warc":                    "the record of a web crawl is text as it is, and read as text",
	"test_read_format_rar5_extra_field_version.rar": "bsdtar puts a file's version behind its name",
	"test_read_format_zip.zip":                      "a member's CRC is wrong: bsdtar fills it with zeros, we tell what it unpacks to",
}

const noArchive = "a text that describes files: bsdtar makes members of what it says, there is no content"

// TestArchivesOfLibarchive compares what Content finds in libarchive's test archives, many of them
// damaged, with the members that archive/zip, archive/tar and bsdtar extract. Content must find
// every member with its name, or publish a finding that refuses the archive.
func TestArchivesOfLibarchive(t *testing.T) {
	root := corporaRoot(t)
	bsdtar := smtptest.NeedPeer(t, "bsdtar")
	found, refused, missed := 0, map[string]int{}, map[string]bool{}
	for _, file := range filesBelow(t, root, "libarchive-test", ".uu") {
		name := strings.TrimSuffix(filepath.Base(file), ".uu")
		packed := filtertest.UUDecode(readFile(t, root, file))
		told := tellFiles(t, filtertest.Attached(name, packed))
		missing := map[string]bool{}
		for oracle, members := range map[string][]member{
			"archive/zip": zipMembers(packed),
			"archive/tar": tarMembers(packed),
			"bsdtar":      told.bsdtarMembers(t, bsdtar, packed),
		} {
			for _, m := range members {
				if told.has(m) {
					found++
				} else {
					missing[fmt.Sprintf("%s: %q of %d octets", oracle, m.name, m.size)] = true
				}
			}
		}
		if len(missing) == 0 {
			continue
		}
		if i := slices.IndexFunc(refusals, told.says); i >= 0 {
			refused[refusals[i]]++
			continue
		}
		if missed[name] = true; archivesExplained[name] == "" {
			t.Errorf("%s: not found\n\t%s\n\twe say %v", name, strings.Join(slices.Sorted(maps.Keys(missing)), "\n\t"), told.rules)
		}
	}
	for name, why := range archivesExplained {
		if !missed[name] {
			t.Errorf("%s: nothing is missed: %s", name, why)
		}
	}
	t.Logf("%d members found; archives refused with members unseen: %v; explained: %d", found, refused, len(missed))
	if found < 300 {
		t.Errorf("only %d members", found)
	}
}

// A toldFiles has what Content finds in a file.
type toldFiles struct {
	names map[[sha256.Size]byte][]string // of all leaves, by content
	rules []string
}

func (f *toldFiles) says(rule string) bool { return slices.Contains(f.rules, rule) }

// has reports whether a member was found under its name.
func (f *toldFiles) has(m member) bool {
	names := f.names[m.hash]
	if !utf8.ValidString(m.name) {
		return len(names) > 0 // they keep the octets of the name, we convert them from some charset
	}
	return slices.ContainsFunc(names, func(name string) bool { return cleanName(name) == cleanName(m.name) })
}

// cleanName returns a member's name in a form on which all programs agree.
func cleanName(name string) string {
	return strings.TrimPrefix(path.Clean("/"+strings.ReplaceAll(name, `\`, "/")), "/")
}

// tellFiles takes a message apart with Content. It stores hashes, not content.
func tellFiles(t *testing.T, message []byte) *toldFiles {
	t.Helper()
	c := &lister{}
	r := filtertest.Run(t, c, filtertest.Message{Content: message})
	f := &toldFiles{names: map[[sha256.Size]byte][]string{}, rules: filtertest.Rules(r.Content)}
	for _, p := range c.parts {
		f.names[p.SHA256] = append(f.names[p.SHA256], p.Names...)
	}
	return f
}

// A lister is a module that stores the parts.
type lister struct{ parts []*filter.Part }

func (*lister) Name() string { return "lister" }

func (l *lister) Open(*filter.Session, *filter.Envelope, *filter.Channel) filter.Scanner { return l }

func (l *lister) OpenPart(p *filter.Part)     { l.parts = append(l.parts, p); p.WantHash() }
func (*lister) PartData(*filter.Part, []byte) {}
func (*lister) ClosePart(*filter.Part)        {}
func (*lister) Write([]byte)                  {}
func (*lister) IsReady() bool                 { return true }
func (*lister) Finish(context.Context) error  { return nil }
func (*lister) Close()                        {}

// memberOf reads one member. It returns false if the member cannot be read to its end.
func memberOf(name string, r io.Reader) (member, bool) {
	h := sha256.New()
	n, err := io.Copy(h, io.LimitReader(r, memberSize))
	m := member{name: name, size: int(n)}
	h.Sum(m.hash[:0])
	return m, err == nil && n > 0 && n < memberSize
}

// zipMembers extracts an archive with archive/zip.
func zipMembers(packed []byte) (list []member) {
	z, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return nil
	}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			continue
		}
		if m, ok := memberOf(f.Name, r); ok {
			list = append(list, m)
		}
		r.Close()
	}
	return list
}

// tarMembers extracts an archive with archive/tar, compressed or not.
func tarMembers(packed []byte) []member {
	list := tarStream(bytes.NewReader(packed))
	if z, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		list = append(list, tarStream(z)...)
	}
	return append(list, tarStream(bzip2.NewReader(bytes.NewReader(packed)))...)
}

// tarStream extracts regular files up to the first error.
func tarStream(r io.Reader) (list []member) {
	for t := tar.NewReader(r); ; {
		h, err := t.Next()
		if err != nil {
			return list
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		if m, ok := memberOf(h.Name, t); ok {
			list = append(list, m)
		}
	}
}

// bsdtarTime bounds one run of bsdtar: 3 s, a hundred times what most need. A few runs would never
// end; what they have extracted by then counts.
const bsdtarTime = 3 * time.Second

// bsdtarMembers converts an archive of any format to a tar with bsdtar, up to the first damage. It
// skips archives that we call encrypted, as bsdtar would ask for a passphrase again and again.
func (f *toldFiles) bsdtarMembers(t *testing.T, bsdtar string, packed []byte) []member {
	if f.says("encrypted.archive") || f.says("encrypted.names") {
		return nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), bsdtarTime)
	defer cancel()
	cmd := exec.CommandContext(ctx, bsdtar, "-c", "-f", "-", "--format", "pax", "@-")
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
	cmd.Stdin = bytes.NewReader(packed)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	list := tarStream(io.LimitReader(out, archiveSize))
	cancel()
	_ = cmd.Wait() // its errors do not matter
	return list
}
