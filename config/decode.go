package config

import (
	"cmp"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"sluice/config/ineffective"
)

// A decoder sets the fields of a Config, one source after the other, and remembers where each was
// written. Paths look like "routes[0].tls" and "rules[literal.gtube].score".
type decoder struct {
	problems Problems
	where    positions
	written  map[string]string // by path: values that hold ${file:…}
	broken   int               // values that could not be read as YAML
	faulty   map[string]bool   // paths with an error, and keys that an unknown one was probably meant to be
	read     func(file string) ([]byte, error)

	ineffective []ineffective.Setting

	hidden    []hiddenValue
	strayKeys Problems // about private keys in settings that are no secrets

	redactor func() func(text, path string) string // returns that of dumpRedactor, which it makes once
}

func newDecoder() *decoder {
	d := &decoder{written: map[string]string{}, faulty: map[string]bool{}, read: readValueFile}
	d.redactor = sync.OnceValue(d.dumpRedactor)
	return d
}

// A field is one setting of a struct in config.go.
type field struct {
	reflect.StructField
	key    string
	shared bool              // of an embedded struct, which others have too
	needed bool              // it has the tag needs
	alone  bool              // it has the tag alone
	host   bool              // it has the tag host
	only   string            // its tag only
	brief  reflect.StructTag // Tag without doc, which makes each look-up slow
}

// isIn reports whether the section at path, whose type has the field, takes it.
func (f *field) isIn(path string) bool { return f.only == "" || f.only == path }

// perType returns f(t), which it computes once and keeps in results.
func perType[T any](results *sync.Map, t reflect.Type, f func(reflect.Type) T) T {
	result, ok := results.Load(t)
	if !ok {
		result, _ = results.LoadOrStore(t, f(t))
	}
	return result.(T)
}

// Reflection is slow, and a file may have 100,000 sections of one type.
var knownFields, knownDefaults sync.Map

// fieldsOf returns the settings of a struct. The slice must not be changed.
func fieldsOf(t reflect.Type) []field { return perType(&knownFields, t, listFields) }

// defaultsOf returns a section with its defaults. Copies share its lists.
func defaultsOf(t reflect.Type) reflect.Value {
	return perType(&knownDefaults, t, func(t reflect.Type) reflect.Value {
		v := reflect.New(t).Elem()
		setDefaults(v)
		return v
	})
}

func listFields(t reflect.Type) []field {
	var fs []field
	for f := range t.Fields() {
		if !f.Anonymous {
			key := f.Tag.Get("key")
			fs = append(fs, field{
				StructField: f, key: key, needed: f.Tag.Get("needs") != "", alone: f.Tag.Get("alone") != "", only: f.Tag.Get("only"),
				host:  f.Tag.Get("host") != "",
				brief: reflect.StructTag(strings.Replace(string(f.Tag), " doc:"+strconv.Quote(f.Tag.Get("doc")), "", 1)),
			})
			continue
		}
		for _, inner := range fieldsOf(f.Type) {
			inner.Index = append(slices.Clone(f.Index), inner.Index...)
			inner.shared = true
			fs = append(fs, inner)
		}
	}
	return fs
}

func keysOf(t reflect.Type) []string {
	var keys []string
	for _, f := range fieldsOf(t) {
		keys = append(keys, f.key)
	}
	return keys
}

// isSection reports whether values of type t are maps of settings.
func isSection(t reflect.Type) bool { return t.Kind() == reflect.Struct && !isScalar(t) }

func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// itemPath returns the path of an item of a list.
func itemPath(list string, i int) string {
	var digits [20]byte
	return list + "[" + string(strconv.AppendInt(digits[:0], int64(i), 10)) + "]"
}

// lastKey returns the last key of a path, with its index in a list. Keys that an operator chose,
// such as addresses, are left out.
func lastKey(path string) string {
	key, depth, opened := 0, 0, 0
	for i := range len(path) {
		switch c := path[i]; {
		case c == '[':
			depth++
			if depth == 1 {
				opened = i
			}
		case c == ']':
			depth = max(depth-1, 0)
		case c == '.' && depth == 0:
			key, opened = i+1, 0
		}
	}
	if opened > 0 {
		if _, err := strconv.Atoi(strings.TrimSuffix(path[opened+1:], "]")); err != nil {
			return path[key:opened]
		}
	}
	return path[key:]
}

