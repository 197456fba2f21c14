package banlist

import (
	"regexp"
	"strings"

	"sluice/internal/textfile"
)

// Doubts about an entry that is taken as it is written, but was probably meant otherwise. They are keys of package language.
const (
	Pattern = "This is no pattern here: stars, slashes and brackets stand for themselves."
	Several = "The whole line counts as one entry: give each a line, without columns or remarks."
	Heading = "This seems to be a heading."
)

var (
	// bullet matches what stands before an item of a list in a document.
	bullet = regexp.MustCompile(`^[-*+•–·]\s+`)
	// quoted matches a text in quotation marks. Spreadsheets double the marks within it.
	quoted = regexp.MustCompile(`^(?:"((?:[^"]|"")*)"|'([^']*)'|[“„«‘「]([^“”„«»「」]*)[”“»’」])$`)
	// pattern matches wildcards, and what only regular expressions have.
	pattern = regexp.MustCompile(`\*|\\[[:alpha:][:punct:]]|(^|\s)/.+/[a-zA-Z]*($|\s)|^\^|\pL\$$|^%.+%$|\pL\?\pL|\.[+?]\pL|\(\?|\(.+\|.+\)|\pL\[\w+]|\[\w+]\pL|\[\w-\w|\{\d+,?\d*}`)
	// column matches what separates entries, or an entry from its number, its remark or another program's action.
	column = regexp.MustCompile(`[,;|\t，、；]|\s(#|//)\s|^\d+[.)]\s|\s(REJECT|DISCARD|HOLD|WARN|BLOCK)\b|\s[A-Z_]+:-?\d`)
	// amount matches a comma within a number.
	amount  = regexp.MustCompile(`\d(,\d{1,3})+\b`)
	heading = regexp.MustCompile(`(?i)^(sep=.?|((banned|blocked|bad|spam|key)[ _]?)?(word|phrase|term)s?( ?list)?|(stich|schlüssel)?w(ort|örter)|begriffe?|mots?|palabras?)$`)
	// nextLink matches a link or a name in a further column.
	nextLink = regexp.MustCompile(`[,;|]["']?(\w+://|[\w-]+(\.|\[\.])[a-zA-Z]{2})`)
)

// ReadWord is NormalWord for a line as people write it: without a bullet, empty columns and quotation marks around it.
// In quotation marks, commas and the like are meant.
func ReadWord(line string) (entry, doubt string, err error) {
	text := strings.Trim(bullet.ReplaceAllString(textfile.Clean(line), ""), ",;|\t ，、；")
	inQuotes := quoted.FindStringSubmatch(text)
	if inQuotes != nil {
		text = strings.ReplaceAll(strings.Join(inQuotes[1:], ""), `""`, `"`)
	}
	if entry, err = NormalWord(text); err != nil { // 0.3.0 took `"a"`, and a file that has it must still load
		text, inQuotes = line, nil
		entry, err = NormalWord(text)
	}
	switch {
	case err != nil:
	case pattern.MatchString(entry):
		doubt = Pattern
	case heading.MatchString(entry) && inQuotes == nil:
		doubt = Heading
	case column.MatchString(amount.ReplaceAllString(text, "0")) && inQuotes == nil:
		doubt = Several
	}
	return entry, doubt, err
}

// ReadLink is NormalLink that notices further links after the path of the first.
func ReadLink(line string) (entry, doubt string, err error) {
	if entry, err = NormalLink(line); err == nil && nextLink.MatchString(strings.Trim(line, ",; \t")) {
		doubt = Several
	}
	return entry, doubt, err
}
