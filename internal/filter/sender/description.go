package sender

import "sluice/filter"

// A Description is what the body of a message says about its sender.
type Description struct {
	Clickable int  // different links that readers can click, unlike pictures and fonts
	Home      bool // one on a page leads to the domain in From
	Throwaway bool // that domain seems to be made for this mailing
	Demand    bool // he writes as a lawyer or a creditor does
}

// Described has an event when the module of package links finishes.
var Described = filter.NewTopic[Description]()
