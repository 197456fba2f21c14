package console

import (
	"net/http"

	"sluice/console/internal/web"
	"sluice/internal/parse/addrlist"
	"sluice/internal/tenant/mailboxes"
)

// maxEntries is the number of entries that one request can add to lists or remove, and that people can have on an
// owner's two lists: 100,000. Each answer has them all.
const maxEntries = 100_000

// importLimits says which limit of addrlist.Import a text has passed.
var importLimits = map[error]string{
	addrlist.ErrLines:   "The limit is 2 million lines for one import.",
	addrlist.ErrWords:   "The limit is 12 million words for one import, and 4 million with a dot or an at sign. Remove the columns that are not needed.",
	addrlist.ErrCells:   "The limit is 200,000 cells or words in one line.",
	addrlist.ErrTaken:   "The limit is a million addresses for one import, with repeated ones and those of other domains.",
	addrlist.ErrGuesses: "Remove the headings and the lines without an address.",
}

// admitText is the only way from a text in a request to its entries, for pages and programs alike. It refuses one that
// is too much before a list, a plan or a page is built from it. shown is the text for a preview.
func admitText(text string, o addrlist.Options) (found *addrlist.Result, shown string, err error) {
	most, tooMany := limitEntries(o.For)
	found, shown, err = addrlist.Import(text, o, most)
	switch {
	case err == addrlist.ErrEntries:
		return nil, "", tooMany
	case err != nil:
		return nil, "", &web.Failure{Status: http.StatusRequestEntityTooLarge, Text: "This is too much at once. " + importLimits[err]}
	}
	return found, shown, nil
}

// admitCount is admitText for entries that come one by one, as in JSON.
func admitCount(n int, purpose addrlist.Purpose) error {
	if most, tooMany := limitEntries(purpose); n > most {
		return tooMany
	}
	return nil
}

var (
	errManyMailboxes = web.BadInput("", "This is too much at once. The limit is 250,000 addresses for one request.")
	errManyAliases   = web.BadInput("", "These settings can have 100,000 aliases. More can be additional addresses on the page Mailboxes.")
	errManyEntries   = web.BadInput("", "This is too much at once. The limit is 100,000 entries for one request.")
)

// limitEntries returns the number of entries that a request can have, and the failure for more.
func limitEntries(purpose addrlist.Purpose) (most int, tooMany error) {
	switch purpose {
	case addrlist.Mailboxes:
		return mailboxes.MaxAddresses, errManyMailboxes
	case addrlist.Aliases:
		return maxEntries, errManyAliases
	}
	return maxEntries, errManyEntries
}
