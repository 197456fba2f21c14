package mailfile

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

// since is between the two times in the names of these tests' Maildirs.
var since = time.Unix(1_700_000_000, 0)

func writeTree(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	for name, content := range files {
		must(0, os.MkdirAll(filepath.Dir(name), 0o755))
		must(0, os.WriteFile(name, []byte(content), 0o644))
	}
}

// A sorted is a Sorter that notes the kind of each message under its body.
type sorted struct {
	Sorter
	kinds map[string]Kind
}

func newSorted(t *testing.T) *sorted {
	s := &sorted{kinds: map[string]Kind{}}
	s.Since = since
	s.Take = func(kind Kind, _ string, content []byte) error {
		_, body, _ := strings.Cut(string(content), "\r\n\r\n")
		if body = strings.TrimSpace(body); s.kinds[body] != "" {
			t.Errorf("%s was read twice", body)
		}
		s.kinds[body] = kind
		return nil
	}
	return s
}

func sortSources(t *testing.T, sources ...Source) *sorted {
	s := newSorted(t)
	must(0, s.Read(t.Context(), sources))
	return s
}

func (s *sorted) want(t *testing.T, want map[string]Kind) {
	t.Helper()
	all := maps.Clone(want)
	maps.Copy(all, s.kinds)
	for name := range all {
		if s.kinds[name] != want[name] {
			t.Errorf("%s is %q, want %q", name, s.kinds[name], want[name])
		}
	}
}

func letter(fields, body string) string {
	return fields + "From: ann@partner.test\nSubject: Hello\n\n" + body + "\n"
}

// layouts has paths, and what the message in each is taken for. Those with a "#" are mbox files.
var layouts = map[string]Kind{
	// Maildir++, of several users
	"x.test/ann/cur/1800000000.a:2,S": Good, "x.test/ann/new/1800000000.b": Good, "x.test/ann/tmp/1800000000.c": "",
	"x.test/ann/cur/1600000000.old:2,S": "", "x.test/ann/cur/1800000000.d:2,ST": "", "x.test/ann/cur/1800000000.e;2,D": "",
	"x.test/ann/.Junk/cur/1": Spam, "x.test/ann/.INBOX.Spam/new/1": Spam, "x.test/ann/.Junk.2025/cur/1": Spam,
	"x.test/ann/.Junk.Not spam/cur/1": Good, "x.test/ann/.Trash.Junk/cur/1": "", "x.test/ann/.Archive.Sent/cur/1": Sent,
	"x.test/ann/.Drafts/cur/1": "", "x.test/ann/.Learn as spam/cur/1": "", "x.test/ann/.Presentations/cur/1": Good,
	"x.test/ann/.Gel&APY-schte Elemente/cur/1": "", "x.test/ann/.&j,dg0TDhMPww6w-/cur/1": Spam, "x.test/ann/.R&-D/cur/1": Good,
	"x.test/ann/dovecot-uidlist": "", "x.test/ann/.dovecot.sieve": "", "spamfighters.test/li.bin/Maildir/cur/1": Good,
	// a directory for each level, in UTF-8, also decomposed; copies by mbsync
	"fs/Courrier indésirable/cur/1": Spam, "fs/E\u0301le\u0301ments envoye\u0301s/cur/1": Sent, "fs/Kosz/Faktury/cur/1": "",
	"fs/Wiadomości-śmieci/Old/cur/1": Spam, "fs/[Gmail].Spam/cur/1": Spam, "fs/Archive.Junk/cur/1": "", "fs/Отправленные/new/1": Sent,
	"fs/Nevyžiadaná pošta/cur/1": Spam, "fs/Skraldespand/cur/1": "", "fs/Enviats/cur/1": Sent, "fs/Papierkorb alt/cur/1": "", "fs/Bulk orders/cur/1": Good,
	// copies of files, and people with the names of folders
	"mail/spam.old#": "", "mail/Junk.bak#": "", "mail/Sent.old#": "", "mail/Trash.1.new#": "", "mail/Gesendet.ann#": "", "mail/bills.old#": Good, "mail/bin.zhang#": Good,
	"junk.test/ann/Maildir/cur/1": Good, "spam.co.uk/ann/Maildir/cur/1": Good, "y.test/spam/Maildir/cur/1": "", "y.test/spam/Maildir/.Sent/cur/1": "",
	"y.test/bin/Maildir/cur/1": Good, "y.test/bin/Maildir/.Junk/cur/1": Spam, "y.test/sent/Maildir/cur/1": Good,
	// Thunderbird
	"tb/ImapMail/imap.x.test/INBOX#": Good, "tb/ImapMail/imap.x.test/INBOX.sbd/Junk-1#": Spam, "tb/ImapMail/imap.x.test/INBOX.msf": "",
	"tb/ImapMail/imap.x.test/[Gmail].sbd/Sent Mail#": Sent, "tb/Mail/Local Folders/Trash.sbd/Bills#": "",
	"tb/Mail/Local Folders/Unsent Messages#": "", "tb/Mail/Local Folders/Templates#": "", "tb/Mail/Local Folders/Inbox.mozmsgs/1.wdseml": "",
	// Apple Mail, readpst, and files of single messages
	"apple/Junk.mbox/mbox#": Spam, "apple/Sent Messages.mbox/0A1B/Data/Messages/1.emlx": Sent, "pst/Junk Email/mbox#": Spam,
	"new/Junk#": Spam, "spam/1.eml": Spam, "spam/Inbox#": "", "ham/spam.eml": Good, "spam training/Inbox#": Good, "spam training/other#": "",
}

