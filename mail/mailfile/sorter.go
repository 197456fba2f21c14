package mailfile

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Kind says what stored mail is taken for.
type Kind string

// The kinds.
const (
	Good    Kind = "good"
	Spam    Kind = "spam"
	Sent    Kind = "sent"
	LeftOut Kind = "left_out"
)

// A Source is a file or folder that somebody has named.
type Source struct {
	Path string
	// Kind is what he says that it has. Folders in it whose names say otherwise are left out. "": the names decide.
	Kind Kind
}

const (
	// MaxSorted is the largest message that a Sorter reads: 32 MiB. It holds one at a time.
	MaxSorted = 32 << 20
	// listBatch is how many names of a directory are held at once: 1,024.
	listBatch = 1024
)

// A Sorter reads stored mail, and finds from the names of folders and the flags of messages which is good, spam or sent.
// Its memory does not grow with the number of messages. It is for one goroutine.
type Sorter struct {
	// Since spares it the files whose names or times show that they are older. Other old mail is read like any.
	Since time.Time
	Stdin io.Reader // the file "-"
	// Take gets each message that is not left out. Content is valid during the call. Required.
	Take func(kind Kind, name string, content []byte) error
	// Pass is called for each file or message that Take does not get. It may be nil.
	Pass func() error

	ledger
	reader Reader
	ctx    context.Context
	err    error           // has ended the reading
	named  map[string]bool // the real paths of all sources
	given  Kind            // of the current source
	at     place           // of the current file
}

// A place is a directory or a file, with what its path says of its mail.
type place struct {
	path     string // as people are shown it
	folder   string // the path of the mail folder; for a file that of the one around it
	role     role
	maildir  bool        // it is cur or new, or a file in them
	bundle   bool        // it is in a folder of Apple Mail, whose directories are no folders
	keywords *[26]string // of a Maildir
	marks    marks       // in the name of a file
}

// Read reads files and folders. One that lies in another is read once, as what it is named as itself. What cannot be
// read is in the Sorting: the error is that of ctx, Take or Pass, which ends the reading.
func (s *Sorter) Read(ctx context.Context, sources []Source) error {
	s.begin(ctx)
	s.named = map[string]bool{}
	for _, one := range sources {
		s.named[findRealPath(one.Path)] = true
	}
	read := map[string]Kind{}
	for _, one := range sources {
		real := findRealPath(one.Path)
		if kind, twice := read[real]; twice && kind != one.Kind {
			s.addProblem(one.Path, errTwice)
		} else if !twice && !s.stopped() {
			read[real], s.given = one.Kind, one.Kind
			s.readSource(one.Path, real)
		}
	}
	return s.err
}

// ReadUpload is Read for one file that may come from anybody. Its path is only a name.
func (s *Sorter) ReadUpload(ctx context.Context, file Source, in io.Reader) error {
	s.begin(ctx)
	s.given, s.reader.foreign = file.Kind, true
	s.at = s.placeSource(file.Path, []string{path.Base(file.Path)}, false)
	if s.admit(s.at) {
		s.reader.fail(file.Path, s.reader.readStream(file.Path, in))
	}
	s.stopped()
	return s.err
}

func (s *Sorter) begin(ctx context.Context) {
	s.ctx = ctx
	s.reader.Limit, s.reader.sorter, s.reader.take = MaxSorted, s, s.sortMessage
}

// stopped reports whether the reading has to end.
func (s *Sorter) stopped() bool {
	s.err = cmp.Or(s.err, s.ctx.Err())
	return s.err != nil
}

func (s *Sorter) pass() {
	if s.Pass != nil && s.err == nil {
		s.err = s.Pass()
	}
}

func findRealPath(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		name = real
	}
	if whole, err := filepath.Abs(name); err == nil {
		return whole
	}
	return name
}

func (s *Sorter) readSource(name, real string) {
	if name == "-" {
		s.at = s.placeSource(name, []string{name}, false)
		s.reader.fail(name, s.reader.readStream(name, s.Stdin))
		return
	}
	info, err := os.Stat(name)
	if err != nil {
		s.addProblem(name, err)
		return
	}
	// The name of a message, and "cur", say nothing without that of the folder.
	whole, _ := filepath.Abs(name)
	levels := strings.Split(filepath.ToSlash(whole), "/")
	first := len(levels) - 1
	if !info.IsDir() && first > 0 && (isMaildirPart(levels[first-1]) || messageFile.MatchString(name)) {
		first--
	}
	if first > 0 && isMaildirPart(levels[first]) {
		first--
	}
	at := s.placeSource(name, levels[first:], info.IsDir())
	if info.IsDir() {
		s.readDirectory(at, real, plainRole)
	} else if s.at = at; s.admit(at) && !s.skipUnchanged(info) {
		s.reader.fail(name, s.reader.readFile(name))
	}
}

