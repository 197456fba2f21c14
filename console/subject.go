package console

// A webSubject is all that a server knows of one subject's pages.
type webSubject struct {
	Endpoints []endpoint
	Templates *pageSet
	// Translated has the pages that mailbox users and senders can open, and the helpdesk's table. All others are English
	// below the menu.
	Translated []string
	// View returns what the templates get, if they need more methods than v has. It may be nil.
	View func(v *view) any
	// Places returns the subject's entries in the navigation. It may be nil.
	Places func(v *view) []place
}

// An endpoint is one kind of request.
type endpoint struct {
	method, path string
	// serve returns the data for the page, which is also the JSON. It checks the visitor's rights
	// for the owner.
	serve func(*call) (any, error)
	least role   // the lowest role for which it exists
	page  string // the template; empty: for programs only
	api   bool   // programs may use it
}

// A place is a page that the navigation can have.
type place struct {
	Rank       int // the lowest comes first
	Path, Name string
	Least      role
	On         bool // there is something to show to this reader
}

// The data that a handler returns can have these methods, to decide what otherwise follows from the request.
type (
	// An ownTemplate has another template than that of its endpoint.
	ownTemplate interface{ Template() string }
	// An ownReader names the owner whose language, brand and time zone its page has, whoever is signed in.
	ownReader interface{ Reader() string }
	// A partlyTranslated says whether its page has translations.
	partlyTranslated interface{ IsTranslated() bool }
)
