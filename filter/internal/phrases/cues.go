package phrases

// Cues are a set of things that a text speaks of. Honest mail has each of them, so they give no points. A phrase may
// have several, beside its Kind.
type Cues uint32

// The cues.
const (
	Account  Cues = 1 << iota // an account, a payment or a parcel
	Trouble                   // it has failed, is in danger, or must be confirmed
	SignIn                    // somebody else may have used it
	Prompt                    // the reader is told to click or to sign in
	Unlock                    // he must sign in to see a document
	Caption                   // as the text of a link, it names a kind of page
	Crypto                    // crypto money
	Custody                   // words of crypto money that have other uses too
	Holdings                  // the reader's own crypto money
	Giveaway                  // there is some to claim
	Bonus                     // something is given for free
	Imitated                  // a company in whose name people are asked to call
	Resold                    // another such, whose products IT firms sell too
	Goods                     // what such a company bills for
	Paid                      // the money is taken without the reader's doing
	Writer                    // a person speaks of himself, or forwards the text
	Street                    // a word of a postal address
	Cancel                    // the reader may undo a charge
	Hundreds                  // a sum with three digits; no phrase has this cue or the next
	Dialable                  // digits in the groups of a North American telephone number
)

var cueByName = map[string]Cues{
	"account": Account, "trouble": Trouble, "sign_in": SignIn, "prompt": Prompt, "crypto": Crypto, "holdings": Holdings,
	"giveaway": Giveaway, "imitated": Imitated, "goods": Goods, "paid": Paid, "writer": Writer, "custody": Custody,
	"caption": Caption, "unlock": Unlock, "bonus": Bonus, "resold": Resold, "street": Street, "cancel": Cancel,
}

// Has reports whether c has all of some cues.
func (c Cues) Has(all Cues) bool { return c&all == all }

// addNumberCues notes the cues that a word completes, after addWord has counted it.
func (r *Reader) addNumberCues(w word) {
	if w.digits == 4 && (r.dialled == 10 || r.dialled == 11) && r.hundreds == r.words-1 {
		r.Cues |= Dialable
	}
	if w.digits == 3 {
		r.hundreds = r.words
	}
	// Cents or thousands may stand between the two.
	if r.hundreds > 0 && r.currency > 0 && max(r.hundreds-r.currency, r.currency-r.hundreds) <= 2 {
		r.Cues |= Hundreds
	}
}
