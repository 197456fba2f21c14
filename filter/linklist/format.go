package linklist

import (
	"bufio"
	"encoding/csv"
	"net/netip"
	"slices"
	"strings"

	"sluice/mail/dnsname"
	"sluice/policy/addrlist"
)

// A format reads the lines of one list: plain entries, those of a hosts file, or the rows of a table. The first line
// with an entry decides whether it is a table, since a plain URL may have commas too.
type format struct {
	decided   bool
	headings  []string // the last lines before the first entry; one may name the columns
	separator rune     // 0: it is no table
	column    int      // of the entries
	removed   int      // the column with the day on which an entry was taken off the list; -1: none
	switches  addrlist.Switches

	entries []address     // of the last line
	row     *bufio.Reader // package csv would make one for each row
}

// mostHeadings is how far above the first row a header is found: 5 lines with text.
const mostHeadings = 5

// columnNames are the names of a column with entries, the best first. The last two are CERT Polska's and ThreatFox's.
var columnNames = []string{"url", "urls", "link", "domain", "domains", "host", "hostname", "indicator", "adresdomeny", "ioc_value"}

// removedName is the name that CERT Polska gives to format.removed.
const removedName = "datawykreslenia"

// readLine returns the entries of a trimmed line, which are valid until the next call. It returns false for a line that
// should have one and has none.
func (f *format) readLine(line string) (entries []address, ok bool) {
	f.entries = f.entries[:0]
	if strings.Trim(line, ",;\t\" ") == "" {
		return nil, true
	}
	isComment := line[0] == '#' || line[0] == '!' || strings.HasPrefix(line, `"#`) || line[0] == ';' && f.separator != ';'
	if !isComment {
		if !f.decided {
			f.findTable(line)
		}
		if f.separator != 0 {
			ok = f.readRow(line)
		} else {
			ok = f.readPlain(line)
		}
	}
	f.decided = f.decided || len(f.entries) > 0
	if !f.decided {
		heading := strings.TrimLeft(line, "# ")
		f.headings = append(f.headings[max(0, len(f.headings)+1-mostHeadings):], heading)
		ok = ok || slices.ContainsFunc([]rune(separators), func(r rune) bool { return findColumn(f.split(heading, r)) >= 0 })
	}
	return f.entries, ok || isComment
}

const separators = "\t,;|"

// findTable sets the separator and the columns if line is the first row of a table.
func (f *format) findTable(line string) {
	if strings.HasPrefix(strings.TrimPrefix(line, "@@"), "||") { // the options of a filter have commas and bars
		return
	}
	plain, isPlain := parseEntry(cutRemark(line))
	if _, isHosts := cutHostsAddress(line); isHosts {
		isPlain = true
	}
	for _, separator := range separators {
		row := f.split(line, separator)
		if len(row) < 2 {
			continue
		}
		var header []string
		for _, heading := range f.headings {
			if names := f.split(heading, separator); len(names) == len(row) && (findColumn(names) >= 0 || findColumn(header) < 0) {
				header = names
			}
		}
		column := findColumn(header)
		if column < 0 && (!isPlain || plain.path != "" && isHeader(header)) {
			column = guessColumn(row)
		}
		if column >= 0 {
			f.decided, f.separator, f.column, f.removed = true, separator, column, findName(header, removedName)
			f.switches = addrlist.FindSwitches(header)
			return
		}
	}
}

// isHeader reports whether fields can be the names of columns, and are not the parts of a sentence.
func isHeader(fields []string) bool {
	return fields != nil && !slices.ContainsFunc(fields, func(name string) bool { return strings.Count(name, " ") > 1 })
}

// findColumn returns the column of a header that has the entries, or -1.
func findColumn(header []string) int {
	for _, name := range columnNames {
		if at := findName(header, name); at >= 0 {
			return at
		}
	}
	return -1
}

func findName(header []string, name string) int {
	return slices.IndexFunc(header, func(field string) bool { return strings.EqualFold(field, name) })
}