func layoutFiles() (files map[string]string, want map[string]Kind) {
	files, want = map[string]string{}, map[string]Kind{}
	for name, kind := range layouts {
		name, mbox := strings.CutSuffix(name, "#")
		if files[name], want[name] = letter("", name), kind; mbox {
			files[name] = separator + files[name]
		}
	}
	return files, want
}

// On a disk and in an archive, folders are classed alike.
func TestLayouts(t *testing.T) {
	files, want := layoutFiles()
	var pairs []string
	for name, content := range files {
		pairs = append(pairs, "./"+name, content)
	}
	writeTree(t, files)
	found := sortSources(t, Source{Path: "."})
	found.want(t, want)
	all := found.Sorting()
	for _, row := range []Folder{
		{"x.test/ann", Good, "no special name", 2}, {"x.test/ann", LeftOut, "flagged as deleted", 1}, {"x.test/ann/.迷惑メール", Spam, "a junk folder", 1},
		{"x.test/ann/.Gelöschte Elemente", LeftOut, "trash", 0}, {"x.test/ann/.Learn as spam", LeftOut, "its name is unclear", 1},
		{"tb/ImapMail/imap.x.test/INBOX", Good, "an inbox", 1}, {"apple/Sent Messages.mbox", Sent, "a folder of sent mail", 1},
	} {
		if !slices.Contains(all.Folders, row) {
			t.Errorf("no row %v", row)
		}
	}
	if all.Old != 1 || len(all.Problems)+len(all.Skipped) > 0 {
		t.Errorf("%d old, %v, %v", all.Old, all.Problems, all.Skipped)
	}
	for name, archive := range map[string]string{"a.zip": zipped(pairs...), "a.tgz": gzipped(tarred(pairs...))} {
		s := newSorted(t)
		must(0, s.ReadUpload(t.Context(), Source{Path: name}, strings.NewReader(archive)))
		s.want(t, want)
	}
}

// Only a file of Dovecot shows that such a directory is a mailbox, and in an archive that may come last.
func TestArchiveLeavesOutWhatMayBeAMailbox(t *testing.T) {
	s := newSorted(t)
	archive := tarred("y.test/spam/cur/1", letter("", "user"), "y.test/Junk/cur/1", letter("", "folder"), "y.test/ann/spam/cur/1", letter("", "inner"))
	must(0, s.ReadUpload(t.Context(), Source{Path: "a.tar"}, strings.NewReader(archive)))
	s.want(t, map[string]Kind{"folder": Spam, "inner": Spam})
}

func TestNamesHaveOneRole(t *testing.T) {
	for r, names := range folderNames {
		for name := range strings.SplitSeq(names, ",") {
			if got := plainRole.below(strings.TrimSpace(name)); got != r || foldName(name) == "" {
				t.Errorf("%q is %v, want %v", name, got, r)
			}
		}
	}
}

