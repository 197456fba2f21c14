package backend

// A History is a site that can say what its history of mail has.
type History interface {
	// KeepsSubjects reports whether all mail has its subject and its sender's name there, and not only quarantined mail.
	KeepsSubjects() bool
}
