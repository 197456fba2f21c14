package e2e

import (
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"sluice/cmd/proxy/cli"
	"sluice/test/hostile"
)

func inUTF16(s string, mark unicode.BOMPolicy) string {
	wide, _ := unicode.UTF16(unicode.LittleEndian, mark).NewEncoder().String(s)
	return wide
}

func inGzip(s string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, s)
	_ = w.Close()
	return b.String()
}

// inOutlook returns a .msg with the header and the text of a message, and with a script if that has a name.
func inOutlook(message, script string) string {
	const s, file = "__substg1.0_", "__attach_version1.0_#00000000/__substg1.0_"
	header, text, _ := strings.Cut(message, "\r\n\r\n")
	streams := map[string]string{s + "001A001E": "IPM.Note", s + "007D001E": header, s + "1000001F": inUTF16(text, unicode.IgnoreBOM)}
	if script != "" {
		streams[file+"3707001E"], streams[file+"37010102"] = script, "var price = 12;\n"
	}
	return string(hostile.Compound(streams))
}

// A message has the same findings however it was saved.
func TestScanSavedForms(t *testing.T) {
	const from = "From ann@sender.test Mon Dec 21 10:00:00 2026\n"
	m := lf(attached("offer.js", "application/octet-stream", []byte("var price = 12;\n")))
	dir := files(t, map[string]string{
		"plain.eml": m, "bom.eml": "\ufeff" + m, "utf16.eml": inUTF16(m, unicode.UseBOM), "empty-line.eml": "\n" + m,
		"outlook.msg": inOutlook(scanned(plain), "offer.js"), "apple.emlx": fmt.Sprintf("%d  \n%s<?xml?>\n<plist></plist>\n", len(m), m),
		"amavis.gz": inGzip(m), "export.zip": string(zipped(t, "1.eml", []byte(m))),
		"tight.mbox": strings.Repeat(from+m, 3), "date.mbox": strings.Repeat("From - Mon, 21 Dec 2026 10:00:00 GMT\n"+m+"\n", 3),
		"maildir/cur/1": m, "maildir/new/2": m, "maildir/.Archive/cur/3": m, "maildir/.Archive/new/4": m,
		"thunderbird/Junk": strings.Repeat(from+m+"\n", 3), "thunderbird/Junk.msf": "// <!-- <mdb:mork:z v=\"1.4\"/> -->\n", "empty.eml": "",
	})
	code, got, errs := results(t, "", dir)
	if code != exitRefused || len(got) != 8+3+3+4+3 || !strings.Contains(errs, "1 × an index of Thunderbird (.msf), 1 × empty") {
		t.Errorf("exit %d, %q, %s", code, brief(got), errs)
	}
	for _, r := range got {
		if len(r.Findings) != 1 || r.Findings[0].Rule != "attachment.banned" {
			t.Errorf("%s: %+v", r.File, r.Findings)
		}
	}
	if code, got, errs := results(t, "", filepath.Join(dir, "empty.eml")); code != cli.ExitFailed || len(got) > 0 || !strings.Contains(errs, "empty.eml: empty, not a message") {
		t.Errorf("an empty file: exit %d, %q, %s", code, brief(got), errs)
	}
}

// A report of a saved message is about the same campaign as one of the message itself.
func TestReportSavedForms(t *testing.T) {
	h := startHost(t, goodConfig(t, ""))
	report := func(file string) (int, string, string) {
		return command(t, file, "report", "--admin", h.Admin, "--as", "spam", "-")
	}
	m := mailOf("a@x.test", "1", lure)
	_, want, _ := report(m)
	want, _, _ = strings.Cut(want, `"result"`)
	for _, file := range []string{inOutlook(m, ""), inGzip(m), inUTF16(m, unicode.UseBOM)} {
		if code, out, errs := report(file); code != cli.ExitDone || !strings.Contains(want, `"refuse"`) || !strings.HasPrefix(out, want) {
			t.Errorf("%.8q: exit %d, %s%s, want %s", file, code, out, errs, want)
		}
	}
	if code, out, errs := report(aPDF); code != cli.ExitFailed || out != "" || !strings.Contains(errs, "a PDF, not a message") {
		t.Errorf("a PDF: exit %d, %s%s", code, out, errs)
	}
	if status, text := askAdmin(t, h.Admin, http.MethodPost, "/-/reports?as=spam", aPDF); status != http.StatusBadRequest || !strings.Contains(text, "a PDF") {
		t.Errorf("a PDF by HTTP: %d %s", status, text)
	}
}

func TestTrainSavedForms(t *testing.T) {
	mail := map[string]string{"ham/.Junk/cur/1": example(99, true), "ham/a.pdf": aPDF}
	for i := range 10 {
		mail[fmt.Sprintf("ham/%d.msg", i)] = inOutlook(example(i, false), "")
		mail[fmt.Sprintf("spam/%d.msg", i)] = inOutlook(example(i, true), "")
	}
	dir := files(t, mail)
	code, _, errs := command(t, "", "train", "--ham", filepath.Join(dir, "ham"), "--spam", filepath.Join(dir, "spam"))
	for _, want := range []string{" 10 different good messages and 10 of spam", ".Junk: left out", "1 × a PDF"} {
		if code != cli.ExitDone || !strings.Contains(errs, want) {
			t.Errorf("exit %d, %q; want %q", code, errs, want)
		}
	}
}