// setDefaults sets the fields of v, a struct, to their defaults.
func setDefaults(v reflect.Value) {
	d := newDecoder()
	for _, f := range fieldsOf(v.Type()) {
		fv := v.FieldByIndex(f.Index)
		if text, ok := f.Tag.Lookup("default"); ok {
			d.value(textNode(fv.Type(), text, Position{File: "default of " + f.key}), fv, f.Tag, f.key)
		} else if isSection(fv.Type()) {
			setDefaults(fv)
		}
	}
	if len(d.problems) > 0 {
		panic(d.problems) // a default in config.go is wrong
	}
}

// textNode returns text as a node for a value of type t. Commas separate the items of a list.
func textNode(t reflect.Type, text string, at Position) *node {
	if t.Kind() == reflect.Pointer && !isScalar(t) {
		t = t.Elem()
	}
	if t.Kind() != reflect.Slice || isScalar(t) {
		return &node{at: at, kind: bare, text: text}
	}
	n := &node{at: at, kind: list}
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			n.items = append(n.items, &node{at: at, kind: bare, text: item})
		}
	}
	return n
}

// reject reports an error in the value n of the setting at path.
func (d *decoder) reject(n *node, path, format string, args ...any) {
	d.problems.errorf(n.at, "%q: %s", lastKey(path), fmt.Sprintf(format, args...))
}

// value decodes n into v. The tag is that of v's field, or of the list that contains v.
func (d *decoder) value(n *node, v reflect.Value, tag reflect.StructTag, path string) {
	d.where.set(path, n.at)
	delete(d.written, path)
	before := len(d.problems) + d.broken
	defer func() {
		if len(d.problems)+d.broken > before {
			d.faulty[path] = true
		}
	}()
	switch {
	case n.kind == broken:
		d.broken++
	case v.Type() == jsonTextType:
		v.SetString(string(d.jsonOf(n, path)))
	case n.kind == nothing:
		d.problems.errorf(n.at, "%q has no value", lastKey(path))
	case isScalar(v.Type()):
		d.scalar(n, v, tag, path)
	case v.Kind() == reflect.Pointer:
		set := reflect.New(v.Type().Elem())
		d.value(n, set.Elem(), tag, path)
		if len(d.problems)+d.broken == before {
			v.Set(set)
		}
	case v.Kind() == reflect.Struct:
		d.section(n, v, path)
	case v.Kind() == reflect.Slice:
		d.list(n, v, tag, path)
	case v.Kind() == reflect.Map:
		d.mapping(n, v, path)
	default:
		d.plain(n, v, tag, path)
	}
}

// aloneIn returns the field of t whose value can be written instead of the whole map, if any.
func aloneIn(t reflect.Type) (f field, ok bool) {
	fields := fieldsOf(t)
	i := slices.IndexFunc(fields, func(f field) bool { return f.alone })
	if i < 0 {
		return field{}, false
	}
	return fields[i], true
}

// section decodes a map whose keys are the fields of v.
func (d *decoder) section(n *node, v reflect.Value, path string) {
	if n.kind != mapping {
		if f, ok := aloneIn(v.Type()); ok {
			for _, key := range keysOf(v.Type()) {
				d.where.delete(join(path, key)) // of a map that another source had here
			}
			d.where.set(join(path, f.key), n.at)
			d.value(n, v.FieldByIndex(f.Index), f.Tag, path)
		} else if path == "" {
			d.faulty[""] = true
			d.problems.errorf(n.at, "want a map of settings, got %s", n.kind)
		} else {
			d.noMap(n, v.Type(), path)
		}
		return
	}
	seen, secretLine := map[string]Position{}, -1
	for i, p := range n.pairs {
		if p.at.Line == secretLine && p.value.kind == nothing && !slices.Contains(keysOf(v.Type()), p.key) {
			d.problems.errorf(p.at, "this is no key; put a secret that has a comma into quotes")
			continue
		}
		if d.reportDecimalComma(n.pairs, i) {
			continue
		}
		if truthWords[p.key] != nil {
			p.key = restoreWord(p.key, keysOf(v.Type()))
		}
		f, problem := d.find(v.Type(), path, p.key)
		if first, twice := seen[p.key]; twice {
			problem = fmt.Sprintf("key %q again; it stands on line %d", p.key, first.Line)
		}
		if problem != "" {
			d.problems.errorf(p.at, "%s", problem)
			continue
		}
		seen[p.key] = p.at
		if holdsSecret(f.Type) {
			secretLine = p.at.Line
		}
		if p.value.kind == nothing {
			p.value.at = p.at
		}
		d.value(p.value, v.FieldByIndex(f.Index), f.brief, join(path, p.key))
	}
	fields := fieldsOf(v.Type())
	for i := range fields {
		f := &fields[i]
		if !f.needed {
			continue
		}
		_, waived := seen[f.brief.Get("unless")]
		if _, ok := seen[f.key]; !ok && !waived && path != "" && !d.faulty[join(path, f.key)] {
			d.problems.errorf(n.at, "key %q is missing", f.key)
		}
	}
}

