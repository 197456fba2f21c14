package factor

import (
	"fmt"
	"image/color"
	"strings"

	"github.com/boombuler/barcode/qr"
	"github.com/pquerna/otp/totp"
)

// A Key is what a person puts into an app.
type Key struct {
	Secret string
	URL    string // otpauth://totp/…
}

// NewKey returns a random Key. Apps list it under the names of the site and the mailbox.
func NewKey(site, mailbox string) (Key, error) {
	noColons := strings.NewReplacer(":", " ") // a colon stands between the two
	key, err := totp.Generate(totp.GenerateOpts{Issuer: noColons.Replace(site), AccountName: noColons.Replace(mailbox), Period: period})
	if err != nil {
		return Key{}, err
	}
	return Key{key.Secret(), key.URL()}, nil
}

// A Drawing is a QR code for SVG. It is part of the page, as the URL of a picture would get into access logs.
type Drawing struct {
	Size int    // its width and height
	Path string // the dark modules
}

// Draw returns the QR code of k.
func (k Key) Draw() (Drawing, error) {
	const margin = 4 // the quiet zone that readers need
	code, err := qr.Encode(k.URL, qr.M, qr.Auto)
	if err != nil {
		return Drawing{}, err
	}
	var path strings.Builder
	size := code.Bounds().Dx()
	for y := range size {
		for x := range size {
			if code.At(x, y) == color.Black {
				fmt.Fprintf(&path, "M%d %dh1v1h-1z", x+margin, y+margin)
			}
		}
	}
	return Drawing{size + 2*margin, path.String()}, nil
}
