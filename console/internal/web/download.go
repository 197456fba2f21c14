package web

import (
	"bytes"
	"encoding/csv"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A Download is an answer that is a stored message or a table, for a page and a program alike.
type Download struct {
	Message io.Reader
	Size    int64
	Time    time.Time
	CSV     string // the name of a table, without ".csv"; "": it is a message
}

// SaveCSV returns lines as a file for spreadsheets. Texts in them must have passed EscapeCell.
func SaveCSV(name string, lines [][]string) Download {
	file := bytes.NewBufferString("\uFEFF") // without it, Excel does not read UTF-8
	w := csv.NewWriter(file)
	w.UseCRLF = true      // RFC 4180
	_ = w.WriteAll(lines) // a bytes.Buffer does not fail
	return Download{Message: file, Size: int64(file.Len()), CSV: name}
}

// downloadTime is how long a download may take: 15 minutes, enough for 50 MiB at 500 kbit/s.
const downloadTime = 15 * time.Minute

// write sends the file. Its name has nothing that the message's author chose.
func (d Download) write(c *server, q *Call) {
	q.AllowTime(downloadTime)
	h := q.Writer.Header()
	h.Set("Content-Type", "message/rfc822")
	h.Set("Content-Disposition", `attachment; filename="message-`+d.Time.UTC().Format("20060102-150405")+`.eml"`)
	if d.CSV != "" {
		h.Set("Content-Type", "text/csv; charset=utf-8; header=present")
		h.Set("Content-Disposition", `attachment; filename="`+d.CSV+`.csv"`)
	}
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("Content-Length", strconv.FormatInt(d.Size, 10))
	if _, err := io.Copy(q.Writer, d.Message); err != nil {
		c.conf.Log.Info("download broken off", "class", ClassOf(err))
		panic(http.ErrAbortHandler) // so that no client takes the part for the whole
	}
}

// EscapeCell keeps a spreadsheet from taking a text for a formula. Those that split cells at semicolons or
// tabs see the beginning of a cell there, too.
func EscapeCell(text string) string {
	var out strings.Builder
	begins := true
	for _, r := range text {
		if begins && strings.ContainsRune("=+-@＝＋－＠", r) {
			out.WriteByte('\'')
		}
		out.WriteRune(r)
		begins = strings.ContainsRune(";\t\r\n", r) || begins && (r == ' ' || r == '"')
	}
	return out.String()
}
