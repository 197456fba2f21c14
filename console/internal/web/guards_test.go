package web

import (
	"testing"

	"sluice/config/settings"
)

func TestEachKindIsGuarded(t *testing.T) {
	for _, kind := range settings.Kinds() {
		if _, is := guards[kind]; !is {
			t.Errorf("the kind %s needs a row in guards", kind)
		}
	}
}
