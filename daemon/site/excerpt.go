package site

import (
	"fmt"
	"log/slog"

	"sluice/config/settings"
	"sluice/daemon/assemble"
	"sluice/policy"
)

// An Excerpt has those of people's changes by which mail is judged, and no secret. A command gets it from the running
// process, since a site without stores has them nowhere else.
type Excerpt struct {
	Format  int    `json:"format"`
	Config  string `json:"config"` // the hash of the configuration in force
	Records []byte `json:"records"`
}

const excerptFormat = 1

// Excerpt returns what people have changed until now.
func (s *Site) Excerpt() Excerpt {
	return Excerpt{excerptFormat, s.conf().Hash, s.book.People().Excerpt()}
}

// LayOver returns the policy of a configuration with these changes.
func (e Excerpt) LayOver(conf *assemble.Loaded) (*policy.Snapshot, error) {
	if e.Format != excerptFormat {
		return nil, fmt.Errorf("they have format %d; use the version of Sluice that is running", e.Format)
	}
	book := settings.Open(settings.Config{Reader: newKeyReader(), Log: slog.New(slog.DiscardHandler)})
	if err := book.People().TakeExcerpt(e.Records); err != nil {
		return nil, err
	}
	return book.Policy(conf.Settings, conf.Policy)
}
