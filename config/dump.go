package config

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Dump returns the configuration as YAML: the settings that were written and, if all is true, the
// defaults. Secrets are redacted. A value that was read from a file appears as ${file:PATH}.
func (l *File) Dump(all bool) string {
	return l.dumper(all).keys(reflect.ValueOf(l.Config), "")
}

// DumpTenant is Dump for the tenant with an index, or with -1 for the top level. It leaves out longKeys.
func (l *File) DumpTenant(index int) string {
	v, path := l.tenantAt(index)
	var long []string
	for _, key := range longKeys {
		long = append(long, join(path, key))
	}
	return l.dumper(false, long...).keys(v, path)
}

// DumpEntry is Dump for one entry of a tenant's map, whose key is "mailboxes" or "domain_settings".
func (l *File) DumpEntry(index int, key, name string) string {
	entries, path := l.mapAt(index, key)
	entry := entries.MapIndex(reflect.ValueOf(name))
	if !entry.IsValid() {
		return ""
	}
	return l.dumper(false).keys(entry, fmt.Sprintf("%s[%s]", path, name))
}

// DumpAliases returns a tenant's aliases with the texts that they have in Dump.
func (l *File) DumpAliases(index int) map[string]string {
	aliases, path := l.mapAt(index, "aliases")
	all := maps.Clone(aliases.Interface().(map[string]string))
	for alias, mailbox := range all {
		at := fmt.Sprintf("%s[%s]", path, alias)
		all[alias] = cmp.Or(l.written[at], l.redactor()(mailbox, at))
	}
	return all
}

// tenantAt returns the section of the tenant with an index, or with -1 the top level, and its path.
func (l *File) tenantAt(index int) (reflect.Value, string) {
	if index < 0 {
		return reflect.ValueOf(&l.Config).Elem(), ""
	}
	return reflect.ValueOf(&l.Tenants[index]).Elem(), itemPath("tenants", index)
}

// mapAt returns the map at a key of that section, and its path.
func (l *File) mapAt(index int, key string) (reflect.Value, string) {
	v, path := l.tenantAt(index)
	f, _ := l.find(v.Type(), path, key)
	return v.FieldByIndex(f.Index), join(path, key)
}

// dumper returns the printer of Dump, which also leaves out the settings at some paths.
func (l *File) dumper(all bool, omitted ...string) printer {
	omit := func(section reflect.Value, f field, path string) bool {
		if f.key == "at" { // times of digests that are not set are inherited, while an empty list turns digests off
			digest, is := section.Interface().(Digest)
			return is && digest.At == nil
		}
		return f.key == foldersKey || slices.Contains(omitted, path) // the folders' tenants and routes are in the dump
	}
	return printer{File: l, all: all, omit: omit, without: l.redactor()}
}

type printer struct {
	*File
	all  bool
	omit func(section reflect.Value, f field, path string) bool
	// without removes secrets from a value.
	without func(text, path string) string
}

// keys returns a line for each field of v, and the lines below it.
func (p printer) keys(v reflect.Value, path string) string {
	var out strings.Builder
	for _, f := range fieldsOf(v.Type()) {
		if at := join(path, f.key); f.isIn(path) && !p.omit(v, f, at) {
			p.key(&out, f.key, v.FieldByIndex(f.Index), at)
		}
	}
	return out.String()
}

func (p printer) key(out *strings.Builder, key string, v reflect.Value, path string) {
	if text := p.value(v, path); text != "" {
		out.WriteString(key)
		out.WriteByte(':')
		out.WriteString(text)
		out.WriteByte('\n')
	}
}

// value returns what follows a key: a blank and a value, or the lines below the key. It returns ""
// for a setting that can be left out.
func (p printer) value(v reflect.Value, path string) string {
	set, whole := p.isSet(path), countsIfEmpty(v.Type())
	switch {
	case !set && (!p.all || whole), v.Kind() == reflect.Pointer && v.IsNil():
		return ""
	case v.Type() == reflect.TypeFor[OIDC]() && !p.HasOIDC(path), v.Type() == reflect.TypeFor[LDAP]() && !p.HasLDAP(path):
		return "" // their defaults alone would turn them on
	case isSection(v.Type()):
		if keys := p.keys(v, path); keys != "" {
			return "\n" + indented(keys)
		}
		if whole {
			return " {}"
		}
		return ""
	case reflect.Indirect(v).Kind() == reflect.Slice && !isScalar(v.Type()):
		return p.list(reflect.Indirect(v), path)
	case v.Kind() == reflect.Map:
		var out strings.Builder
		for _, name := range sortedKeys(v) {
			p.key(&out, quoteYAML(name.String()), v.MapIndex(name), fmt.Sprintf("%s[%s]", path, name))
		}
		if out.Len() == 0 {
			return ""
		}
		return "\n" + indented(out.String())
	}
	if text := p.scalarText(v, path); text != `""` || v.Kind() == reflect.Pointer {
		return " " + text
	}
	return ""
}

