package site

import (
	"sluice/daemon/assemble"
	"sluice/filter"
	"sluice/policy"
	"sluice/policy/tenure"
	"sluice/stream"
)

// A State is what is in force at one moment. It never changes, so a transaction keeps the one with which it began.
type State struct {
	Config Config
	Chains *Chains
	Setup  *stream.Setup
	// Passages are what has changed hands with this very State.
	Passages []tenure.Passage
}

func (s *State) filePolicy() *policy.Snapshot { return s.Config.Loaded.Policy }

// A Config is a valid configuration without its policy.
type Config struct {
	*assemble.Loaded

	// Policy hides the file's, so that taking it for the one in force does not compile.
	Policy struct{}
}

// Chains are the modules and destinations that were built for a configuration. People's changes and new
// certificates keep them.
type Chains struct {
	assemble.Built

	SecondScan *filter.Chain // of mail that leaves the vault; nil: none

	// These are as in stream.Setup.
	Local        *stream.Local
	Relay        stream.Relay
	Destinations map[string]func(*stream.Parcel) stream.Destination
	Wrap         func(*stream.Parcel, stream.Destination) stream.Destination
}

// Use puts a configuration in force, with people's changes. Just before that it calls prepare, when nothing can fail
// any more. After an error the old State stays.
func (s *Site) Use(conf Config, chains *Chains, prepare func(next *State)) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	next, err := s.makeState(conf, chains)
	if err != nil {
		return err
	}
	prepare(next)
	s.state.Store(next)
	return nil
}

// Renew puts people's changes in force.
func (s *Site) Renew() {
	s.changing.Lock()
	defer s.changing.Unlock()
	old := s.State()
	next, err := s.makeState(old.Config, old.Chains)
	if err != nil || next.Setup.Policy == old.Setup.Policy { // no error: the file was checked when it was read
		return
	}
	s.state.Store(next)
	s.Parts.Renewed(old, next)
}

// Refresh implements backend.Site. Without it a change takes up to a second.
func (s *Site) Refresh() {
	if s.book.IsCurrent(s.Policy()) && !s.mustFollow() {
		return
	}
	s.index.refreshing.Lock()
	defer s.index.refreshing.Unlock()
	s.changing.Lock() // the book may be having the same done right now
	current := s.book.IsCurrent(s.Policy()) && !s.mustFollow()
	s.changing.Unlock()
	if !current {
		s.Renew()
	}
}

// makeState is the only function that makes a State. The caller must hold changing.
func (s *Site) makeState(conf Config, chains *Chains) (*State, error) {
	snapshot, err := s.makePolicy(conf.Loaded)
	if err != nil {
		return nil, err
	}
	var passages []tenure.Passage
	if s.mustFollow() { // before the file is in force, so that no new holder meets the records of the last
		passages = s.followFile()
		snapshot = s.book.Renew()
	}
	setup := conf.NewSetup(snapshot, chains.Incoming.Chain)
	setup.Local, setup.Relay, setup.Destinations, setup.Wrap = chains.Local, chains.Relay, chains.Destinations, chains.Wrap
	return &State{Config: conf, Chains: chains, Setup: setup, Passages: passages}, nil
}

// makePolicy returns the policy of the file with people's changes. For the file that the book has already, that
// takes time only for the changes.
func (s *Site) makePolicy(conf *assemble.Loaded) (*policy.Snapshot, error) {
	if s.applied == conf.File {
		return s.book.Renew(), nil
	}
	file := conf.Settings
	file.ReleaseWord, file.Live, file.Relay.Added = s.ReleaseWord, s.lists, s.addedClients(conf)
	s.book.SetOperators(s.operatorIn(conf))
	snapshot, err := s.book.Policy(file, conf.Policy)
	s.applied = conf.File
	s.followed.Store(s.followed.Load() && err != nil)
	if err != nil {
		s.applied = nil // so that the file in force gets its operators back
	}
	return snapshot, err
}
