package mail

import (
	"slices"

	"sluice/tracking"
)

// waitedAs returns the id under which the message of an attempt was spooled, or "".
func waitedAs(o *tracking.Outcome) string {
	if o.ReleaseOf != "" {
		return ""
	}
	return o.Arrival()
}

// RetryPath returns the path of the attempt that has taken the place of the story's, or "". The story of spooled mail
// tells of its delivery itself, and any attempt of mail that is still held leads to the decision.
func (s *story) RetryPath() string {
	if s.course.row == nil || s.Verdict == spooled || s.Held && !s.Outcome.Duplicate && s.course.row.Ending() == tracking.Held {
		return ""
	}
	return Message{ID: s.course.row.ID}.Path()
}

// NameRetry returns the text of the link to RetryPath.
func (v *view) NameRetry(s *story) string {
	if isReleased(s.course.row) {
		return v.Language().Text("Released: {1}", v.When(s.course.row.Time))
	}
	if s.course.row.Time.Before(s.Outcome.Time) {
		return v.Language().Text("Show the earlier attempt")
	}
	return v.Language().Text("Show the later attempt")
}

// isDrained reports whether a spooled message is known to have reached all its recipients.
func (s *story) isDrained() bool {
	return s.Verdict == spooled && s.course.row != nil && !slices.ContainsFunc(s.course.all, func(a attempt) bool { return a.isOpen })
}

// thenAfterWaiting is Then for mail that was spooled, or "" where the usual words are true.
func (s *story) thenAfterWaiting() string {
	switch isAttempt := waitedAs(s.Outcome) != ""; {
	case s.isDrained():
		return "It was stored here until the mail server was back, which has now confirmed it."
	case s.RetryPath() != "" && s.course.row.ReleaseOf != "":
		return "It has been released since."
	case s.RetryPath() != "" && !isAttempt && s.Outcome.Code/100 != 2:
		return "Its sender’s server has tried again since."
	case isAttempt && s.Ending == tracking.Waiting:
		return "It had been stored here while the mail server was down. Attempts go on until its time is up."
	case isAttempt && s.Ending == tracking.Refused:
		return "It had been stored here while the mail server was down, and was moved to held mail."
	}
	return ""
}
