package console

import (
	"context"
	"errors"

	"sluice/internal/filter/reported"
)

// A Report says that a message is spam, or that it is not.
type Report struct {
	ID      string // of a message that the reporter may see; "": Message has it
	Message []byte
	Ham     bool   // not spam
	Undo    bool   // it withdraws an earlier report
	By      string // the mailbox in whose name it is made; "": an operator decides for everybody

	// Submission is set only for the program's own Site, which keeps records of reports.
	Submission *reported.Submission
}

// Reported is the result of a Report.
type Reported struct {
	Campaign string `json:"campaign"`     // empty: the message has too little text to be recognised
	State    string `json:"state"`        // none, score, disputed or refuse
	Result   string `json:"result"`       // counted, repeated, unknown, empty or unheard
	ID       string `json:"id,omitempty"` // of the report in the list of reports
}

// A Reporter takes reports. Its error is one of those below, or means that the report is not saved.
type Reporter func(ctx context.Context, r Report) (Reported, error)

// Errors of a Reporter.
var (
	ErrUnreadable = errors.New("the message cannot be read")        // the file is not one message
	ErrTooOld     = errors.New("the message is forgotten")          // no pod has what a report of this ID needs
	ErrPodSilent  = errors.New("the message's pod does not answer") // it may have that
)
