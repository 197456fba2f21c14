package config

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/textfile"
	"sluice/policy"
)

// ${file:PATH} stands for a file's content. Where a setting wants the name of a file, people write it all the same, and
// mean that file. The tag file marks such settings:
//
//	name     the value is a path
//	address  the value is a URL, which may be file:/PATH
//	senders  the value is an entry of a list, or file:PATH
//	sites    likewise
//	domains  likewise
//	lines    likewise, and a file always has entries
//
// A file that holds what the setting takes, such as a path, still stands for its content.

var (
	wholeFile = regexp.MustCompile(`^\$\{file:([^:}][^}]*)\}$`)
	siteEntry = regexp.MustCompile(`(?im)^\s*(brand|hosting)\s`)
)

// expandSetting is expand for a setting with this tag.
func (d *decoder) expandSetting(n *node, tag reflect.StructTag, path string) (text string, ok bool) {
	if !strings.HasPrefix(n.text, "${file:") {
		return d.expand(n, path)
	}
	kind, found := tag.Get("file"), wholeFile.FindStringSubmatch(n.text)
	if kind == "" || found == nil || !d.isFileMeant(found[1], kind) {
		return d.expand(n, path)
	}
	d.written[path] = n.text
	switch name := found[1]; kind {
	case "name":
		return name, true
	case "address":
		whole, _ := filepath.Abs(name) // the file was just read
		return listFile + (&url.URL{Path: whole}).EscapedPath(), true
	default:
		return listFile + name, true
	}
}

// isFileMeant reports whether a file is the one that a setting of this kind wants, rather than its value.
func (d *decoder) isFileMeant(name, kind string) bool {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return false
	}
	content, err := d.read(name)
	if err != nil {
		_, isLarge := errors.AsType[textfile.TooLarge](err)
		return isLarge
	}
	if kind == "lines" {
		return true
	}
	text, err := textfile.Decode(content)
	text = textfile.Trim(text)
	if text == "" {
		return err != nil && !utf8.Valid(content)
	}
	isLine := !strings.ContainsFunc(text, func(r rune) bool { return r == utf8.RuneError || unicode.IsControl(r) && r != '\t' })
	switch kind {
	case "senders":
		return !strings.HasPrefix(text, listFile) && addVisible(&policy.List{}, text) != nil
	case "sites":
		at := siteEntry.FindAllStringIndex(text, 2)
		return !isLine && (len(at) != 1 || at[0][0] > 0 || strings.Contains(text, "#"))
	}
	return !isLine || strings.HasPrefix(text, "<") // an SVG
}

// looksLikePath matches the name of a file that is absolute or begins with a dot. A secret in base64 may begin with a
// slash too, so it takes a known folder or an extension.
var looksLikePath = regexp.MustCompile(`^(file:|~/|\.\.?/|/(etc|run|var|srv|opt|home|root|usr|mnt|tmp|secrets?)/|/.*\.\w+$)|^[\w./-]+\.(secret|token|key|pem|txt)$`)

// warnOfPath warns of a secret that is probably meant to name the file that has it.
func (d *decoder) warnOfPath(n *node, secret string, tag reflect.StructTag, path string) {
	if _, fromFile := d.written[path]; fromFile || tag.Get("file") != "" {
		return
	}
	isFile := false
	if strings.Contains(secret, "/") {
		info, err := os.Stat(secret)
		isFile = err == nil && info.Mode().IsRegular()
	}
	if isFile || looksLikePath.MatchString(secret) {
		d.problems.warnf(n.at, `%q looks like the name of a file, but this text itself is the secret; "${file:PATH}" reads it from a file`, lastKey(path))
	}
}