func TestMarks(t *testing.T) {
	const received = "Received: by mx.x.test\n"
	files, want := map[string]string{"m/dovecot-keywords": "0 $Label1\n1 Junk\n2 NonJunk\n"}, map[string]Kind{}
	for i, c := range []struct {
		file, fields string
		want         Kind
	}{
		{"Inbox", "X-Mozilla-Status: 0001\nX-Mozilla-Status2: 10000000\nX-Mozilla-Keys:   \n", Good},
		{"Inbox", "X-Account-Key: a\nX-UIDL: 1\nX-Mozilla-Status: 0009\n", ""},
		{"Inbox", "X-Mozilla-Status: 0001\nX-Mozilla-Status2: 00200000\n", ""},
		{"Inbox", "X-Mozilla-Status: 0001\nX-Mozilla-Keys: junk   \n", Spam},
		{"Inbox", "X-Mozilla-Keys: nonjunk\n", Good},
		{"Junk", "X-Mozilla-Keys: nonjunk\n", ""},
		{"Inbox", received + "X-Status: AD\n", ""},
		{"Inbox", received + "X-Keywords: $Junk\n", Spam},
		{"Inbox", "X-IMAP: 1 2\n", ""},
		{"All mail Including Spam and Trash.mbox", "X-GM-THRID: 1\nX-Gmail-Labels: Archived,Category Updates,Spam reports\n", Good},
		{"All mail Including Spam and Trash.mbox", "X-GM-THRID: 1\nX-Gmail-Labels: Unread,\n Spam\n", Spam},
		{"All mail Including Spam and Trash.mbox", "X-GM-THRID: 1\nX-Gmail-Labels: =?UTF-8?Q?Ouvert,Messages_envoy=C3=A9s?=\n", Sent},
		{"All mail Including Spam and Trash.mbox", "X-GM-THRID: 1\nX-Gmail-Labels: Sent,Trash\n", ""},
		{"All mail Including Spam and Trash.mbox", "X-GM-THRID: 1\nX-Gmail-Labels: Chat\n", ""},
		{"m/cur/1:2,Sb", "", Spam},
		{"m/cur/2:2,Sbc", "", Good},
		{"m/cur/3:2,az", "", Good},
		// What a sender has written counts for nothing.
		{"Inbox", received + "X-Gmail-Labels: Sent\n", Good},
		{"Junk", "X-Gmail-Labels: Sent\n", Spam},
		{"Junk", received + "X-Mozilla-Status: 0008\n", Spam},
		{"m/.Junk/cur/4", received + "X-Status: D\nX-Keywords: NonJunk\n", Spam},
	} {
		body := fmt.Sprintf("%d %q", i, c.fields)
		if want[body] = c.want; !strings.Contains(c.file, "/") {
			files[c.file] += "\n" + separator
		}
		files[c.file] += letter(c.fields, body)
	}
	writeTree(t, files)
	sortSources(t, Source{Path: "."}).want(t, want)
	got := sortSources(t, Source{"All mail Including Spam and Trash.mbox", Spam}).kinds
	if len(got) != 1 {
		t.Errorf("all of Takeout is named as spam: %v", got)
	}
}

func TestNamedSources(t *testing.T) {
	files := map[string]string{"m/dovecot-uidvalidity": "", "bin/dovecot-uidvalidity": "", "spamtrap/dovecot-uidvalidity": ""}
	for _, name := range []string{"m", "m/.Junk", "m/.Sent", "m/.Trash", "m/.Ads", "bin", "spamtrap"} {
		files[name+"/cur/1"] = letter("", name)
	}
	writeTree(t, files)
	for _, c := range []struct {
		sources []Source
		want    map[string]Kind
	}{
		{[]Source{{"m", Good}}, map[string]Kind{"m": Good, "m/.Ads": Good}},
		{[]Source{{"m", ""}, {"./m/.Ads/", Spam}, {"m/.Trash", Good}, {"m", ""}}, map[string]Kind{"m": Good, "m/.Junk": Spam, "m/.Sent": Sent, "m/.Ads": Spam, "m/.Trash": Good}},
		{[]Source{{"m/.Junk/cur", ""}, {"m/.Sent/cur/1", ""}, {"m/.Trash", ""}}, map[string]Kind{"m/.Junk": Spam, "m/.Sent": Sent}},
		// These are the names of people.
		{[]Source{{"bin", ""}, {"spamtrap", ""}}, map[string]Kind{"bin": Good}},
		{[]Source{{"spamtrap", Spam}}, map[string]Kind{"spamtrap": Spam}},
	} {
		sortSources(t, c.sources...).want(t, c.want)
	}
}

