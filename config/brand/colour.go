package brand

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strings"
)

// An rgb has red, green and blue, from 0 to 255.
type rgb [3]byte

func (c rgb) String() string { return "#" + hex.EncodeToString(c[:]) }

var (
	black, white = rgb{}, rgb{255, 255, 255}
	// The backgrounds on which links have the least contrast: --wet in the console's style sheet.
	lightWash, darkWash = rgb{0xde, 0xec, 0xec}, rgb{0x17, 0x34, 0x3a}
)

func parseRGB(text string) (c rgb, ok bool) {
	digits := strings.TrimPrefix(strings.TrimSpace(text), "#")
	if len(digits) == 3 {
		digits = string([]byte{digits[0], digits[0], digits[1], digits[1], digits[2], digits[2]})
	}
	raw, err := hex.DecodeString(digits)
	if err != nil || len(raw) != len(c) {
		return c, false
	}
	return rgb(raw), true
}

// ParseColour returns a colour as "#rrggbb", and "" for "".
func ParseColour(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	c, ok := parseRGB(text)
	if !ok {
		return "", errors.New(`write the colour like "#0b4f5a"`)
	}
	return c.String(), nil
}

// luminance and contrast are those of WCAG 2.2.
func (c rgb) luminance() (sum float64) {
	for i, weight := range [...]float64{0.2126, 0.7152, 0.0722} {
		if x := float64(c[i]) / 255; x <= 0.04045 {
			sum += weight * x / 12.92
		} else {
			sum += weight * math.Pow((x+0.055)/1.055, 2.4)
		}
	}
	return sum
}

func contrast(a, b rgb) float64 {
	x, y := a.luminance()+0.05, b.luminance()+0.05
	return max(x, y) / min(x, y)
}

// leastContrast is what WCAG's level AA asks of small text.
const leastContrast = 4.5

// readableOn moves c towards black or white until it can be read on a background.
func (c rgb) readableOn(background rgb) rgb {
	goal, mixed := background.ink(), c
	for percent := 1; contrast(mixed, background) < leastContrast && percent <= 100; percent++ {
		for i := range c {
			mixed[i] = byte(int(c[i]) + (int(goal[i])-int(c[i]))*percent/100)
		}
	}
	return mixed
}

// ink returns the colour for text on c. One of black and white has a contrast of 4.58 or more.
func (c rgb) ink() rgb {
	if contrast(c, white) >= leastContrast {
		return white
	}
	return black
}

// A Palette has the colours of pages and mails, as "#rrggbb". Each "On" is for text on the colour before it.
type Palette struct {
	Header, OnHeader         string
	Accent, OnAccent         string // links and buttons
	DarkAccent, OnDarkAccent string // the same in dark mode
}

// Palette returns the brand's colours. The header has the colour itself.
func (b Brand) Palette() Palette {
	c, ok := parseRGB(b.Colour)
	if !ok {
		return Palette{"#0b4f5a", "#ffffff", "#0a5d69", "#ffffff", "#74c6cf", "#05262b"}
	}
	light, dark := c.readableOn(lightWash), c.readableOn(darkWash)
	return Palette{c.String(), c.ink().String(), light.String(), light.ink().String(), dark.String(), dark.ink().String()}
}

// CSS returns a style sheet that sets the tokens of the console's own.
func (p Palette) CSS() string {
	return fmt.Sprintf(":root { --deep: %s; --on-deep: %s; --on-deep-soft: %[2]s; --water: %s; --on-water: %s; --hover: none; }\n"+
		"@media (prefers-color-scheme: dark) { :root { --water: %s; --on-water: %s; } }\n",
		p.Header, p.OnHeader, p.Accent, p.OnAccent, p.DarkAccent, p.OnDarkAccent)
}