// find returns the field of t, the section at path, with this key, or else the problem to report.
func (d *decoder) find(t reflect.Type, path, key string) (f field, problem string) {
	fields := fieldsOf(t)
	for i := range fields {
		if fields[i].key != key {
			continue
		}
		if !fields[i].isIn(path) {
			return f, fmt.Sprintf("key %q is not for this section", key)
		}
		return fields[i], ""
	}
	known := keysOf(t)
	if meant := nearestOf(key, known); meant != "" {
		d.faulty[join(path, meant)] = true
	}
	return f, fmt.Sprintf("unknown key %q%s", key, cmp.Or(nearestWord(key, known), elsewhere(key), knownKeys(t)))
}

// noMap reports a value that is no map, where one of type t is wanted.
func (d *decoder) noMap(n *node, t reflect.Type, path string) {
	key := keyWithoutBlank(n.text)
	if key != "" && n.kind == quotable && (t.Kind() == reflect.Map || nearestOf(key, keysOf(t)) != "") {
		d.problems.errorf(n.at, "%s", needsBlank(key))
		return
	}
	hint := knownKeys(t)
	if m := n.mapMeant(t); m != "" {
		hint = "; write " + m
	} else if t.Kind() == reflect.Map && n.kind == list {
		hint = "; leave out the dashes or brackets"
	}
	d.reject(n, path, "want a map, got %s%s", n.kind, hint)
}

func (d *decoder) list(n *node, v reflect.Value, tag reflect.StructTag, path string) {
	if tag.Get("single") != "" && n.kind != list && n.kind != mapping {
		one := reflect.MakeSlice(v.Type(), 1, 1)
		d.value(n, one.Index(0), tag, path)
		if text, ok := d.written[path]; ok {
			d.written[path+"[0]"] = text
		}
		v.Set(one)
		return
	}
	if n.kind != list {
		d.reject(n, path, "want a list, got %s%s", n.kind, n.listMeant(v.Type().Elem()))
		return
	}
	out := reflect.MakeSlice(v.Type(), len(n.items), len(n.items))
	var defaults reflect.Value
	if t := v.Type().Elem(); isSection(t) {
		defaults = defaultsOf(t)
	}
	for i, item := range n.items {
		if defaults.IsValid() {
			out.Index(i).Set(defaults)
		}
		d.value(item, out.Index(i), tag, itemPath(path, i))
	}
	v.Set(out)
}

// mapping decodes a map whose keys are chosen by the operator.
func (d *decoder) mapping(n *node, v reflect.Value, path string) {
	if n.kind != mapping {
		d.noMap(n, v.Type(), path)
		return
	}
	out := reflect.MakeMap(v.Type())
	for i, p := range n.pairs {
		key, e := reflect.ValueOf(p.key), reflect.New(v.Type().Elem()).Elem()
		switch {
		case d.reportDecimalComma(n.pairs, i):
			continue
		case out.MapIndex(key).IsValid():
			d.problems.errorf(p.at, "key %q again", p.key)
			continue
		case e.Kind() == reflect.String && e.Type() != jsonTextType && p.value.kind == list:
			d.reject(p.value, path, "want one address; for several let your server have a list")
			continue
		case isSection(e.Type()):
			e.Set(defaultsOf(e.Type()))
		}
		item := fmt.Sprintf("%s[%s]", path, p.key)
		d.value(p.value, e, "", item)
		d.where.set(item, p.at)
		out.SetMapIndex(key, e)
	}
	v.Set(out)
}

// scalar decodes a value that has a notation of its own.
func (d *decoder) scalar(n *node, v reflect.Value, tag reflect.StructTag, path string) {
	s := notations[v.Type()]
	if tag.Get("folder") != "" {
		s = written(s.kind, parseStoreURL)
	}
	if n.kind == list || n.kind == mapping {
		hint := ""
		if s.kind == "text" && n.kind == list {
			hint = "; put it into quotes, brackets and all"
		} else if n.isSplitText() {
			hint = "; put it into quotes"
		}
		d.reject(n, path, "want %s, got %s%s", s.kind, n.kind, hint)
		return
	}
	text, ok := d.expandSetting(n, tag, path)
	if !ok {
		return
	}
	if v.Type() == reflect.TypeFor[Secret]() {
		d.hide(text, redacted, n.at, path)
		d.warnOfPath(n, text, tag, path)
	} else {
		d.hidePasted(text, n.at, path)
	}
	if err := s.set(v, text); err != nil {
		d.reject(n, path, "%v", err)
		return
	}
	if n.kind == truth {
		d.problems.warnf(n.at, "%q: true or false is taken as text; %s", lastKey(path), quoteTruth)
	}
	d.check(n, text, tag, path)
	if least := tag.Get("min"); least != "" {
		bound := reflect.New(v.Type()).Elem()
		if err := s.set(bound, least); err == nil && v.Int() < bound.Int() {
			d.reject(n, path, "%s is less than %s", text, least)
		}
	}
}