// What cannot be read is named, and the rest is read.
func TestProblems(t *testing.T) {
	files := map[string]string{
		"out/cur/1": letter("", "outside"), "m/cur/1": gzipped(letter("", "packed")), "m/cur/2": gzipped(plain)[:30], "m/a.pdf": "%PDF-1",
		"m/b.pst": "!BDN", "m/storage/m.1": "2 M1e C6b305e46\n\x01\x02N\n" + plain, "m/Old": separator + plain, "m/cur/3\x1b": "\x00",
	}
	for i := range 2 * listBatch {
		files[fmt.Sprint("m/new/", i)] = "CRYPTED\x03\x07\x02"
	}
	writeTree(t, files)
	must(0, errors.Join(os.Symlink("../out", "m/out"), os.Symlink(".", "m/loop"), os.Symlink("../../out/cur/1", "m/cur/4"),
		os.Chtimes("m/Old", since, since.Add(-time.Hour)), os.Chtimes("m/cur/1", since, time.Unix(1, 0))))
	s := sortSources(t, Source{Path: "m"}, Source{Path: "none"}, Source{"m", Spam})
	s.want(t, map[string]Kind{"packed": Good})
	got := fmt.Sprint(s.Sorting())
	for _, want := range []string{
		"readpst", "1 [m/b.pst]", "mdbox or sdbox; copy it", "mail_crypt_save_version=0", " 2048 [m/new/",
		"cut off 1 [m/cur/2]", "no such file or directory 1 [none]", "named twice", "a PDF 1", "name it 3 [m/cur/4 m/loop m/out]", "m/cur/3?",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
	if len(got) > 2000 || s.Sorting().Old != 1 {
		t.Errorf("%d octets, %d old files", len(got), s.Sorting().Old)
	}
}

func TestErrorEndsSorting(t *testing.T) {
	box := strings.Repeat(separator+plain, 3)
	writeTree(t, map[string]string{"a": box, "b.zip": zipped("1", box, "2", box)})
	for _, first := range []string{"a", "b.zip"} {
		n, gone := 0, errors.New("gone")
		s := Sorter{Take: func(Kind, string, []byte) error { n++; return gone }}
		if err := s.Read(t.Context(), []Source{{Path: first}, {Path: "."}}); err != gone || n != 1 {
			t.Errorf("%s: %v after %d messages", first, err, n)
		}
	}
}

// However the members of a zip archive are written, they are read as it arrives. No damage gives another message.
func TestStreamedZip(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for round := range 200 {
		var archive bytes.Buffer
		w, want := zip.NewWriter(&archive), map[string]Kind{}
		must(w.Create("Junk/"))
		for i := range 1 + random.IntN(4) {
			body := fmt.Sprint(i, strings.Repeat("PK\x07\x08PK\x03\x04 and so on", random.IntN(30)*random.IntN(30)))
			content := letter("", body)
			h, create := &zip.FileHeader{Name: fmt.Sprintf("Junk/%d.eml", i)}, w.CreateHeader
			switch want[body] = Spam; random.IntN(4) {
			case 0:
				h.Method = zip.Deflate
			case 1:
				h.Name, want[body] = "Trash/1.eml", ""
			case 2:
				create, h.CRC32 = w.CreateRaw, crc32.ChecksumIEEE([]byte(content))
				h.CompressedSize64, h.UncompressedSize64 = uint64(len(content)), uint64(len(content))
			}
			must(io.WriteString(must(create(h)), content))
		}
		must(0, w.Close())
		s, whole := newSorted(t), archive.Bytes()
		must(0, s.ReadUpload(t.Context(), Source{Path: "a.zip"}, iotest.HalfReader(bytes.NewReader(whole))))
		if s.want(t, want); len(s.Sorting().Problems) > 0 {
			t.Fatalf("round %d: %v", round, s.Sorting().Problems)
		}
		cut := newSorted(t)
		must(0, cut.ReadUpload(t.Context(), Source{Path: "a.zip"}, bytes.NewReader(whole[:4+random.IntN(bytes.Index(whole, []byte(zipDirectory))-4)])))
		for body := range cut.kinds {
			if want[body] == "" {
				t.Errorf("round %d: a part of a message was read", round)
			}
		}
		if len(cut.Sorting().Problems) == 0 {
			t.Errorf("round %d: nobody is told that the archive is cut off", round)
		}
	}
}

func FuzzSort(f *testing.F) {
	for _, file := range []string{separator + letter("X-Gmail-Labels: =?UTF-8?Q?Spam?=\n", "x"), zipped(".&AOQ-/cur/1:2,Sa", plain), tarred("Junk", separator+plain)} {
		f.Add("a.mbox", []byte(file))
	}
	f.Fuzz(func(t *testing.T, name string, file []byte) {
		taken := 0
		s := Sorter{Take: func(Kind, string, []byte) error { taken++; return nil }}
		must(0, s.ReadUpload(context.Background(), Source{Path: name}, bytes.NewReader(file)))
		for _, row := range s.Sorting().Folders {
			if row.Kind != LeftOut {
				taken -= row.Messages
			}
		}
		if taken != 0 {
			t.Errorf("the rows differ by %d from what was taken", taken)
		}
	})
}
