package linklist

// A Preset is a well-known list. A test keeps the table in docs/checks.md#link-lists equal to Presets; that page has
// the terms and names the sources.
type Preset struct{ Name, URL string }

// Presets has only lists whose own documentation gives both the URL and the terms.
var Presets = []Preset{
	{"cert-pl", "https://hole.cert.pl/domains/v2/domains.txt"},
	{"phishing-database", "https://phish.co.za/latest/phishing-links-ACTIVE.txt"},
}
