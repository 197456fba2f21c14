package tally

// A Why is the reason for which a finding counts other points than it was given. The history stores these words.
type Why string

// The reasons, besides the names of excuses.
const (
	SameCause  Why = "same_cause"
	LayoutCap  Why = "layout"
	SignsCap   Why = "signs"
	Repeated   Why = "repeated"
	Harmless   Why = "harmless"
	RelayCap   Why = "relay"
	Off        Why = "off"
	Forgiven   Why = "forgiven"
	Shadow     Why = "shadow"
	Set        Why = "set"
	Surplus    Why = "surplus"
	Reported   Why = "reported"
	LinksCap   Why = "links"
	TrustCap   Why = "trust"
	SureCap    Why = "sure"
	OneModel   Why = "one_model"
	ModelCap   Why = "model"
	ModelAlone Why = "model_alone"
)

var sentences = map[Why]string{
	SameCause:  "Another rule has counted the same fact.",
	LayoutCap:  "Signs of layout count 1.6 at most, before any settings.",
	SignsCap:   "Weak signs count 13 at most, before any settings.",
	Repeated:   "The rule counts once in a message.",
	Harmless:   "In this form it is harmless.",
	RelayCap:   "Behind a relay, DNS lists count 6 at most.",
	Off:        "The rule is off for this recipient.",
	Forgiven:   "An allow entry exempts the sender from this rule.",
	Shadow:     "The rule is in shadow mode.",
	Set:        "The settings give the rule these points.",
	Surplus:    "Another filter adds only what it has beyond the content rules.",
	Reported:   "Points from users' reports, and those for calm phishing, stop below the threshold for rejection.",
	LinksCap:   "Points for listed links stop below the threshold for rejection.",
	TrustCap:   "A list's trust in the server does not lift the tag from an encrypted file.",
	SureCap:    "Learned points above 5 count only up to a score of 9.9.",
	OneModel:   "Only one model counts.",
	ModelCap:   "A model's points stop below the threshold for rejection.",
	ModelAlone: "The rules give no points, so a model's stop below the next threshold.",
}

// Explain returns w as a sentence, or "".
func (w Why) Explain() string {
	for _, e := range excuses {
		if e.why == w {
			return "Does not apply, as " + e.when + "."
		}
	}
	return sentences[w]
}

// Applies reports whether a sifted finding stands. One that does not has no action either, and only explanations show it.
func (l *Line) Applies() bool { return l.Why == "" || l.Why == LayoutCap || l.Why == SignsCap }

// A Note is what a finding keeps of its line. Given and Why are zero while the finding counts what it was given.
type Note struct {
	Given float64
	Why   Why
	Kind  Kind // from the module, until the finding is counted
}

// Note returns the note for l's finding.
func (l *Line) Note() Note {
	if l.Why == "" {
		return Note{}
	}
	return Note{Given: l.Given.Points(), Why: l.Why}
}

// An Item is a line as people and scripts get it.
type Item struct {
	Rule    string  `json:"rule"`
	Given   float64 `json:"given"`
	Counted float64 `json:"counted"`
	Why     string  `json:"why,omitempty"`
}

// Itemize returns the item of a finding with this note. score is what policy has counted.
func (n Note) Itemize(rule string, score float64) Item {
	switch n.Why {
	case "":
		n.Given = score
	case Shadow: // its score is for the forecast
		score = 0
	}
	return Item{rule, n.Given, score, n.Why.Explain()}
}
