package reports

import (
	"reflect"
	"testing"

	"sluice/filter/reports/reported"
	"sluice/policy"
)

// press reports a message as an operator does in the console. With a tenant, it tags the message's customer there.
func (o *office) press(d delivery, ham bool, tenant string) *reported.Record {
	o.t.Helper()
	r := Report{Ham: ham, Sketch: d.sketch, Staff: "ops", Gentle: true, TagsCustomer: tenant != "", CustomerTenant: tenant}
	o.Trace(o.t.Context(), &r, d.stored, nil)
	taken, err := o.Take(o.t.Context(), r)
	if err != nil {
		o.t.Fatal(err)
	}
	return taken.Record
}

// makeOld replaces a record by that which 0.8.0 would have stored.
func (o *office) makeOld(r *reported.Record) {
	b := r.Encode()
	old, err := reported.Parse(b[:len(b)-2-len(r.CustomerTenant)])
	if err != nil {
		o.t.Fatal(err)
	}
	old.ID = r.ID
	o.records.Put(old)
}

func TestStaffTagACustomer(t *testing.T) {
	const service = "dse@docusign.net"
	o, thief := newOffice(t), through(service, "Payroll", "a@thief.test")
	tenant, _ := o.records.Names.TenantOf("y.test")
	r := o.press(o.send(thief), false, tenant)
	if back := o.openRecord(o.listed[r.ID], o.sealRecord(r)); !reflect.DeepEqual(back, r) {
		t.Errorf("stored as %+v, want %+v", back, r)
	}
	o.want("another text", thief, policy.Tag)
	o.want("another customer", customer(service, 1), policy.Deliver)
	o.want("without the service", mailing{from: "a@thief.test"}, policy.Deliver)
	elsewhere := thief
	elsewhere.rcpt = "eva@z.test"
	o.want("another tenant", elsewhere, policy.Deliver)

	ham := o.move(o.send(thief), true)
	o.want("wanted by Ann", thief, policy.Deliver)
	o.Undo(t.Context(), ham.ID)
	o.want("no longer wanted by Ann", thief, policy.Tag)
	o.Undo(t.Context(), r.ID)
	o.want("after the undo", thief, policy.Deliver)
}

func TestStaffTagCopiesWhoseTextAServiceOwns(t *testing.T) {
	o, honest := newOffice(t), customer("dse@docusign.net", 1)
	wave := honest
	wave.body = o.newText()
	o.send(wave)
	o.send(wave)
	r := o.press(o.send(wave), false, "")
	o.want("a copy", wave, policy.Tag)
	o.want("the customer's other mail", honest, policy.Deliver)
	o.makeOld(r)
	o.want("a copy, with a report of 0.8.0", wave, policy.Deliver)
}

func TestStaffTagAShortLure(t *testing.T) {
	const words, link = "You have a new voice message waiting. Listen to it here:", "https://box-play.test/d/17"
	note := func(name, words, link string) mailing {
		return mailing{from: "a@" + name + ".test", body: "Hi " + name + ",\r\n" + words + " " + link + "\r\n" + name + "\r\n"}
	}
	o := newOffice(t)
	first, second := o.press(o.send(note("dan", words, link)), false, ""), o.press(o.send(note("eva", words, link)), false, "")
	if wave := o.records.OfWave(first); len(wave) != 2 {
		t.Errorf("the wave has %d reports", len(wave))
	}
	o.Undo(t.Context(), first.ID)
	o.want("a copy", note("finn", words, link+"4"), policy.Tag)
	o.want("another link", note("gia", words, "https://phone.test/d/17"), policy.Deliver)
	o.want("other words", note("hal", "Please never open this page, as it only steals your password:", link), policy.Deliver)
	ham := o.move(o.send(note("ida", words, link)), true)
	o.want("wanted by Ann", note("jon", words, link), policy.Deliver)
	o.Undo(t.Context(), ham.ID)
	o.makeOld(second)
	o.want("with a report of 0.8.0", note("kim", words, link), policy.Deliver)
}

func TestCustomerStaysTaggedUntilUndone(t *testing.T) {
	o, thief := newOffice(t), through("dse@docusign.net", "Payroll", "a@thief.test")
	tenant, _ := o.records.Names.TenantOf("y.test")
	lure := thief
	lure.body = o.newText()
	first := o.send(lure)
	o.press(first, false, tenant)
	for what, wanted := range map[string]mailing{"another text": thief, "the same template": lure} {
		o.press(o.send(wanted), true, "")
		o.want("after not spam on "+what, lure, policy.Tag)
		o.want("new mail after not spam on "+what, thief, policy.Tag)
	}
	o.press(first, true, "")
	o.want("after not spam on the reported message", thief, policy.Deliver)
}

func TestLureSparesWhomItImitates(t *testing.T) {
	const signature = "\r\nKind regards, Kim Lee, Accounts Department, Supplier Trading Ltd, High Street https://supplier.test/\r\n"
	o := newOffice(t)
	o.press(o.send(mailing{from: "a@thief.test", body: "Our bank account changed, pay today." + signature}), false, "")
	o.want("only the signature", mailing{from: "kim@gmail.com", body: "The parcel left today." + signature}, policy.Deliver)

	notice := func(from, name string) mailing {
		return mailing{from: from, body: "Hi " + name + ",\r\nYour monthly statement is now ready to view in online banking. https://www.bank.test/\r\n"}
	}
	for range 2 {
		o.send(notice("info@owner.test", "Bo"))
	}
	o.move(o.send(mailing{from: "a@friend.test"}), true)
	o.press(o.send(notice("a@thief.test", "Tom")), false, "")
	o.want("a copy", notice("a@other.test", "Cy"), policy.Tag)
	for _, from := range []string{"info@owner.test", "info@bank.test", "a@friend.test"} {
		o.want(from, notice(from, "Ann"), policy.Deliver)
	}
}
