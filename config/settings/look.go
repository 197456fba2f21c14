package settings

import (
	"sluice/config/brand"
	"sluice/internal/language"
)

// Kinds of changes that say how pages and mails look. They do not touch how mail is judged.
const (
	Language = "language" // anybody; Value: a code, such as "de"
	Brand    = "brand"    // a tenant; Name: name, colour or logo; the Value of logo is a data: URL
)

func checkLanguage(_, name, value string) (string, string, error) {
	code, err := language.ParseCode(value)
	if err != nil {
		return "", "", invalid("value", err.Error())
	}
	return "", code, checkNoName(name)
}

func checkBrand(_, name, value string) (_, _ string, err error) {
	switch name {
	case "name":
		value, err = brand.ParseName(value)
	case "colour":
		value, err = brand.ParseColour(value)
	case "logo":
		value, err = normalLogo(value)
	default:
		return "", "", invalid("name", "must be name, logo or colour")
	}
	if err != nil {
		return "", "", invalid("value", err.Error())
	}
	return name, value, nil
}

func normalLogo(url string) (string, error) {
	if url == "" {
		return "", nil
	}
	logo, err := brand.ParseLogo(url)
	if err != nil {
		return "", err
	}
	return logo.URL(), nil
}