// plain decodes strings, numbers and booleans.
func (d *decoder) plain(n *node, v reflect.Value, tag reflect.StructTag, path string) {
	text, ok := d.expandSetting(n, tag, path)
	if !ok {
		return
	}
	d.hidePasted(text, n.at, path)
	structured, words := n.kind == list || n.kind == mapping, strings.Split(tag.Get("oneof"), "|")
	text = restoreWord(text, words)
	switch {
	case v.Kind() == reflect.Bool:
		if structured || !slices.Contains([]string{"true", "false", "on", "off"}, text) {
			d.reject(n, path, "want true or false, got %s%s", n.shown(text), nearestWord(text, []string{"true", "false"}))
			return
		}
		v.SetBool(text == "true" || text == "on")
	case v.Kind() == reflect.Int:
		i, err := strconv.Atoi(text)
		if err != nil || n.kind != number && n.kind != bare {
			d.reject(n, path, "want a whole number, got %s", n.shown(text))
			return
		}
		if least, err := strconv.Atoi(tag.Get("min")); err == nil && i < least {
			d.reject(n, path, "%d is less than %d", i, least)
		}
		v.SetInt(int64(i))
	case words[0] != "" && !structured && !slices.Contains(words, text):
		d.reject(n, path, "want %s, got %q%s", strings.Join(words, ", "), text, nearestWord(text, words))
	case n.kind == truth && words[0] == "":
		d.reject(n, path, "want text, got %s; %s", n.shown(text), quoteTruth)
	case n.kind == number:
		d.reject(n, path, "want text, got %s; put it into quotes", n.shown(text))
	case structured:
		d.reject(n, path, "want text, got %s", n.kind)
	default:
		if word, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
			_ = word.UnmarshalText([]byte(text)) // it is one of words
		} else {
			v.SetString(text)
		}
		d.check(n, text, tag, path)
	}
}

// check runs the check that the field's tag names.
func (d *decoder) check(n *node, text string, tag reflect.StructTag, path string) {
	if name := tag.Get("check"); name != "" {
		key, _, _ := strings.Cut(lastKey(path), "[")
		if problem := checks[name](key, text); problem != "" {
			d.problems.errorf(n.at, "%s", problem)
		} else if name == "address" && ineffective.HasStar(text) {
			d.noteIneffective(path, StarInAddress+"; write each address")
		}
	}
}

// shown returns a value for an error message, or only its kind for a list or map.
func (n *node) shown(text string) string {
	switch n.kind {
	case quotable, bare:
		return strconv.Quote(text)
	case number, truth:
		return n.kind.String() + " (" + text + ")"
	}
	return n.kind.String()
}

// Literal returns what to write in a value of the file so that it is read as text, even if that
// contains "${file:".
func Literal(text string) string { return strings.ReplaceAll(text, "${file:", "${file::") }

// expand returns n's text with the files' content for ${file:PATH}, or false after an error.
func (d *decoder) expand(n *node, path string) (text string, ok bool) {
	const open = "${file:"
	rest := n.text
	if n.kind != quotable && n.kind != bare || !strings.Contains(rest, open) {
		return rest, true
	}
	var out strings.Builder
	for {
		before, after, found := strings.Cut(rest, open)
		out.WriteString(before)
		if !found {
			d.written[path] = n.text
			return out.String(), true
		}
		if tail, literal := strings.CutPrefix(after, ":"); literal {
			out.WriteString(open)
			rest = tail
			continue
		}
		name, tail, closed := strings.Cut(after, "}")
		if !closed {
			d.reject(n, path, "%q has no closing brace", open)
			return "", false
		}
		content, err := d.read(name)
		if err != nil {
			d.reject(n, path, "%v", err)
			return "", false
		}
		out.WriteString(d.hideContent(d.valueOfFile(content, name, path, n.at), name, n.at, path))
		rest = tail
	}
}

// trimNewline removes the one line end that editors put at the end of a file.
func trimNewline(s string) string {
	return strings.TrimSuffix(strings.TrimSuffix(s, "\n"), "\r")
}
