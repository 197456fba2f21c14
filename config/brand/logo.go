package brand

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"image"
	_ "image/gif" // for image.DecodeConfig
	_ "image/jpeg"
	_ "image/png"
	"net/url"
	"strings"
)

const (
	// MaxLogo is the largest logo: 64 KiB. Each digest contains it, and each pod keeps it in memory.
	MaxLogo = 64 << 10
	// maxSide is the largest width and height: 4,096 pixels. A small file can claim gigabytes of them.
	maxSide = 4096
)

// A Logo is a picture that has been checked.
type Logo struct {
	Type          string // "image/png"
	Data          []byte
	Width, Height int // 0 for SVG
}

var errLarge = fmt.Errorf("the logo is larger than %d KiB", MaxLogo>>10)

// NewLogo checks a picture. Its content decides about its type.
func NewLogo(data []byte) (*Logo, error) {
	if len(data) > MaxLogo {
		return nil, errLarge
	}
	if size, format, err := image.DecodeConfig(bytes.NewReader(data)); err == nil {
		if min(size.Width, size.Height) < 1 || max(size.Width, size.Height) > maxSide {
			return nil, fmt.Errorf("the logo has %d by %d pixels, and the limit is %d on each side", size.Width, size.Height, maxSide)
		}
		return &Logo{"image/" + format, data, size.Width, size.Height}, nil
	}
	if !bytes.Contains(data, []byte("<svg")) {
		return nil, errors.New("the logo is no PNG, JPEG, GIF or SVG")
	}
	if err := checkSVG(data); err != nil {
		return nil, fmt.Errorf("the logo is refused: %w", err)
	}
	return &Logo{Type: "image/svg+xml", Data: data}, nil
}

// ParseLogo checks the picture in a data: URL (RFC 2397). It never opens a file or a connection.
func ParseLogo(text string) (*Logo, error) {
	head, content, _ := strings.Cut(text, ",")
	if !strings.HasPrefix(head, "data:") {
		return nil, errors.New(`the logo must be a data: URL, such as "data:image/png;base64,…"`)
	}
	if len(content) > 3*MaxLogo {
		return nil, errLarge
	}
	content, err := url.PathUnescape(content)
	data := []byte(content)
	if err == nil && strings.HasSuffix(head, ";base64") {
		data, err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(content), ""), "="))
	}
	if err != nil {
		return nil, errors.New("the logo’s data: URL is damaged")
	}
	return NewLogo(data)
}

// URL returns the logo as a data: URL.
func (l *Logo) URL() string {
	return "data:" + l.Type + ";base64," + base64.StdEncoding.EncodeToString(l.Data)
}

// Picture returns the brand's logo, or nil if it has none that this version accepts.
func (b Brand) Picture() *Logo {
	if b.Logo == "" {
		return nil
	}
	logo, _ := ParseLogo(b.Logo) // it was checked when it was set
	return logo
}
