package attachment

import (
	"sluice/filter"
	"sluice/policy"
)

// Indexes of Rules.
const (
	banned = iota
	reversed
	split
	double
	trick
	mismatch
	webPage
	hidden
)

// Rules of the module. No score reaches the 6 points at which mail is usually tagged.
var Rules = filter.Rules{
	banned:   {Name: "attachment.banned", Force: policy.Reject, Text: "A file's name, declared type or content is on the list of rejected attachments. Files inside archives and other files count, too."},
	reversed: {Name: "name.rtl", Force: policy.Reject, Text: "A file name contains characters that reverse the direction of writing."},
	split:    {Name: "archive.volume", Force: policy.Reject, Text: "A file is named like one volume of a split archive, which cannot be scanned."},
	double:   {Name: "name.double", Score: 4, Text: "A rejected extension is hidden behind a document's extension or many spaces."},
	trick:    {Name: "name.trick", Score: 4, Text: "A file name contains NUL, ::$DATA or .{CLSID}, so some programs see a shorter name."},
	mismatch: {Name: "type.mismatch", Score: 2, Text: "A file's content does not match its extension."},
	webPage:  {Name: "attachment.html", Score: 0.5, Text: "A web page is attached as a file."},
	hidden:   {Name: "attachment.hidden", Text: "Outlook hides files with this extension from the recipient. To tell the sender, set an action."},
}
