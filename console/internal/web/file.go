package web

import "net/http"

// A File is an answer that the browser shows as it is, such as a picture. It must be the program's own, and never from mail.
type File struct {
	Type    string // MIME type
	Content []byte
}

func (f File) write(w http.ResponseWriter) {
	w.Header().Set("Content-Type", f.Type)
	// An SVG picture has its styles in itself. It can load nothing, and no script runs.
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; sandbox")
	_, _ = w.Write(f.Content) // fails if the client has gone
}