// countsIfEmpty reports whether a section of type t has an effect even without a key: it turns something on, or
// replaces the section of another level.
func countsIfEmpty(t reflect.Type) bool {
	return t == reflect.TypeFor[Attachments]() || t == reflect.TypeFor[Spool]() || t == reflect.TypeFor[acmeSettings]()
}

func sortedKeys(m reflect.Value) []reflect.Value {
	return slices.SortedFunc(m.Seq(), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
}

func (p printer) list(v reflect.Value, path string) string {
	if text, ok := p.written[path]; ok { // the whole list is from a file
		return " [" + quoteYAML(text) + "]"
	}
	if written, ok := p.unexpanded[path]; ok {
		v = reflect.ValueOf(written)
	}
	items := make([]string, v.Len())
	if !isSection(v.Type().Elem()) {
		for i := range items {
			items[i] = p.scalarText(v.Index(i), itemPath(path, i))
		}
		return " [" + strings.Join(items, ", ") + "]"
	}
	if len(items) == 0 {
		return ""
	}
	alone, canBe := aloneIn(v.Type().Elem())
	for i := range items {
		at := itemPath(path, i)
		isSet := func(f field) bool { return f.key != alone.key && p.isSet(join(at, f.key)) }
		if canBe && !slices.ContainsFunc(fieldsOf(v.Type().Elem()), isSet) {
			items[i] = "- " + p.scalarText(v.Index(i).FieldByIndex(alone.Index), at) + "\n"
		} else if keys := p.keys(v.Index(i), at); keys != "" {
			items[i] = "- " + strings.TrimPrefix(indented(keys), "  ") + "\n"
		} else {
			items[i] = "- {}\n"
		}
	}
	return "\n" + indented(strings.Join(items, ""))
}

// indented moves lines to the right, and drops the last line end.
func indented(lines string) string {
	return "  " + strings.ReplaceAll(strings.TrimSuffix(lines, "\n"), "\n", "\n  ")
}

// scalarText returns a single value in YAML's notation.
func (p printer) scalarText(v reflect.Value, path string) string {
	if text, ok := p.written[path]; ok {
		return quoteYAML(text)
	}
	switch {
	case v.Kind() == reflect.Float64:
		return formatted(v.Interface())
	case v.Type() == reflect.TypeFor[Pin](), v.Type() == reflect.TypeFor[ed25519.PublicKey](), v.Type() == reflect.TypeFor[Logo]():
		return quoteYAML(formatted(v.Interface())) // they look random, but are public
	case isScalar(v.Type()):
		return p.quote(formatted(v.Interface()), path)
	case v.Kind() == reflect.Pointer:
		return p.scalarText(v.Elem(), path)
	case v.Kind() == reflect.String && v.String() == "0":
		return `"0"` // quoteYAML takes it for an amount, but a text setting refuses a number
	case v.Kind() == reflect.String:
		return p.quote(v.String(), path)
	}
	return fmt.Sprint(v.Interface())
}

func (p printer) quote(text, path string) string { return quoteYAML(p.without(text, path)) }

// isPlainYAML reports whether every YAML reader takes a text for a string, unless it is a keyword.
func isPlainYAML(s string) bool {
	for i := range len(s) {
		if c := s[i]; !isLetter(c) && c != '/' && (i == 0 || !isAlphanumeric(c) && c != '.' && c != '_' && c != '-') {
			return false
		}
	}
	return s != ""
}

func isLetter(c byte) bool       { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isAlphanumeric(c byte) bool { return isLetter(c) || '0' <= c && c <= '9' }

// quoteYAML quotes a text if it needs that. Go's notation for \x, \u and \n is YAML's as well.
func quoteYAML(s string) string {
	isAmount := func() bool {
		_, noSize := parseSize(s)
		_, noDuration := ParseDuration(s)
		return noSize == nil || noDuration == nil
	}
	if strings.ContainsAny(s, "@:") { // addresses, of which a large file has many
		return strconv.Quote(s)
	}
	switch isWord := isPlainYAML(s); {
	case slices.Contains([]string{"true", "false", "null", "yes", "no", "on", "off", "y", "n"}, strings.ToLower(s)):
	case isWord, isAmount():
		return s
	}
	return strconv.Quote(s)
}
