package help

import (
	"fmt"
	"io/fs"
	"runtime/debug"
	"unicode/utf8"

	"sluice/console/internal/web"
	"sluice/internal/manual/search"
)

const (
	// maxQuery is the length of the longest query: 200 characters, which is as much as the search field shows again.
	maxQuery = 200
	// maxResults is how many sections a search lists: 30. Other words help more than a second page would.
	maxResults = 30
)

// A resultsPage has what a search has found.
type resultsPage struct {
	Results []search.Result
	Wrong   error // why there was no search
}

func (*resultsPage) Template() string { return "manual-results" }

// IsFull reports whether there may be more results than the page lists.
func (p *resultsPage) IsFull() bool { return len(p.Results) == maxResults }

func (c *Pages) searchManual(query string) (any, error) {
	if utf8.RuneCountInString(query) > maxQuery {
		err := web.BadInput("q", fmt.Sprintf("A search may have at most %d characters. Two or three words work best.", maxQuery))
		return &resultsPage{Wrong: err}, err
	}
	index, err := c.index()
	if err != nil {
		return nil, err
	}
	return &resultsPage{Results: index.Find(query, maxResults)}, nil
}

// buildIndex gives back what parsing all pages has taken, some 50 MiB, which an idle pod would keep for minutes.
func buildIndex(files fs.FS) (*search.Index, error) {
	defer debug.FreeOSMemory()
	return search.NewIndex(files)
}
