package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
)

// The functions here edit a section in the text of a configuration. A YAML library would write the whole file anew,
// in its own layout. They know the usual forms only, so a parser confirms the result.

// A setting is a key of llm with its new value. An empty value removes the key.
type setting struct{ key, value string }

var errLayout = errors.New("setup cannot change llm in the form that the file has")

// editLLM returns text with these settings. All other bytes stay, except for a section that is left empty.
func editLLM(text string, settings []setting) (string, error) {
	wantRest, want, err := parseLLM(text)
	if err != nil {
		return "", err
	}
	hadKeys := len(want) > 0
	for _, s := range settings {
		if old, has := want[s.key]; old == s.value || !has && s.value == "" {
			continue
		}
		want[s.key] = s.value
		if s.value == "" {
			delete(want, s.key)
		}
		text = editSetting(text, s)
	}
	if hadKeys && len(want) == 0 {
		text = dropSection(text)
	}
	if rest, got, err := parseLLM(text); err != nil || !reflect.DeepEqual(rest, wantRest) || !reflect.DeepEqual(got, want) {
		return "", errLayout
	}
	return text, nil
}

// parseLLM returns a configuration without llm, and that section. References to files and variables stay as they are.
func parseLLM(text string) (rest, section map[string]any, err error) {
	if yaml.Unmarshal([]byte(strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n")), &rest) != nil {
		return nil, nil, errLayout // the parser's error quotes lines, which may have secrets
	}
	found, _ := rest["llm"].(map[string]any)
	section = map[string]any{}
	maps.Copy(section, found)
	delete(rest, "llm")
	return rest, section, nil
}

var (
	nextSection   = regexp.MustCompile(`\n([^\s#}\]-]|--)`)
	firstDash     = regexp.MustCompile(`\n *- `)
	quoteOrRemark = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'|\s#[^\r\n]*`)
	firstIndent   = regexp.MustCompile(`(?m)^( +)\S`)
	emptySection  = regexp.MustCompile(`\A[ \t]*(?:\{\s*\}[ \t]*)?(?:\r?\n|\z)`)
)

// splitSection cuts text around what follows a section's name. If there is no such section, it adds an empty one.
func splitSection(text, section string) (before, name, body, after string) {
	sectionStart := regexp.MustCompile(`(?m)^\x{feff}?(["']?` + section + `["']?[ \t]*:)`)
	if newline := findNewline(text); !sectionStart.MatchString(text) {
		text = strings.TrimSuffix(text, newline) + newline + newline + section + ":" + newline
	}
	at := sectionStart.FindStringSubmatchIndex(text)
	before, name, body = text[:at[2]], text[at[2]:at[3]], text[at[3]:]
	if next := nextSection.FindStringIndex(body); next != nil {
		body, after = body[:next[0]+1], body[next[0]+1:]
	}
	return before, name, body, after
}

// findNewline returns the end of the last whole line.
func findNewline(text string) string {
	if strings.HasSuffix(text[:strings.LastIndexByte(text, '\n')+1], "\r\n") {
		return "\r\n"
	}
	return "\n"
}

// editSetting returns text with one setting changed.
func editSetting(text string, s setting) string {
	before, name, body, after := splitSection(text, "llm")
	shape := maskText(body)
	if strings.HasPrefix(strings.TrimSpace(shape), "{") {
		return before + name + editFlow(body, maskNested(shape, 1), s) + after
	}
	return before + name + editBlock(body, maskNested(shape, 0), s, findNewline(text)) + after
}

// dropSection removes the line of an empty section unless it has a comment, and the empty line that splitSection has added.
func dropSection(text string) string {
	before, _, body, after := splitSection(text, "llm")
	at := emptySection.FindStringIndex(body)
	if at == nil {
		return text
	}
	after = body[at[1]:] + after
	if newline := findNewline(text); after == "" && strings.HasSuffix(before, newline+newline) {
		before = strings.TrimSuffix(before, newline)
	}
	return before + after
}

// maskText returns text of the same length, with spaces for comments and without syntax in quotes.
func maskText(text string) string {
	return quoteOrRemark.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] != '"' && found[0] != '\'' {
			return found[:1] + strings.Repeat(" ", len(found)-1)
		}
		masked := []byte(found)
		for i, c := range masked {
			if strings.IndexByte("{}[],: ", c) >= 0 {
				masked[i] = '_'
			}
		}
		return string(masked)
	})
}

// maskNested masks all that is within more than keep pairs of braces or brackets.
func maskNested(shape string, keep int) string {
	masked, depth := []byte(shape), 0
	for i, c := range masked {
		if c == '{' || c == '[' {
			depth++
		}
		if depth > keep {
			masked[i] = '_'
		}
		if c == '}' || c == ']' {
			depth--
		}
	}
	return string(masked)
}

