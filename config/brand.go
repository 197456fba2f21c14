package config

import (
	"fmt"
	"io"
	"os"
	"strings"

	"sluice/config/brand"
	"sluice/internal/language"
)

// Brand is how the service looks to mailbox users and refused senders.
type Brand struct {
	Name   string `key:"name" check:"brand name" doc:"Name in the header and title of pages, and in From and Subject of our mail. At most 80 characters. Unset: the tenant or domain."`
	Logo   Logo   `key:"logo" file:"name" doc:"A PNG, JPEG, GIF or SVG of at most 64KiB: the name of a file, or a data: URL. An SVG may do nothing but draw. Gmail and Outlook show no SVG."`
	Colour string `key:"colour" check:"colour" doc:"Colour of the header, such as \"#7a1fa2\", in quotes. Links and buttons get a shade of it that can be read."`
}

// A Logo is a picture that was read and checked with the configuration.
type Logo struct{ written, url string }

// String returns the setting as it was written, and URL the picture as a data: URL.
func (l Logo) String() string { return l.written }
func (l Logo) URL() string    { return l.url }

func parseLogo(text string) (Logo, error) {
	if text == "" {
		return Logo{}, nil
	}
	logo, err := readLogo(text)
	if err != nil {
		return Logo{}, err
	}
	return Logo{text, logo.URL()}, nil
}

func readLogo(text string) (*brand.Logo, error) {
	if strings.HasPrefix(text, "data:") {
		return brand.ParseLogo(text)
	}
	if strings.Contains(text, "://") {
		return nil, fmt.Errorf("a logo is not fetched from %q: save it, and name the file", text)
	}
	f, err := os.Open(strings.TrimPrefix(text, "file:"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, brand.MaxLogo+1))
	if err != nil {
		return nil, err
	}
	return brand.NewLogo(data)
}

// checkBy returns an entry of checks for a parser.
func checkBy(parse func(string) (string, error)) func(key, text string) string {
	return func(key, text string) string {
		if _, err := parse(text); err != nil {
			return fmt.Sprintf("%q: %v", key, err)
		}
		return ""
	}
}

var checkBrandName, checkColour, checkLanguage = checkBy(brand.ParseName), checkBy(brand.ParseColour), checkBy(language.ParseCode)