// placeSource returns the place of a source whose path ends in these levels.
func (s *Sorter) placeSource(name string, levels []string, directory bool) place {
	at := place{role: plainRole}
	for i, level := range levels {
		at = at.enter(level, directory || i < len(levels)-1)
	}
	at.path, at.folder = filepath.Clean(name), filepath.Clean(name)
	if !directory {
		at.folder = filepath.Dir(at.folder)
	}
	if at.maildir {
		at.folder = filepath.Dir(at.folder)
	}
	// The name of Takeout's one file mentions spam and trash, and its labels still count.
	if s.given != "" && (at.role != unclearRole || directory || !takeoutFile.MatchString(name)) {
		at.role = plainRole
	}
	return at
}

var (
	messageFile = regexp.MustCompile(`(?i)\.(eml|emlx|msg)$`)
	takeoutFile = regexp.MustCompile(`(?i) .* .*\.mbox$`)
	// ownFile matches the files in which mail servers and programs keep something else than mail.
	ownFile = regexp.MustCompile(`^(\.|dovecot|courier|cyrus\.|maildirsize$|maildirfolder$|subscriptions$)|\.(msf|sieve|svbin|wdseml|emlxpart)$`)
	// deliveryTime matches the beginning of a name in a Maildir: the seconds since 1970.
	deliveryTime = regexp.MustCompile(`^\d{9,10}\.`)
)

func isMaildirPart(name string) bool { return name == "cur" || name == "new" }

// enter returns the place of a file or directory in p.
func (p place) enter(name string, directory bool) place {
	p.path = path.Join(p.path, name)
	switch {
	case directory && isMaildirPart(name):
		p.maildir = true
	case !directory && p.maildir && (deliveryTime.MatchString(name) || maildirFlags.MatchString(name) || foldName(name) == ""):
		p.marks = readFlags(name, p.keywords)
	case !directory && messageFile.MatchString(name):
	case !directory: // also in "new", which may be any directory's name
		p.role, p.maildir = p.role.below(name), false
	case !p.bundle || strings.HasSuffix(name, ".mbox"):
		p = place{path: p.path, folder: p.path, role: p.role.below(name), bundle: strings.HasSuffix(name, ".mbox")}
	}
	return p
}

// readDirectory reads what is below a directory, which lies in a folder of the role outer. It follows no link.
func (s *Sorter) readDirectory(at place, real string, outer role) {
	own, isRead := at.role.asMailbox(outer)
	if (own != at.role || !isRead) && isMailbox(at.path) {
		at.role = own
	} else {
		isRead = true
	}
	if !isRead || at.role.isClosed() {
		s.addFolder(at.folder, at.role, 0)
		return
	}
	d, err := os.Open(at.path)
	if err != nil {
		s.addProblem(at.path, err)
		return
	}
	defer d.Close()
	if at.maildir {
		at.keywords = readKeywords(filepath.Join(at.folder, "dovecot-keywords"))
	}
	for err == nil {
		var entries []fs.DirEntry
		entries, err = d.ReadDir(listBatch)
		slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
		for _, e := range entries {
			if s.stopped() {
				return
			}
			s.readEntry(at, e, filepath.Join(real, e.Name()))
		}
	}
	if err != io.EOF {
		s.addProblem(at.path, err)
	}
}

// isMailbox reports whether a directory has all folders of one person.
func isMailbox(directory string) bool {
	_, err := os.Lstat(filepath.Join(directory, "dovecot-uidvalidity"))
	return err == nil || isFolder(directory, "Maildir")
}

// readKeywords returns nil if there is no such file.
func readKeywords(name string) *[26]string {
	if info, err := os.Lstat(name); err != nil || !info.Mode().IsRegular() || info.Size() > readBuffer {
		return nil
	}
	text, _ := os.ReadFile(name) // the folder's messages will have the same error
	return parseKeywords(string(text))
}

func (s *Sorter) readEntry(in place, e fs.DirEntry, real string) {
	name, at := e.Name(), in.enter(e.Name(), e.IsDir())
	switch {
	case s.named[real]:
	case e.IsDir():
		if !isPassedOver(in.path, name) {
			s.readDirectory(at, real, in.role)
		}
	case e.Type()&fs.ModeSymlink != 0:
		if !ownFile.MatchString(name) || isFolder(at.path, "cur") {
			s.addSkipped(at.path, aLink)
		}
	case e.Type().IsRegular() && !ownFile.MatchString(name) && s.admit(at):
		info, err := e.Info()
		s.at = at
		if err == nil && !s.skipUnchanged(info) {
			err = s.reader.readFile(at.path)
		}
		if !errors.Is(err, fs.ErrNotExist) { // else its owner has just moved it
			s.reader.skipOrFail(at.path, err)
		}
	}
}

