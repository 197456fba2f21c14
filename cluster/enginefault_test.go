package cluster

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// A sharedLog collects the lines of a pod that runs.
type sharedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *sharedLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *sharedLog) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func (l *sharedLog) count(words string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), words)
}

func TestAlarmLogsOnceAMinute(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		log := new(sharedLog)
		a := alarm{log: log.logger(), what: "broken", mended: "mended"}
		for range 150 { // it comes and goes each second
			a.raise("why", "how")
			a.clear(0)
			time.Sleep(time.Second)
		}
		if log.count("broken") != 3 || log.count("mended") != 3 {
			t.Errorf("the log has:\n%s", log.text.String())
		}
	})
}

func TestReasonQuotesNoArguments(t *testing.T) {
	got := reasonOf(errors.New("ERR unknown command 'eval', with args beginning with: 'block ann@y.test'"))
	if got != "ERR unknown command 'eval'" {
		t.Error(got)
	}
}

func TestReasonOfValkeyForScriptWithoutRight(t *testing.T) {
	err := errors.New("ERR ACL failure in script: User pod has no permissions to run the 'zadd' command script: 1f2e, on @user_script:9.")
	if got := reasonOf(err); !strings.HasSuffix(got, "'zadd' command") || remedyFor(err) != rightsRemedy {
		t.Error(got, remedyFor(err))
	}
}
