package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"net/http"
	"path"
	"regexp"
	"sync"
)

//go:embed static
var staticFiles embed.FS

// staticVersion is a hash of all files. It is part of their paths, so that browsers can cache them
// for ever.
var staticVersion = func() string {
	all, sum := sha256.New(), [sha256.Size]byte{}
	files, err := staticFiles.ReadDir("static")
	if err != nil {
		panic(err) // they are embedded
	}
	for _, f := range files {
		text, _ := staticFiles.ReadFile("static/" + f.Name())
		all.Write(text)
	}
	return hex.EncodeToString(all.Sum(sum[:0])[:6])
}()

// staticTypes are the MIME types by extension. mime.TypeByExtension depends on the machine.
var staticTypes = map[string]string{".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}

// acceptsGzip matches what browsers send. A client that gives gzip a weight gets the plain file.
var acceptsGzip = regexp.MustCompile(`(^|, ?)gzip(,|$)`)

// compressedFiles has the files by name. Pages are not compressed: their length would tell about mail (BREACH).
var compressedFiles = sync.OnceValue(func() map[string][]byte {
	all := map[string][]byte{}
	files, _ := staticFiles.ReadDir("static") // they are embedded, and a bytes.Buffer does not fail
	for _, f := range files {
		var out bytes.Buffer
		text, _ := staticFiles.ReadFile("static/" + f.Name())
		z := gzip.NewWriter(&out)
		_, _ = z.Write(text)
		_ = z.Close()
		all[f.Name()] = out.Bytes()
	}
	return all
})

func serveStatic(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	text, err := staticFiles.ReadFile("static/" + name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", staticTypes[path.Ext(name)])
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	w.Header().Set("Vary", "Accept-Encoding")
	if acceptsGzip.MatchString(r.Header.Get("Accept-Encoding")) {
		w.Header().Set("Content-Encoding", "gzip")
		text = compressedFiles()[name]
	}
	_, _ = w.Write(text) // fails if the client has gone
}

// Static returns the path of a file of this package, such as "sluice.css" or "mark.svg". A
// changed file has another path.
func Static(name string) string { return "/static/" + staticVersion + "/" + name }
