package console

// The data that a handler returns can have these methods, to decide what otherwise follows from the request.
type (
	// An ownTemplate has another template than that of its endpoint.
	ownTemplate interface{ Template() string }
	// An ownReader names the owner whose language, brand and time zone its page has, whoever is signed in.
	ownReader interface{ Reader() string }
	// A partlyTranslated says whether its page has translations.
	partlyTranslated interface{ IsTranslated() bool }
)
