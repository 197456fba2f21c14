package site

// KeepsSubjects implements backend.Site.
func (s *Site) KeepsSubjects() bool { return s.Config().Tracking.Subjects }
