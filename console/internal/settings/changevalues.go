package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sluice/config/settings"
	"sluice/internal/language"
	"sluice/mail/wire"
)

// maxValue is the length of the longest value that a change shows: 500 characters.
const maxValue = 500

// Describe returns the values before and after the change in words, or nothing if its kind shows none. Of a setting
// with several parts it has only those that differ.
func (c change) Describe(l *language.Language) string {
	if !kindWords[c.Kind].values || c.Kind == settings.Alias && c.After == "" {
		return ""
	}
	before, after := describeValue(l, c.Kind, c.Before), describeValue(l, c.Kind, c.After)
	join := func(value string, parts, others []string) string {
		if value == "" {
			return l.Text("as in the configuration file")
		}
		if !slices.Equal(before, after) {
			parts = slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return slices.Contains(others, part) })
		}
		if len(parts) == 0 {
			return l.Text("not set")
		}
		return wire.OneLine(strings.Join(parts, "; "), maxValue)
	}
	return join(c.Before, before, after) + " → " + join(c.After, after, before)
}

// describeValue returns the parts of a record's value.
func describeValue(l *language.Language, kind, value string) []string {
	switch {
	case value == "":
		return nil
	case kind == settings.Language && language.Named(value) != nil:
		return []string{language.Named(value).Name}
	case kind == settings.Sensitivity && l.Code != language.English.Code:
		return []string{l.Text(language.Capitalise(value))}
	case value == " ":
		return []string{l.Text("none")}
	case kind != settings.Digest && kind != settings.Key && kind != settings.Spool:
		return []string{value}
	}
	var tree any
	read := json.NewDecoder(strings.NewReader(value))
	read.UseNumber()
	_ = read.Decode(&tree) // it was checked when it was saved
	if fields, is := tree.(map[string]any); is && kind == settings.Digest {
		return []string{describeDigest(l, fields)}
	}
	return describeTree(l, "", tree)
}

// describeDigest returns a digest's settings as one part, as its times mean little without their zone.
func describeDigest(l *language.Language, fields map[string]any) string {
	parts := []string{l.Text("no digest")}
	if at, _ := fields["at"].([]any); len(at) > 0 {
		parts = describeTree(l, "", at)
	} else if fields["at"] == nil {
		parts[0] = l.Text("at the usual times")
	}
	if zone, _ := fields["zone"].(string); zone != "" {
		parts[0] += " (" + zone + ")"
	}
	if to, _ := fields["to"].(string); to != "" {
		parts = append(parts, l.Text("to {1}", to))
	}
	if full, isSet := fields["full"].(bool); full {
		parts = append(parts, l.Text("with sure spam"))
	} else if isSet {
		parts = append(parts, l.Text("without sure spam"))
	}
	return strings.Join(parts, ", ")
}

// describeTree returns a part for each value in decoded JSON, with its keys as the reference writes them: "a.b: 3".
func describeTree(l *language.Language, path string, tree any) (parts []string) {
	below := func(key string) string { return strings.TrimPrefix(path+"."+key, ".") }
	var words []string
	switch tree := tree.(type) {
	case nil:
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(tree)) {
			parts = append(parts, describeTree(l, below(key), tree[key])...)
		}
	case []any:
		for i, item := range tree {
			switch item.(type) {
			case map[string]any, []any:
				parts = append(parts, describeTree(l, below(strconv.Itoa(i+1)), item)...)
			default:
				words = append(words, describeTree(l, "", item)...)
			}
		}
	case bool:
		words = []string{l.Text("off")}
		if tree {
			words[0] = l.Text("on")
		}
	default:
		if tree != "" {
			words = []string{fmt.Sprint(tree)}
		}
	}
	if len(words)+len(parts) == 0 {
		words = []string{l.Text("none")}
	}
	if len(words) == 0 {
		return parts
	}
	return append(parts, strings.TrimPrefix(path+": ", ": ")+strings.Join(words, ", "))
}
