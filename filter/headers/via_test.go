package headers

import "testing"

func TestCutVia(t *testing.T) {
	for name, want := range map[string]string{
		"":                       "",
		"Ann via Users":          "Ann",
		"Ann (VIA Users)":        "Ann ",
		"Ann[Via Users] via Bob": "Ann",
		"Ann via ":               "Ann",
		"Ann via":                "Ann via",
		"Olivia Fox":             "Olivia Fox",
		"Via Rail":               "Via Rail",
	} {
		if got, found := cutVia([]byte(name)); string(got) != want || found != (want != name) {
			t.Errorf("cutVia(%q) = %q, %v; want %q", name, got, found, want)
		}
	}
}
