package sender

import "strings"

// leastCustomers is for how many customers an address must have sent clean mail to be a service: 3. They have to differ
// both in Reply-To and in the name in From, of which a newsletter varies one at most.
const leastCustomers = 3

// A witness is what a tenant's labels say about an address that claims to write for a customer. It is for one tenant,
// so that a sender whom that has reported cannot get free of it at another.
type witness struct {
	claim
	tenant, address string

	isService bool
	customers byte // that were counted
	isCounted bool // this one, by either of his names
}

// The labels of a witness, in the order of subjects.
const ofService, ofCustomers, ofCustomer, ofShown = 0, 1, 2, 3

func (w *witness) subjects() [][]byte {
	of := func(fact, more string) []byte {
		return subjectOf(fact+"\x00"+strings.ToLower(w.tenant), w.address+"\x00"+more)
	}
	return [][]byte{of("service", ""), of("customers", ""), of("customer", w.customer), of("shown", w.shown)}
}

func (w *witness) read(values []byte) {
	w.isService, w.customers = values[ofService] == seen, values[ofCustomers]
	w.isCounted = values[ofCustomer] == met || values[ofShown] == met
}

// testify records a clean message for a customer. known reports that its sender was a known one: only such an address
// becomes a service, so one that was stopped or reported stays one sender, whatever it claims.
func (k *Known) testify(w *witness, known bool) {
	subjects, customers := w.subjects(), w.customers
	if !w.isService && !w.isCounted && customers < leastCustomers {
		customers++
		k.Memory.SetLabel(subjects[ofCustomers], customers)
		k.Memory.KeepLabel(subjects[ofCustomer], met)
		k.Memory.KeepLabel(subjects[ofShown], met)
	}
	if w.isService || known && customers >= leastCustomers {
		k.Memory.KeepLabel(subjects[ofService], seen)
	}
}
