package attachment

import (
	"bytes"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"sluice/filter"
	"sluice/stream/mime"
	"sluice/stream/unpack"
)

// hasNoExtension reports whether ext, the end of a canonical name of p, only looks like an extension.
func hasNoExtension(p *filter.Part, name, ext string) bool {
	return isNamedBySubject(p, ext) || isNamedByID(p, name, ext) || describesFolder(p, name, ext)
}

func endsDomain(ext string) bool {
	_, is := publicsuffix.PublicSuffix(ext)
	return is
}

// isNamedBySubject reports whether p is an attached message whose name ends in a domain.
// QUIRK: mail programs name such a message by its subject, and not all add ".eml". They open it by its type.
func isNamedBySubject(p *filter.Part, ext string) bool {
	return p.MIME != nil && p.Kind == mime.Message && slices.Equal(p.Declared, []string{"message/rfc822"}) && endsDomain(ext)
}

// isNamedByID reports whether p is a picture by its octets, and its name ends in a domain.
// QUIRK: mail libraries name an inline picture by its Content-ID, such as logo@shop.com.
func isNamedByID(p *filter.Part, name, ext string) bool {
	return p.MIME != nil && (strings.Contains(name, "@") || ext == "com" && !p.MIME.Attached) && endsDomain(ext) &&
		len(p.Types) == 1 && p.Types[0].Family() == unpack.TypePNG.Family() && p.Types[0] != unpack.TypeSVG
}

// folderEndings are banned extensions that folders have too. Not among them are those such as bat and hta, whose
// programs skip what they cannot read.
var folderEndings = strings.Fields("app com img js lib one sys theme website")

// describesFolder reports whether p has the attributes of a folder in an archive.
// QUIRK: macOS packs those of NAME as ._NAME, in the format AppleDouble. If NAME is a file, it is checked itself.
func describesFolder(p *filter.Part, name, ext string) bool {
	return p.MIME == nil && strings.HasPrefix(name, "._") && slices.Contains(folderEndings, ext) &&
		bytes.HasPrefix(p.Head, []byte("\x00\x05\x16\x07\x00\x02\x00\x00"))
}

// binaryPrograms are media types of programs that cannot run unless their octets show it. Scripts can hide in a document.
var binaryPrograms = strings.Fields(`application/x-msdownload application/x-msdos-program application/x-ms-dos-executable
	application/x-dosexec application/x-executable application/x-msi application/vnd.microsoft.portable-executable`)

// isMisdeclared reports whether p is declared as a program, but its names and octets agree that it is a document.
// QUIRK: web applications declare every file so, to make browsers save it.
func isMisdeclared(p *filter.Part, media string) bool {
	if len(p.Names) == 0 || len(p.Types) == 0 || !slices.Contains(binaryPrograms, media) {
		return false
	}
	agree := true
	for _, name := range p.Names {
		readings(name, func(text string) {
			_, ext := extension(text)
			agree = agree && decoys[ext] && !unpack.Mismatch(ext, p.Types) &&
				(p.Types[0] != unpack.TypeText || unpack.ByExtension(ext) == unpack.TypeText)
		})
	}
	return agree
}
