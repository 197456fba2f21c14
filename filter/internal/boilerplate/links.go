// Package boilerplate knows what programs add to their users' mail: the footers of mail apps and virus scanners, and
// the links that stand for large files.
//
// Anybody can copy these, so they say nothing about a message, either good or bad.
package boilerplate

import (
	"bytes"
	_ "embed"
	"regexp"
	"strings"
	"sync"

	"sluice/internal/byteset"
)

// A Kind says why a program adds an address. It is empty for all other addresses.
type Kind string

const (
	Footer Kind = "footer" // it leads to the program's maker
	Icon   Kind = "icon"   // it is the picture in a footer, or before a file's name
	File   Kind = "file"   // it leads to a file, which anybody can have put there

	// Signature is a profile, a chat, a map or a booking page, which anybody can have.
	Signature Kind = "signature"
)

//go:embed links.txt
var linkRows string

type address struct {
	kind Kind
	rest *regexp.Regexp
}

// addresses returns the rows of each host.
var addresses = sync.OnceValue(func() map[string][]address {
	query := strings.NewReplacer("{", `(\?((`, "}", `)=[\w:,+-]*&?)*)?`)
	byHost := map[string][]address{}
	for _, row := range splitRows(linkRows) {
		a := address{Kind(row[0]), regexp.MustCompile("^(" + query.Replace(row[2]) + ")$")}
		for host := range strings.SplitSeq(row[1], ",") {
			byHost[host] = append(byHost[host], a)
		}
	}
	return byHost
})

// An ending is the last octets of a host, as many as the shortest listed one has.
type ending [5]byte

// endings has those of the listed hosts. It turns most of a newsletter's links away before their host is read.
var endings = sync.OnceValue(func() map[ending]bool {
	set := map[ending]bool{}
	for host := range addresses() {
		set[ending([]byte(host[len(host)-len(ending{}):]))] = true
	}
	return set
})

var hostEnd = byteset.Of("/?")

// splitRows returns the fields of each line that is neither blank nor a comment.
func splitRows(text string) (rows [][]string) {
	for line := range strings.Lines(text) {
		if row := strings.Fields(line); len(row) > 0 && row[0] != "#" {
			rows = append(rows, row)
		}
	}
	return rows
}

// hostPrefix matches what rows leave out of a host: a firm's name at SharePoint, a country at LinkedIn, or the last word of a footer.
// QUIRK: Avast and AVG write "Virus-free.www.avg.com".
var hostPrefix = regexp.MustCompile(`^[\pL\d-]+(?:\.((?:sharepoint|linkedin)\.com)$|\.www\.)`)

// KindOf returns the kind of an address as it is written. Programs disguise nothing, so no other spelling counts.
func KindOf(url []byte) Kind {
	url, isWeb := bytes.CutPrefix(url, []byte("https://"))
	if !isWeb {
		url, isWeb = bytes.CutPrefix(url, []byte("http://"))
	}
	end := hostEnd.Find(url)
	if !isWeb || end < len(ending{}) || !endings()[ending(url[end-len(ending{}):])] {
		return ""
	}
	host, rest := bytes.TrimPrefix(url[:end], []byte("www.")), bytes.TrimPrefix(url[end:], []byte("/"))
	if bytes.HasSuffix(host, []byte(".sharepoint.com")) || bytes.HasSuffix(host, []byte(".linkedin.com")) || bytes.Contains(host, []byte(".www.")) {
		host = hostPrefix.ReplaceAll(host, []byte("$1"))
	}
	for _, a := range addresses()[string(host)] {
		if a.rest.Match(rest) {
			return a.kind
		}
	}
	return ""
}

// fileName matches a name, and the size that Apple puts after it. Pages, programs and macros are left out.
var fileName = regexp.MustCompile(`(?i)^[^/]+\.(mov|mp[34g]|m4[av]|avi|mkv|webm|wmv|mts|3gp|wav|flac|aiff?|jpe?g|png|gif|heic|tiff?|dng|cr[23]|nef|` +
	`mpeg|m2ts|mxf|flv|ogg|opus|aac|wma|bmp|webp|heif|arw|raf|orf|rw2|raw|cdr|dcm|skp|rvt|ifc|obj|fbx|blend|numbers|ppsx|bz2|` +
	`psd|ai|eps|indd|dwg|dxf|stl|ste?p|pdf|docx?|xlsx?|pptx?|od[pst]|key|pages|epub|csv|txt|log|zip|rar|7z|tar|t?gz|xz)[\s\pZ]*([\d.,]+[\s\pZ]*\pL+)?$`)

// NamesFile reports whether the text of a link is what a program writes for a large file.
func NamesFile(text []byte) bool {
	return fileName.Match(text) || len(text) > 0 && len(Remove(bytes.ToLower(text))) == 0
}
