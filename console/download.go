package console

import (
	"bufio"
	"io"
	"net/http"
	"strconv"
	"time"

	"sluice/settings"
)

// A download is an answer that is a stored message or a table, for a page and a program alike.
type download struct {
	message io.Reader
	size    int64
	time    time.Time
	csv     string // the name of a table, without ".csv"; "": it is a message
}

// downloadMessage returns a stored message as a file.
func (c *Console) downloadMessage(q *call) (any, error) {
	_, held, err := c.namedMessage(q, settings.Download)
	if err != nil {
		return nil, err
	}
	message, err := c.heldFor(q.who).download(q, held)
	if err != nil {
		return nil, err
	}
	checked := bufio.NewReader(message)
	if _, err := checked.Peek(1); err != nil && err != io.EOF { // while there can still be an error page
		return nil, vaultError(err)
	}
	return download{message: checked, size: held.Size, time: held.Time}, nil
}

// downloadTime is how long a download may take: 15 minutes, enough for 50 MiB at 500 kbit/s.
const downloadTime = 15 * time.Minute

// write sends the file. Its name has nothing that the message's author chose.
func (d download) write(c *Console, q *call) {
	q.allowTime(downloadTime)
	h := q.w.Header()
	h.Set("Content-Type", "message/rfc822")
	h.Set("Content-Disposition", `attachment; filename="message-`+d.time.UTC().Format("20060102-150405")+`.eml"`)
	if d.csv != "" {
		h.Set("Content-Type", "text/csv; charset=utf-8; header=present")
		h.Set("Content-Disposition", `attachment; filename="`+d.csv+`.csv"`)
	}
	h.Set("Content-Security-Policy", "default-src 'none'; sandbox")
	h.Set("Content-Length", strconv.FormatInt(d.size, 10))
	if _, err := io.Copy(q.w, d.message); err != nil {
		c.Log.Info("download broken off", "class", classOf(err))
		panic(http.ErrAbortHandler) // so that no client takes the part for the whole
	}
}
