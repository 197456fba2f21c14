package tenure

import (
	"errors"
	"fmt"
	"slices"
)

// A Holder is one of the tenants that have had a name.
type Holder struct {
	// Spans are its periods under all of its names.
	Spans []Span
	// Name is what it is called now, or "" if it has left.
	Name string
	// IsLast is true if nobody has had the name since.
	IsLast bool
	// IsUnknown is true if no record says that anybody has had the name.
	IsUnknown bool
}

// Has reports whether something was stored for h.
func (h Holder) Has(f Filing) bool {
	return slices.ContainsFunc(h.Spans, func(s Span) bool { return s.Has(f) })
}

// ChooseHolder returns the tenant that an operator means by a name. all is from Ledger.ListHolders, and which is
// "present", "former" or "". It never guesses, as the mail of the wrong customer would be handed out or erased.
func ChooseHolder(name, which string, all []Holder) (Holder, error) {
	switch {
	case name == "":
		return Holder{}, errors.New("the tenant's name is empty")
	case which == "" && len(all) > 1:
		return Holder{}, fmt.Errorf("several tenants have had the name %q, so say which you mean: holder is present or former", name)
	case which == "former" && len(all) == 1:
		return Holder{}, fmt.Errorf("only one tenant has had the name %q, so leave out holder", name)
	}
	h := all[0]
	if which == "former" {
		h = all[1]
	}
	if h.Name != "" && h.Name != name {
		return Holder{}, fmt.Errorf("the tenant %q is called %q now, and that name stands for all of its mail", name, h.Name)
	}
	return h, nil
}
