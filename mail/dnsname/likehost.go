package dnsname

import (
	"bytes"
	"strings"

	"golang.org/x/net/publicsuffix"
)

// HostSize is the longest host name: 253 octets, the limit of RFC 1035 section 2.3.4 as text.
const HostSize = 253

// LikeHost reports whether h looks like a host name to readers.
func LikeHost(h []byte) bool {
	if len(h) > HostSize || bytes.Contains(h, []byte("..")) {
		return false
	}
	dot := bytes.LastIndexByte(h, '.')
	if dot < 1 {
		return false
	}
	top := h[dot+1:]
	// "of this.It was": a sentence.
	if before := h[dot-1]; len(top) > 1 && 'A' <= top[0] && top[0] <= 'Z' && top[1]|0x20 == top[1] && before|0x20 == before && before != 'w' {
		return false
	}
	return IsTopLevel(top)
}

// IsTopLevel reports whether label is a top-level domain.
func IsTopLevel(label []byte) bool {
	if len(label) < 2 || len(label) > 24 {
		return false
	}
	var space [24]byte
	label = append(space[:0], label...)
	for i, c := range label {
		if 'A' <= c && c <= 'Z' {
			label[i] = c | 0x20
		}
	}
	switch string(label) { // the most frequent ones, without an allocation
	case "com", "org", "net", "edu", "gov", "info", "biz", "uk", "de", "fr", "it", "nl", "eu", "us", "io", "co", "jp", "cn", "ru":
		return true
	case "txt", "html", "htm", "pdf", "doc", "docx", "xls", "xlsx", "jpg", "gif", "png", "php", "exe", "xml", "log", "conf", "asp", "cgi", "tar", "gz":
		return false
	}
	_, icann := publicsuffix.PublicSuffix(string(label))
	return icann
}

// IsIP reports whether a host can only be an IP address. No top-level domain begins with a digit.
func IsIP(host string) bool {
	last := host[strings.LastIndexByte(host, '.')+1:]
	return last != "" && last[0] <= '9' || strings.Contains(host, ":")
}