// guessColumn returns the first column with a link or a name, or else one with an IP address, or -1. Later columns
// often have the list's own page about the entry.
func guessColumn(row []string) int {
	column := -1
	for i, field := range row {
		a, ok := parseEntry(field)
		if ok && (a.path != "" || !dnsname.IsIP(a.host)) {
			return i
		}
		if ok && column < 0 {
			column = i
		}
	}
	return column
}

// split returns the trimmed fields of a row. Each line is read alone, so that a stray quote cannot swallow the rest.
func (f *format) split(line string, separator rune) []string {
	if f.row == nil {
		f.row = bufio.NewReader(nil)
	}
	f.row.Reset(strings.NewReader(line))
	r := csv.NewReader(f.row)
	r.Comma, r.LazyQuotes, r.TrimLeadingSpace = separator, true, separator != '\t'
	fields, _ := r.Read() // with LazyQuotes only an empty line fails
	for i := range fields {
		fields[i] = strings.TrimSpace(fields[i])
	}
	return fields
}

func (f *format) readRow(line string) bool {
	row := f.split(line, f.separator)
	if f.removed >= 0 && f.removed < len(row) && row[f.removed] != "" || f.switches.IsOff(row) {
		return true
	}
	return f.column < len(row) && f.add(row[f.column])
}

// readPlain reads one entry, or an IP address and the names that a hosts file sends there.
func (f *format) readPlain(line string) bool {
	line = cutRemark(line)
	names, isHosts := cutHostsAddress(line)
	if !isHosts {
		entry, _, _ := strings.Cut(line, "\t")
		return f.add(entry) // a path may have blanks
	}
	for name := range strings.FieldsSeq(names) {
		if name != "localhost.localdomain" {
			f.add(name) // "localhost" and the like are no fault
		}
	}
	return true
}

// cutHostsAddress returns the names in a line of a hosts file.
func cutHostsAddress(line string) (names string, ok bool) {
	blank := strings.IndexAny(line, " \t")
	if blank < 0 {
		return "", false
	}
	_, err := netip.ParseAddr(line[:blank])
	return line[blank:], err == nil
}

func (f *format) add(entry string) bool {
	a, ok := parseEntry(entry)
	if ok {
		f.entries = append(f.entries, a)
	}
	return ok
}

// cutRemark returns a line without the comment at its end. Without a blank before it, "#" is part of a URL.
func cutRemark(line string) string {
	for _, mark := range []string{" #", "\t#", " ;", "\t;"} {
		line, _, _ = strings.Cut(line, mark)
	}
	return strings.TrimSpace(line)
}

// parseEntry is parseAddress for the ways in which lists write an entry: in quotes, with "[.]" so that nobody clicks
// it, as "*.host", and as a filter of Adblock.
func parseEntry(text string) (address, bool) {
	if len(text) > 1 && (text[0] == '"' || text[0] == '\'') && strings.IndexByte(text[1:], text[0]) == len(text)-2 {
		text = text[1 : len(text)-1]
	}
	if strings.HasPrefix(text, "|") {
		text = cutFilter(text)
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, "[.]", "."), "[:]", ":")
	return parseAddress(strings.TrimPrefix(strings.TrimPrefix(text, "*"), "."))
}

// wholeOptions are the options with which a filter of Adblock blocks a page itself. Others, such as "script" and
// "third-party", narrow it to what a harmless site may have too.
var wholeOptions = []string{"all", "doc", "document", "important", "popup"}

// cutFilter returns the host or URL in a filter such as "||host/path^$all", or "" if that lists no page.
func cutFilter(filter string) string {
	if at := strings.LastIndexByte(filter, '$'); at >= 0 && !strings.ContainsAny(filter[at:], "^/") {
		for option := range strings.SplitSeq(filter[at+1:], ",") {
			if !slices.Contains(wholeOptions, option) {
				return ""
			}
		}
		filter = filter[:at]
	}
	filter = strings.TrimRight(strings.TrimLeft(filter, "|"), "^|*")
	if strings.ContainsAny(strings.TrimPrefix(filter, "*."), "^*") {
		return ""
	}
	return filter
}
