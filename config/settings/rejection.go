package settings

// Kinds about the reports that reject mail. Package backend exports the names, and says what their records have.
const (
	rejectionKind = "rejection"
	appealKind    = "appeal"
)