// isPassedOver reports whether a directory is hidden and no Maildir, or has deliveries that are not complete.
func isPassedOver(parent, name string) bool {
	if !strings.HasPrefix(name, ".") {
		return name == "tmp" && isFolder(parent, "cur")
	}
	_, err := os.Lstat(filepath.Join(parent, name, "cur"))
	return errors.Is(err, fs.ErrNotExist) && !isFolder(filepath.Join(parent, name), "new")
}

// enterArchive makes a file in an archive the current one, and reports whether to read it.
func (s *Sorter) enterArchive(archive place, levels []string) bool {
	const mostLevels = 64 // each costs time, and a name in a tar file may have a megabyte
	at, last := archive, len(levels)-1
	at.folder, at.maildir = at.path, false
	if last >= mostLevels || ownFile.MatchString(levels[last]) || last > 0 && levels[last-1] == "tmp" && deliveryTime.MatchString(levels[last]) {
		return false
	}
	for i, level := range levels[:last] {
		outer, isRead := at.role, true
		if level != "." && level != ".." {
			at = at.enter(level, true)
		}
		if i+1 < last && levels[i+1] == "Maildir" {
			at.role, isRead = at.role.asMailbox(outer)
		} else if at.role != outer && (at.role == junkRole || at.role == sentRole) && mayBeMailbox(levels[:i+1]) {
			at.role, isRead = unclearRole, false
		}
		if !isRead || at.role.isClosed() {
			s.addFolder(at.folder, at.role, 0)
			return false
		}
	}
	s.at = at.enter(levels[last], false)
	return s.admit(s.at)
}

// mayBeMailbox is isMailbox for a directory in an archive, in which one cannot look ahead: servers store "DOMAIN/user".
func mayBeMailbox(levels []string) bool {
	n := len(levels)
	return n > 1 && isDomain(levels[n-2]) && !strings.Contains(levels[n-2], "@") && levels[n-1] == strings.ToLower(levels[n-1]) && levels[n-1][0] != '.'
}

// admit reports whether a file has to be opened, and otherwise notes why not.
func (s *Sorter) admit(at place) bool {
	seconds, err := strconv.ParseInt(strings.TrimSuffix(deliveryTime.FindString(path.Base(at.path)), "."), 10, 64)
	switch {
	case at.role.isClosed():
		s.addFolder(at.path, at.role, 0)
	case at.marks.out != role{}:
		s.addFolder(at.folder, at.marks.out, 1)
	case at.maildir && err == nil && time.Unix(seconds, 0).Before(s.Since):
		s.addFolder(at.folder, s.obey(at.role), 0)
		s.old++
	default:
		return true
	}
	s.pass()
	return false
}

// skipUnchanged reports whether the current file was last written before Since, and then counts it.
func (s *Sorter) skipUnchanged(info fs.FileInfo) bool {
	const earliest = 1990 // copies that have lost their times have 1970 or 1980
	if at := info.ModTime(); !info.Mode().IsRegular() || at.Year() < earliest || !at.Before(s.Since) {
		return false
	}
	s.old++
	s.pass()
	return true
}

// obey returns the role that counts where names and flags say r.
func (s *Sorter) obey(r role) role {
	switch {
	case s.given == "":
		return r
	case r == plainRole, r == inboxRole, r.kind == s.given, r == unclearRole && s.given == Spam, r == labelledRoles[Good] && s.at.role != unclearRole:
		return role{s.given, "as you said"}
	case r.kind != LeftOut:
		return role{LeftOut, map[Kind]string{Good: "good mail", Spam: "spam", Sent: "sent mail"}[r.kind] + " among what you named as another kind"}
	}
	return r
}

// sortMessage passes a message of the current file on, unless it is left out.
func (s *Sorter) sortMessage(name string, content []byte) {
	m, mbox, folder := s.at.marks, s.reader.inMbox && !s.at.maildir, s.at.folder
	m.readHeader(content, mbox)
	if mbox && !s.at.bundle && !messageFile.MatchString(s.at.path) {
		folder, name = s.at.path, name+" ("+m.describe()+")"
	}
	r := s.obey(m.apply(s.at.role))
	if r != internalRole {
		s.addFolder(folder, r, 1)
	}
	if r.kind == LeftOut {
		s.pass()
	} else if s.err == nil {
		s.err = s.Take(r.kind, strings.Map(showRune, name), content)
	}
}
