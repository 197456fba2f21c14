package mime

import "strings"

const (
	externalBody   = "message/external-body"
	partialMessage = "message/partial"
)

// externalLinks is the largest number of addresses that are reported for one part: 16. An honest
// part has one.
const externalLinks = 16

// external appends the addresses in the parameters of a message/external-body to list: a URL (RFC
// 2017 section 3), a file by FTP (RFC 2046 sections 5.2.3.1 to 5.2.3.3), or a server that sends the
// content by mail (5.2.3.5). It ignores access-type.
func (p *params) external(list []string) []string {
	for _, url := range p.get("url") {
		// Long URLs are folded, which leaves blanks in them.
		url = strings.Join(strings.Fields(url), "")
		if url != "" {
			list = append(list, url)
		}
	}
	name := first(p.get("name"))
	if directory := strings.Trim(first(p.get("directory")), "/"); directory != "" {
		name = directory + "/" + name
	}
	for _, site := range p.get("site") {
		list = append(list, "ftp://"+site+"/"+name)
	}
	for _, server := range p.get("server") {
		list = append(list, "mailto:"+server)
	}
	return list[:min(len(list), externalLinks)]
}

func first(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[0]
}
