package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const waveID = "4F4HGT0NQ0Y68.1"

var waveTime = time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)

func formatCopy(serial int, verdict, doubt string) string {
	return fmt.Sprintf(`{"id":"4F4HGT0NQ0Y68.%d","time":%q,"author":"kim\u001b[2J@lure.test","subject":"$(reboot)\u202e","verdict":%q,"score":1.5,
		"to":[{"address":"ann@y.test"}],"copy":{"same":["text"],"ticked":%t,"doubt":%q}}`, serial, waveTime.Format(time.RFC3339), verdict, doubt == "", doubt)
}

// formatCopies returns an answer that reaches some days to both sides of the message. more can replace fields of "copies".
func formatCopies(days int, next, more string, rows ...string) string {
	return fmt.Sprintf(`{"mail":[%s],"pods":[{"name":"pod-a","ok":true}],"next":%q,"copies":{"of":%q,"comparable":true,"stored":true,"since":%q,"until":%q%s}}`,
		strings.Join(rows, ","), next, waveID, waveTime.AddDate(0, 0, -days).Format(time.RFC3339), waveTime.AddDate(0, 0, days).Format(time.RFC3339), more)
}

// silence returns an answer to which the pod has added nothing.
func silence(answer string) string { return strings.Replace(answer, `"ok":true`, `"ok":false`, 1) }

// serveCopies returns an admin address whose parameter "next" is the number of the answer. One with "error" fails.
func serveCopies(t *testing.T, answers ...string) (flag string, asked *atomic.Int32) {
	asked = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if r.URL.Path != consoleAPI+"/mail" || r.URL.Query().Get("copies_of") != waveID {
			t.Errorf("it has asked for %s", r.URL)
		}
		n, _ := strconv.Atoi(r.URL.Query().Get("next"))
		if strings.Contains(answers[n], `"error"`) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, answers[n])
	}))
	t.Cleanup(server.Close)
	return "--admin=" + server.Listener.Addr().String(), asked
}

func TestTraceCopies(t *testing.T) {
	itself, second := formatCopy(1, "delivered", ""), formatCopy(2, "delivered", "A known sender.")
	for _, c := range []struct {
		name       string
		answers    []string
		code, rows int
		says       string
	}{
		{"a repeated row", []string{formatCopies(1, "1", "", itself), formatCopies(2, "", "", itself, second)}, ExitDone, 2, "Not ticked: A known sender."},
		// The rows of the third day take two pages. The answer after the fifth day is not asked for.
		{"the bound", []string{formatCopies(3, "1", "", itself), formatCopies(3, "2", ""), formatCopies(3, "3", "", second), formatCopies(5, "4", "")}, ExitDone, 2, "--within goes further"},
		{"no row of its own", []string{formatCopies(1, "1", ""), formatCopies(3, "2", ""), formatCopies(4, "3", ""), formatCopies(5, "4", "", second)}, ExitDone, 1, "--within goes further"},
		{"a silent pod", []string{silence(formatCopies(1, "1", "", itself)), formatCopies(2, "", "")}, ExitFailed, 1, "pod-a did not answer"},
		{"a refusal", []string{`{"error":"No such message."}`}, ExitFailed, 0, "No such message."},
		{"a later refusal", []string{formatCopies(1, "1", "", itself), `{"error":"Busy."}`}, ExitFailed, 1, "may be more copies: Busy."},
		{"no progress", []string{formatCopies(1, "1", "", itself), formatCopies(1, "1", "")}, ExitFailed, 1, "no progress"},
		{"too little text", []string{formatCopies(0, "", `,"comparable":false`, itself)}, ExitDone, 1, "too little text"},
		{"no store", []string{formatCopies(1, "", `,"stored":false`, itself)}, ExitDone, 1, "Without reports.keep"},
		{"a foreign id", []string{formatCopies(1, "", "", `{"id":"x' OR all '"}`)}, ExitFailed, 0, "none of Sluice's"},
	} {
		admin, _ := serveCopies(t, c.answers...)
		code, out, errs := command(t, "", "trace", admin, "--copies", strings.ToLower(waveID))
		if code != c.code || strings.Count(out, "\n") != c.rows || !strings.Contains(out+errs, c.says) || strings.ContainsAny(out+errs, "\x1b\u202e") {
			t.Errorf("%s: exit %d\n%s%s", c.name, code, out, errs)
		}
		code, out, _ = command(t, "", "trace", admin, "--copies", waveID, "--json")
		var list struct {
			Mail       []struct{ Score float64 }
			Unfinished bool
		}
		if err := json.Unmarshal([]byte(out), &list); code != c.code || c.rows > 0 && (err != nil || len(list.Mail) != c.rows || list.Mail[0].Score != 1.5 || list.Unfinished != (code != ExitDone)) {
			t.Errorf("%s as JSON: exit %d, %v\n%s", c.name, code, err, out)
		}
	}
}

