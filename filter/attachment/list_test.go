package attachment

import (
	"errors"
	"strings"
	"testing"

	"sluice/mail/unpack"
	"sluice/policy"
)

func TestParseListSaysWhatIsWrong(t *testing.T) {
	for _, c := range []struct {
		settings Settings
		want     string
	}{
		{Settings{Ban: Choice{Extensions: []string{"exe", ""}}}, "ban.extensions[1]: an extension is missing"},
		{Settings{Ban: Choice{Extensions: []string{"tar.gz"}}}, "ban.extensions[0]: an extension is what follows the last dot of a name: no dot, space, slash or colon"},
		{Settings{Ban: Choice{Extensions: []string{"ex*"}}}, "ban.extensions[0]: an extension has no wildcards"},
		{Settings{Allow: Choice{Extensions: []string{"js", ".JS"}}}, "allow.extensions[1]: it is in this list twice"},
		{Settings{Ban: Choice{Extensions: []string{"js"}}, Allow: Choice{Extensions: []string{"js"}}}, "allow.extensions[0]: both banned and allowed"},
		{Settings{Ban: Choice{Types: []string{"word"}}}, "ban.types[0]: neither a media type (with a slash) nor a real type nor a group (executable, unsupported)"},
		{Settings{Ban: Choice{Types: []string{"application/"}}}, "ban.types[0]: not a media type such as application/x-msdownload"},
		{Settings{Ban: Choice{Types: []string{"*/x"}}}, "ban.types[0]: a star can only stand at the end"},
		{Settings{Ban: Choice{Types: []string{""}}}, "ban.types[0]: a type is missing"},
		{Settings{Ban: Choice{Extensions: []string{"*"}}, Allow: Choice{Types: []string{"x/y z"}}},
			"ban.extensions[0]: an extension has no wildcards; allow.types[0]: not a media type such as application/x-msdownload"},
	} {
		list, err := ParseList(c.settings)
		all, ok := errors.AsType[policy.Errors](err)
		if !ok || all.Error() != c.want || list != nil {
			t.Errorf("%+v: %v, want %s", c.settings, err, c.want)
		}
	}
}

func TestListsAreWhatSettingsSay(t *testing.T) {
	for name, c := range map[string]struct {
		settings          Settings
		refused, accepted string // extensions, media types and real types
	}{
		"default": {Settings{}, "exe library-ms application/x-msdownload pe cab iso chm lnk ar", "pdf docx application/pdf application/octet-stream pdf zip ole2 script vhd:"},
		"more":    {Settings{Ban: Choice{Extensions: []string{".HTML"}, Types: []string{"application/x-*", "ole2"}}}, "html: exe: application/x-tar application/x-gzip ole2 pe", "application/zip doc"},
		"less":    {Settings{Allow: Choice{Extensions: []string{"iso"}, Types: []string{"iso", "application/x-ms*"}}}, "exe: pe udf application/x-executable", "iso: iso application/x-msdownload"},
		"pattern": {Settings{Ban: Choice{Types: []string{"application/x-*"}}, Allow: Choice{Types: []string{"application/x-tar"}}}, "application/x-gzip", "application/x-tar"},
		"bare":    {Settings{Bare: true, Ban: Choice{Extensions: []string{"xyz"}}}, "xyz:", "exe: pe application/x-msdownload"},
		"several": {Settings{Bare: true, Ban: Choice{Extensions: []string{"docm;xlsm", "xlsm", "*.abc, .def", "\u200bghi"}}, Allow: Choice{Extensions: []string{"xlsm;txt"}}}, "docm: xlsm: abc: def: ghi:", "txt:"},
		"script":  {Settings{Ban: Choice{Types: []string{"script"}}}, "script", ""},
		"groups":  {Settings{Allow: Choice{Types: []string{"unsupported"}}}, "pe exe:", "cab iso"},
	} {
		list, err := ParseList(c.settings)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		refuses := func(word string) bool {
			if ext, ok := strings.CutSuffix(word, ":"); ok {
				_, refused := list.Extension(ext)
				return refused
			}
			_, ext := list.Extension(word)
			_, declared := list.Declared(word)
			_, kind := list.Type(unpack.Type(word))
			if strings.Contains(word, "/") || unpack.Type(word).Family() != "" {
				ext = false
			}
			return ext || declared || kind
		}
		for word := range strings.FieldsSeq(c.refused) {
			if !refuses(word) {
				t.Errorf("%s: %s is not refused", name, word)
			}
		}
		for word := range strings.FieldsSeq(c.accepted) {
			if refuses(word) {
				t.Errorf("%s: %s is refused", name, word)
			}
		}
	}
}

// Sessions use a list at the same time. Lists for different settings share nothing.
func TestListsDoNotShare(t *testing.T) {
	if _, err := ParseList(Settings{Allow: Choice{Extensions: []string{"exe"}}}); err != nil {
		t.Fatal(err)
	}
	if _, refused := DefaultList.Extension("exe"); !refused {
		t.Error("allowing exe for one has changed the default")
	}
}

// An extension that is refused only for attached files can be allowed for them, or banned
// everywhere. So can one that is delivered but hidden by Outlook.
func TestAttachedExtensions(t *testing.T) {
	for name, c := range map[string]struct {
		settings Settings
		want     string // for an attached file, and for one in an archive
	}{
		"default": {Settings{}, "pyc refused, passed; py hidden, passed"},
		"allowed": {Settings{Allow: Choice{Extensions: []string{"py", "pyc"}}}, "pyc passed, passed; py passed, passed"},
		"banned":  {Settings{Ban: Choice{Extensions: []string{"py", "pyc"}}}, "pyc refused, refused; py refused, refused"},
		"bare":    {Settings{Bare: true}, "pyc passed, passed; py passed, passed"},
	} {
		list := must(ParseList(c.settings))
		what := func(ext string) string {
			attached, inside := "passed", "passed"
			if _, hidden := list.HiddenExtension(ext); hidden {
				attached = "hidden"
			}
			if _, refused := list.AttachedExtension(ext); refused {
				attached = "refused"
			}
			if _, refused := list.Extension(ext); refused {
				inside = "refused"
			}
			return ext + " " + attached + ", " + inside
		}
		if got := what("pyc") + "; " + what("py"); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
