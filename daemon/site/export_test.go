package site

import (
	"testing"

	"sluice/config/settings"
)

func TestEveryKindOfChangeHasARow(t *testing.T) {
	for _, kind := range settings.Kinds() {
		if _, known := exports[kind]; !known {
			t.Errorf("the kind %s needs a row in exports", kind)
		}
	}
}
