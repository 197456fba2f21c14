package setup

import (
	"slices"
	"testing"

	"sluice/internal/testkit/released"
)

func TestReleasedAnswersAreRecalled(t *testing.T) {
	a := readAnswers(released.Third.Path(t, "setup.yaml"))
	if a == nil || a.Check() != nil || !slices.Equal(a.Domains, []string{"y.test"}) || a.Operator != "it@y.test" || a.Store != storeMail || a.LinkLists != yes || a.ACME != no {
		t.Errorf("got %+v", a)
	}
}