// editBlock edits a section that has a key a line. shape is body, masked.
func editBlock(body, shape string, s setting, newline string) string {
	indent := findIndent(shape)
	entry := regexp.MustCompile(`\r?\n` + indent + `(["']?` + s.key + `["']?[ \t]*:)(?:[ \t]+(\S(?:.*\S)?))?`)
	at := entry.FindStringSubmatchIndex(shape)
	endOfLine := func(from int) int { return from + strings.IndexAny(body[from:]+"\n", "\r\n") }
	switch {
	case at == nil && s.value == "":
		return body
	case at == nil:
		end := endOfLine(len(strings.TrimRight(shape, " \t\r\n")))
		return fmt.Sprintf("%s%s%s%s: %q%s", body[:end], newline, indent, s.key, s.value, body[end:])
	case s.value != "" && at[4] < 0:
		return body[:at[3]] + " " + strconv.Quote(s.value) + body[at[3]:]
	case s.value != "":
		return body[:at[4]] + strconv.Quote(s.value) + body[at[5]:]
	case strings.TrimSpace(body[at[1]:endOfLine(at[1])]) != "": // a comment
		return body[:at[2]] + strings.TrimLeft(body[at[1]:], " \t")
	}
	return body[:at[0]] + body[endOfLine(at[1]):]
}

// editFlow edits a section in braces. shape is body, masked.
func editFlow(body, shape string, s setting) string {
	entry := regexp.MustCompile(`([{,])\s*(["']?` + s.key + `["']?\s*:\s*)([^,}]*[^,}\s])\s*([,}])`)
	at := entry.FindStringSubmatchIndex(shape)
	switch last, _, _ := strings.Cut(shape, "}"); {
	case at == nil && s.value == "":
		return body
	case at == nil:
		last = strings.TrimRight(last, " \t\r\n")
		separator := ", "
		if strings.HasSuffix(last, "{") {
			separator = ""
		} else if strings.HasSuffix(last, ",") {
			separator = " "
		}
		return fmt.Sprintf("%s%s%s: %q%s", body[:len(last)], separator, s.key, s.value, body[len(last):])
	case s.value != "":
		return body[:at[6]] + strconv.Quote(s.value) + body[at[7]:]
	case shape[at[8]] == ',':
		return body[:at[4]] + body[at[7]:at[8]] + strings.TrimLeft(body[at[9]:], " ")
	case shape[at[2]] == ',':
		return body[:at[2]] + strings.TrimRight(body[at[3]:at[4]], " ") + body[at[7]:]
	}
	return body[:at[4]] + body[at[7]:]
}

// findIndent returns the indent of a section's keys.
func findIndent(shape string) string {
	if _, lines, _ := strings.Cut(shape, "\n"); firstIndent.MatchString(lines) {
		return firstIndent.FindStringSubmatch(lines)[1]
	}
	return "  "
}

// A listItem is a value in YAML for the list section.key, or for section itself if key is empty.
type listItem struct{ section, key, value string }

// appendItem returns text with an item at the end of its list.
func appendItem(text string, item listItem) (string, error) { return insertValue(text, item, true) }

// addSetting returns text with a setting, whose value is YAML, unless the section has that key.
func addSetting(text, section string, s setting) (string, error) {
	return insertValue(text, listItem{section, s.key, s.value}, false)
}

// insertValue only inserts: at each end of a line or bracket it tries the forms that could fit there, until the parser
// finds that value and no other change.
func insertValue(text string, item listItem, isList bool) (string, error) {
	want, _, err := parseLLM(text)
	var value any
	if err := cmp.Or(err, yaml.Unmarshal([]byte(item.value), &value)); err != nil {
		return "", err
	}
	parent, key := want, cmp.Or(item.key, item.section)
	if item.key != "" {
		parent, _ = want[item.section].(map[string]any)
		if parent == nil {
			parent = map[string]any{}
			want[item.section] = parent
		}
	}

	before, name, body, after := splitSection(text, item.section)
	shape, newline := maskText(body)+findNewline(text)[:1], findNewline(text)
	indent, pair := findIndent(shape), key+": "+item.value
	block := pair
	if isList {
		list, _ := parent[key].([]any)
		value, pair, block = append(list, value), key+": ["+item.value+"]", key+":"+newline+indent+"  - "+item.value
	} else if parent[key] != nil {
		return text, nil
	}
	parent[key] = value
	line := newline + cmp.Or(firstDash.FindString(shape), "\n"+indent+"- ")[1:] + item.value
	forms := map[byte][]string{']': {", " + item.value, item.value}, '}': {", " + pair, pair}, newline[0]: {line, newline + indent + block}}
	for at := range len(shape) {
		for _, form := range forms[shape[at]] {
			next := before + name + body[:at] + form + body[at:] + after
			if got, _, err := parseLLM(next); err == nil && reflect.DeepEqual(got, want) {
				return next, nil
			}
		}
	}
	if !isList {
		return "", fmt.Errorf("setup cannot change %s in the form that %s has. Write it with a key and its value on each line", item.section, ConfigFile)
	}
	return "", fmt.Errorf("setup cannot change %s in the form that %s has. Add that yourself, and run \"sluice reload\"", item.section, ConfigFile)
}
