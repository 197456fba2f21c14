package console

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/internal/parse/addrlist"
	"sluice/policy"
	"sluice/settings"
)

// maxURL is the longest query of a URL: 256 KiB. Load balancers often allow much less.
const maxURL = 256 << 10

const (
	// maxServers is that of package settings. Here it keeps more from being tested.
	maxServers = 20
	// maxChain is the number of aliases that one may lead through: 32. Rights are checked along each alias's chain.
	maxChain = 32
	// maxWords and maxSearch bound a search in held mail and the vault, where each word is looked for in each message.
	maxWords, maxSearch = 64, 4 << 10
	// maxEntries is the number of entries that one request can add to lists or remove, and that people can have on an
	// owner's two lists: 100,000. Each answer has them all.
	maxEntries = 100_000
	// largeBody is the size from which a request waits for its turn: 64 KiB. With 1 MiB of short entries it takes up to
	// 150 MB, and a whole list of mailboxes twice as much.
	largeBody = 64 << 10
	// maxLong is the number of other large requests, such as searches, that run at once: 4, with up to 50 MB each.
	maxLong = 4
	// turnWait is how long a request waits for that, and turnTime how long it then has for the rest and for its answer.
	turnWait, turnTime = 20 * time.Second, time.Minute
)

var (
	errManyLarge  = &failure{Status: http.StatusServiceUnavailable, Text: "Not saved, as other large requests are being worked on. Try again in a minute."}
	errLongSearch = badInput("q", "This search is too long. The limit is 4 KiB.")
	errLongURL    = &failure{Status: http.StatusRequestURITooLong, Text: "This URL is too long. The limit is 256 KiB. Send a long search with POST."}
	errBadURL     = badInput("", "The parameters of this URL cannot be read. Encode each “;” and “%” in them, as %3B and %25.")
)

// checkSize refuses a request whose URL cannot be read whole, or whose body is known to be too large.
func checkSize(r *http.Request) error {
	if len(r.URL.RawQuery) > maxURL {
		return errLongURL
	}
	if _, err := url.ParseQuery(r.URL.RawQuery); err != nil { // URL.Query would drop a condition, and more would be found
		return errBadURL
	}
	if limit := bodyLimit(r); r.ContentLength > limit && limit != maxReportBody { // a report shows its form again
		return tooLarge(limit)
	}
	return nil
}

// placesFor returns the places that large requests to an endpoint wait for, or nil.
func (c *Console) placesFor(e *endpoint) chan struct{} {
	switch {
	case strings.Contains(e.path, "{owner}") && !strings.HasSuffix(e.path, "/sync"), strings.HasPrefix(e.path, tenantsPath):
		return c.large
	case e.least == nobody: // strangers must not keep anybody waiting, and their forms are not taken apart
		return nil
	case e.path == learningPath, e.path == reportsPath: // they have places of their own
		return nil
	}
	return c.long
}

// awaitTurn lets one large request for settings, lists or mailboxes run at a time, and maxLong others.
// The first maxBody bytes are read before, so that a slow client keeps nobody waiting for them. A small request that
// unpacks to a large one calls q.takeTurn then. The caller must call done, also after an error.
func (c *Console) awaitTurn(e *endpoint, q *call) (done func(), err error) {
	places := c.placesFor(e)
	var leave func()
	done = func() {
		if leave != nil {
			leave()
		}
	}
	q.takeTurn = func() error {
		if leave == nil {
			if leave, _ = c.takePlace(q, places, turnWait); leave == nil {
				return errManyLarge
			}
			q.allowTime(turnTime)
		}
		return nil
	}
	hasLongURL := len(q.URL.RawQuery) > largeBody
	if places == nil || !hasLongURL && q.ContentLength >= 0 && q.ContentLength <= largeBody {
		return done, nil
	}
	var first bytes.Buffer
	if _, err := first.ReadFrom(io.LimitReader(q.Body, maxBody+1)); err != nil {
		return done, bodyError(err, "The request has not arrived whole.")
	}
	if hasLongURL || first.Len() > largeBody {
		err = q.takeTurn()
	}
	if first.Len() > maxBody {
		q.Body = &patientBody{ReadCloser: q.Body, control: http.NewResponseController(q.w), patience: turnWait / 2, until: time.Now().Add(turnTime)}
	}
	q.Body = io.NopCloser(io.MultiReader(&first, q.Body))
	return done, err
}

// checkRoom refuses a request with too many entries, or after which an owner's lists would have too many.
func (c *Console) checkRoom(owner string, in *listRequest) error {
	add, remove := slices.Concat(in.Add.Allow, in.Add.Block), slices.Concat(in.Remove.Allow, in.Remove.Block)
	if err := admitCount(len(add)+len(remove), addrlist.Senders); err != nil {
		return err
	}
	had := slices.Concat(c.names(owner, settings.Allow), c.names(owner, settings.Block))
	if len(had)+len(add) <= maxEntries {
		return nil
	}
	after := map[string]bool{}
	for _, e := range slices.Concat(had, add) {
		after[e] = true
	}
	for _, e := range remove {
		delete(after, e)
	}
	if len(after) > max(maxEntries, len(had)) {
		return badInput("", "These lists can have 100,000 entries. An operator can name a longer one in the configuration file.")
	}
	return nil
}

// checkChains refuses aliases of which one leads through too many others. Short circles are left to package policy.
func checkChains(aliases map[string]string) error {
	for _, alias := range slices.Sorted(maps.Keys(aliases)) {
		for at, n := aliases[alias], 0; at != "" && at != alias; n++ {
			if n > maxChain {
				return badInput("aliases."+alias, fmt.Sprintf("This leads through more than %d other aliases, or in a circle.", maxChain))
			}
			next, is := aliases[at]
			if local, _, hasDetail := strings.Cut(at, "+"); !is && hasDetail && local+"@"+policy.DomainOf(at) != alias {
				next = aliases[local+"@"+policy.DomainOf(at)]
			}
			if next == at {
				break // a@ stands for a+shop@
			}
			at = next
		}
	}
	return nil
}

func tooLarge(limit int64) error {
	if limit == maxReportBody {
		return errLargeFile
	}
	if limit == maxUpload {
		return errLargeUpload
	}
	return &failure{Status: http.StatusRequestEntityTooLarge, Text: fmt.Sprintf("This is too much at once. The limit is %d MiB for one request.", limit>>20)}
}

// bodyError returns the failure for an error in reading a request's body. text is for any but that of its size.
func bodyError(err error, text string) error {
	if large, is := errors.AsType[*http.MaxBytesError](err); is {
		return tooLarge(large.Limit)
	}
	return badInput("", text)
}
