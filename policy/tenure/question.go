package tenure

import "time"

// A Question asks whether the holder of a mailbox is the person who had an address before. It arises where a change of
// a list of mailboxes can mean both. Until the answer is Same, she gets nothing of what that person has left.
type Question struct {
	ID      string `json:"id"`
	Mailbox string `json:"mailbox"`
	// Earlier is the address of that person: the same for a return or a namesake, another for a rename or a successor.
	Earlier string    `json:"earlier"`
	Since   time.Time `json:"since"`
	Answer  string    `json:"answer"`       // "": it is open
	By      string    `json:"by,omitempty"` // who has answered, or has made the change that did
	Tenant  string    `json:"-"`
}

// The answers to a Question.
const Same, Other = "same", "other"

// Say returns an answer in words.
func (q Question) Say(answer string) string {
	if answer == Same {
		return q.Mailbox + " is the person who had " + q.Earlier + " before"
	}
	return q.Mailbox + " is not the person who had " + q.Earlier + " before"
}

// Questions has those of all tenants. The People of a settings.Book are one.
type Questions interface {
	// ListQuestions returns the open ones, and with answered also those whose answer can be corrected. The open ones
	// come first, and then the newest.
	ListQuestions(answered bool) []Question
}
