package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sluice/cmd/proxy/cli"
)

func TestReportStopsAtTheLimitOfTheRunningProcess(t *testing.T) {
	src := goodConfig(t, "")
	h := startHost(t, src, "--set", "limits.max_message=100KiB") // which the file does not have
	large := mailOf("a@x.test", "1", strings.Repeat(lure, 8<<20/len(lure)))
	in := strings.NewReader(large)
	var out strings.Builder
	code := program.Run(t.Context(), []string{"report", "--as", "spam", "--config", src.File, "--admin", h.Admin, "-"}, in, io.Discard, &out)
	if said := out.String(); code != cli.ExitFailed || !strings.Contains(said, "limits.max_message of the running process, 100KiB") {
		t.Errorf("exit %d, %s", code, said)
	}
	if read := len(large) - in.Len(); read > 256<<10 {
		t.Errorf("%d octets were read", read)
	}

	const separator = "From a@x.test Mon Jan  4 10:00:00 2027\n"
	mbox := separator + large + "\n" + separator + mailOf("a@x.test", "2", lure)
	code, reported, errs := command(t, mbox, "report", "--as", "spam", "--admin", h.Admin, "-")
	if code != cli.ExitFailed || !strings.Contains(errs, "-#1: larger than") || !strings.Contains(reported, `"file":"-#2"`) {
		t.Errorf("an mbox: exit %d, %s%s", code, reported, errs)
	}
}

// The configuration comes by standard input, where a second reading would find nothing.
func TestReportReadsTheConfigurationOnce(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /limits", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"max_message":52428800}`) })
	mux.HandleFunc("POST /-/reports", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"state":"refuse"}`) })
	server := httptest.NewServer(mux)
	defer server.Close()
	dir := files(t, map[string]string{"1.eml": mailOf("a@x.test", "1", lure), "2.eml": mailOf("a@x.test", "2", lure)})
	code, out, errs := command(t, "admin: {address: \""+server.Listener.Addr().String()+"\"}\n", "report", "--as", "spam", "--config", "-", dir)
	if code != cli.ExitDone || strings.Count(out, `"refuse"`) != 2 {
		t.Errorf("exit %d, %s%s", code, out, errs)
	}
}
