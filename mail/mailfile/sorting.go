package mailfile

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// A Sorting says what a Sorter has found. Its texts have no control characters.
type Sorting struct {
	// Folders are sorted by name. A folder has a row for each way in which its messages were classed.
	Folders []Folder `json:"folders"`
	// Old counts the files that were not opened, as they are older than Since.
	Old int `json:"old_files"`
	// Skipped is what is no mail, or not wanted. Problems is what may be mail, and could not be read.
	Skipped  []Remark `json:"skipped"`
	Problems []Remark `json:"problems"`
}

// A Folder is a mail folder or an mbox, or those of its messages that are classed alike.
type Folder struct {
	Name     string `json:"name"`
	Kind     Kind   `json:"kind"`
	Why      string `json:"why"`
	Messages int    `json:"messages"` // 0 also for a folder that was not opened
}

// A Remark says the same of some files.
type Remark struct {
	What  string   `json:"what"`
	Count int      `json:"count"`
	Files []string `json:"files"` // the first ones
}

const (
	// mostFolders is the number of rows in a Sorting, which then take some 20 MiB at most. Further folders share rows.
	mostFolders = 50_000
	// mostRemarks is the number of different remarks in each list, and mostFiles that of the names in each remark.
	mostRemarks, mostFiles = 100, 5
	// longestText is how many octets of a name are kept, from its end.
	longestText = 300

	aLink NotMessage = "a symbolic link, which is followed only if you name it"
)

var errTwice = errors.New("named twice, as different kinds; it was read as the first")

// remedies has what to do about files that have mail in a form that cannot be read.
var remedies = map[NotMessage]string{
	aPST:  "run \"readpst -r FILE\" (package pst-utils) in a new folder, and give that folder",
	aDBX:  "import it into Thunderbird, and give that profile",
	aDbox: adviseCopy("backup -u USER maildir:COPY:LAYOUT=fs", "backup -p mailbox_list_layout=fs -u USER maildir:COPY"),
	anLZ4: adviseCopy("-o plugin/zlib_save= -o maildir_copy_with_hardlinks=no backup -u USER maildir:COPY",
		"-o mail_compress_write_method= -o maildir_copy_with_hardlinks=no backup -u USER maildir:COPY"),
	aMailCrypt: adviseCopy("-o plugin/mail_crypt_save_version=0 backup -u USER maildir:COPY", "-o crypt_write_algorithm= backup -u USER maildir:COPY"),
	a7z:        "unpack it, or pack it as zip or tar",
	aRAR:       "unpack it, or pack it as zip or tar",
	anXZ:       "unpack it, or pack it with gzip",
	anAge:      "decrypt it first",
	anOpenPGP:  "decrypt it first",
}

func adviseCopy(dovecot23, dovecot24 string) string {
	return "copy it to a new folder with \"doveadm " + dovecot23 + "\" (Dovecot 2.3; in 2.4: doveadm " + dovecot24 + "), and give that folder"
}

// A ledger collects a Sorting, in bounded memory.
type ledger struct {
	folders           map[Folder]int // the keys have no Messages
	old               int
	skipped, problems []Remark
}

func (l *ledger) addFolder(name string, r role, messages int) {
	if l.folders == nil {
		l.folders = map[Folder]int{}
	}
	key := Folder{Name: cutText(name), Kind: r.kind, Why: r.why}
	if _, has := l.folders[key]; !has && len(l.folders) >= mostFolders {
		key.Name = "further folders"
	}
	l.folders[key] += messages
}

// addSkipped notes a file that is no message.
func (l *ledger) addSkipped(name string, what NotMessage) {
	if remedies[what] != "" {
		l.addProblem(name, what)
	} else {
		addRemark(&l.skipped, name, string(what))
	}
}

func (l *ledger) addProblem(name string, err error) {
	if failed, is := errors.AsType[*fs.PathError](err); is {
		err = failed.Err // so that files with the same fault share a remark
	}
	switch what, _ := errors.AsType[NotMessage](err); {
	case errors.Is(err, ErrTooLarge):
		addRemark(&l.skipped, name, "a message above 32 MiB")
	case what == "empty":
		addRemark(&l.skipped, name, string(what))
	case remedies[what] != "":
		addRemark(&l.problems, name, string(what)+"; "+remedies[what])
	case errors.Is(err, fs.ErrPermission):
		addRemark(&l.problems, name, "permission denied: run this as the owner of the mail, or as root")
	default:
		addRemark(&l.problems, name, err.Error())
	}
}

func addRemark(list *[]Remark, name, what string) {
	find := func() int { return slices.IndexFunc(*list, func(r Remark) bool { return r.What == what }) }
	what = strings.Map(showRune, cutText(what))
	if find() < 0 && len(*list) >= mostRemarks {
		what = "other reasons"
	}
	if find() < 0 {
		*list = append(*list, Remark{What: what})
	}
	r := &(*list)[find()]
	r.Count++
	if len(r.Files) < mostFiles {
		r.Files = append(r.Files, strings.Map(showRune, cutText(name)))
	}
}

func cutText(text string) string {
	if len(text) <= longestText {
		return text
	}
	return "…" + strings.ToValidUTF8(text[len(text)-longestText:], "")
}

// Sorting returns what has been found so far.
func (l *ledger) Sorting() Sorting {
	s := Sorting{Folders: []Folder{}, Old: l.old, Skipped: append([]Remark{}, l.skipped...), Problems: append([]Remark{}, l.problems...)}
	for _, f := range slices.SortedFunc(maps.Keys(l.folders), func(a, b Folder) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Why, b.Why))
	}) {
		s.Folders = append(s.Folders, Folder{strings.Map(showRune, decodeName(f.Name)), f.Kind, f.Why, l.folders[f]})
	}
	return s
}