func TestWrongUseOfCopiesAsksNothing(t *testing.T) {
	admin, asked := serveCopies(t, "{}")
	for line, says := range map[string]string{
		"trace --copies 4F4HGT0NQ0Y68":                  "not the id of a message",
		"trace --copies " + waveID + " ann@y.test":      "takes no text",
		"trace --copies " + waveID + " --since 9d":      "--within says",
		"trace --copies " + waveID + " --within soon":   "--within:",
		"dovecot junk --undo ann@y.test":                "not the id of a message",
		"dovecot junk " + waveID + " --folder inbox":    "other than the inbox",
		"dovecot junk " + waveID + " --users /dev/null": "has no logins",
	} {
		if code, _, errs := command(t, "", append(strings.Fields(line), admin)...); code == ExitDone || !strings.Contains(errs, says) || asked.Load() > 0 {
			t.Errorf("%s: exit %d, %s", line, code, errs)
		}
	}
}

func TestJunkDryRunHasOnlyIDs(t *testing.T) {
	admin, asked := serveCopies(t, silence(formatCopies(1, "", "",
		formatCopy(1, "delivered", ""), formatCopy(2, "delivered", "A known sender."), formatCopy(3, "rejected", ""), formatCopy(4, "spooled", ""))))
	code, out, errs := command(t, "", "dovecot", "junk", waveID, admin, "--dry-run", "--folder", "Bob's spam")
	const want = `doveadm mailbox create -A -s 'Bob'\''s spam' 2>/dev/null || true
doveadm flags remove -A SluiceJunk-4F4HGT0NQ0Y68.1 mailbox INBOX keyword SluiceJunk-4F4HGT0NQ0Y68.1
doveadm -o plugin/fts= -o fts= flags add -A SluiceJunk-4F4HGT0NQ0Y68.1 mailbox INBOX since 2026-03-08 '(' header Received 'id 4F4HGT0NQ0Y68.1;' \
  OR header Received 'id 4F4HGT0NQ0Y68.1 ' \
  OR header Received 'id 4F4HGT0NQ0Y68.4;' \
  OR header Received 'id 4F4HGT0NQ0Y68.4 ' ')'
doveadm move -A 'Bob'\''s spam' mailbox INBOX keyword SluiceJunk-4F4HGT0NQ0Y68.1
`
	if code != ExitFailed || out != want || !strings.Contains(errs, "pod-a did not answer") || !strings.Contains(errs, "A known sender.") || strings.ContainsAny(errs, "\x1b\u202e") {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
	if _, out, _ := command(t, "", "dovecot", "junk", waveID, admin, "--dry-run", "--unticked"); !strings.Contains(out, "68.2;") || strings.Contains(out, "68.3") {
		t.Errorf("with --unticked:\n%s", out)
	}
	asked.Store(0)
	const report = "9bbc3d5c62515f9c"
	if code, out, _ := command(t, "", "dovecot", "junk", report, admin, "--dry-run", "--undo"); code != ExitDone || !strings.Contains(out, "keyword SluiceJunk-"+report) || asked.Load() > 0 {
		t.Errorf("with --undo: exit %d\n%s", code, out)
	}
}

func TestJunkTakesNoAnswerFromAPipe(t *testing.T) {
	a := &app{stdin: strings.NewReader("y\n")}
	if err := new(dovecotJunkCommand).confirm(a, "Move?"); err == nil || !strings.Contains(err.Error(), "--yes") {
		t.Errorf("without --yes: %v", err)
	}
}
