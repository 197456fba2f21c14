package console

import (
	"strings"
	"testing"
)

func TestStatusNamesLayersThatAreOff(t *testing.T) {
	page := text(newWorld(t).as("operator", "").get("/status"))
	for words, want := range map[string]bool{
		"Checks that are off": true, "dns_lists: [{preset: spamhaus-zen}": true, "3 problems need attention": true, "greylist: doubt": false,
	} {
		if strings.Contains(page, words) != want {
			t.Errorf("%q on the page: want %v\n%s", words, want, page)
		}
	}
}
