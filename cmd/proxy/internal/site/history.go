package site

// KeepsSubjects implements backend.History.
func (s *Site) KeepsSubjects() bool { return s.Config().Tracking.Subjects }
