package dkim

// A Status is the result of a signature in the words of RFC 8601 section 2.7.1.
type Status string

const (
	Pass      Status = "pass"
	Fail      Status = "fail"      // does not match the message
	Policy    Status = "policy"    // not accepted here, even if it matches
	Neutral   Status = "neutral"   // malformed, or of an unknown version or algorithm
	TempError Status = "temperror" // the key could not be looked up
	PermError Status = "permerror" // the signature is incomplete or for another domain, or there is no valid key
)

// A Result is the result of one signature.
type Result struct {
	Status Status
	Reason string // without quoting the message; empty for a pass
	// Testing reports that the domain only tests its signatures, so that the result must not have
	// any effect (RFC 6376 section 3.6.1).
	Testing bool
}

// Results other than a pass. They count as no signature (RFC 6376 section 6.1).
var (
	malformed  = Result{Status: Neutral, Reason: "malformed signature"}
	version    = Result{Status: Neutral, Reason: "unknown version"}
	unknown    = Result{Status: Neutral, Reason: "unknown algorithm"}
	incomplete = Result{Status: PermError, Reason: "a required tag is missing"}
	noFrom     = Result{Status: PermError, Reason: "From is not signed"}
	identity   = Result{Status: PermError, Reason: "signed for another domain"}

	weakHash = Result{Status: Policy, Reason: "SHA-1 is too weak"}   // RFC 8301 section 3.1
	weakKey  = Result{Status: Policy, Reason: "the key is too weak"} // RFC 8301 section 3.2
	expired  = Result{Status: Policy, Reason: "expired"}
	future   = Result{Status: Policy, Reason: "signed in the future"}
	partial  = Result{Status: Policy, Reason: "only a part of the body is signed"}

	addedText = Result{Status: Policy, Reason: "the header has a line that is no field"}

	unreachable = Result{Status: TempError, Reason: "the key could not be looked up"}
	noKey       = Result{Status: PermError, Reason: "no key"}
	revoked     = Result{Status: PermError, Reason: "the key was revoked"}
	badKey      = Result{Status: PermError, Reason: "malformed key"}
	otherKey    = Result{Status: PermError, Reason: "the key is not for such signatures"}

	changedBody = Result{Status: Fail, Reason: "the body was changed"}
	mismatch    = Result{Status: Fail, Reason: "the signature does not match"}
)

// added returns the result for a field that was put above a signed one.
func added(name string) Result {
	return Result{Status: Policy, Reason: "a " + name + " field was added"}
}
