package site

import (
	"slices"

	"sluice/config"
	"sluice/config/settings"
	"sluice/daemon/assemble"
	"sluice/policy"
	"sluice/policy/mailaddr"
)

// LinkName is the author of changes by people who signed in with a link of "sluice console". Stored
// changes carry it, so it keeps the former name of the program.
const LinkName = "proxy console"

// operatorIn returns a function that reports whether the author of a change is an operator under a
// configuration. Authors are the names of tokens, and mailboxes.
func (s *Site) operatorIn(conf *assemble.Loaded) func(who string) bool {
	return func(who string) bool {
		named := func(t config.Token) bool { return t.Name == who }
		if slices.ContainsFunc(conf.Console.Tokens, named) {
			return !slices.ContainsFunc(conf.Console.Tokens, func(t config.Token) bool { return named(t) && t.Role != "operator" })
		}
		return who == CommandName || who == LinkName ||
			slices.ContainsFunc(conf.Console.Operators, func(address string) bool { return s.standsFor(conf, address, who) })
	}
}

// standsFor reports whether an address is a mailbox, or an alias of it. It does not ask the policy
// in force, which may not have people's aliases yet.
func (s *Site) standsFor(conf *assemble.Loaded, address, mailbox string) bool {
	m, err := policy.ParseMailbox(mailaddr.Lower(address))
	if err != nil {
		return false
	}
	address = string(m.AppendAddress(nil))
	if target, is := conf.Policy.Alias(m); address == mailbox || is && string(target.AppendAddress(nil)) == mailbox {
		return true
	}
	for r := range s.book.All(settings.Alias) {
		if r.Name == address && r.Value == mailbox {
			return true
		}
	}
	return false
}

// CommandName is the author of changes by commands, as the list of changes shows it.
const CommandName = "command"

// Operators returns the addresses under console.operators.
func (s *Site) Operators() (all []string) {
	for _, text := range s.conf().Console.Operators {
		all = append(all, mailaddr.Fold(text))
	}
	return all
}
