package e2e

import (
	"context"
	"io"
	"testing"

	"sluice/filter/antivirus"
	"sluice/policy"
	"sluice/test/hostile"
	"sluice/test/smtptest"
)

// A blindEngine never finds anything.
type blindEngine struct{}

func (blindEngine) Scan(ctx context.Context, content *antivirus.Content) antivirus.Vote {
	for {
		if _, err := content.Next(ctx); err == io.EOF {
			return antivirus.Vote{Result: antivirus.Clean}
		} else if err != nil {
			return antivirus.Vote{}
		}
	}
}

// TestHostileOneEngineKnows: mail is refused if one of two engines finds
// something, whichever it is.
func TestHostileOneEngineKnows(t *testing.T) {
	smtptest.CheckLeaks(t)
	for _, engines := range [][]antivirus.Engine{{eicarEngine{}, blindEngine{}}, {blindEngine{}, eicarEngine{}}} {
		m, err := antivirus.New(antivirus.Settings{Engines: []antivirus.EngineSettings{
			{Name: "one", Engine: engines[0], Feed: antivirus.FeedLeaves},
			{Name: "two", Engine: engines[1], Feed: antivirus.FeedLeaves},
		}})
		if err != nil {
			t.Fatal(err)
		}
		s := newHostileScanner(t, m)
		for _, c := range hostile.Cases() {
			if c.Row == 32 && s.scan(t, c.Message).Action != policy.Reject {
				t.Errorf("%s passes", caseName(&c))
			}
		}
		m.Wait()
	}
}
