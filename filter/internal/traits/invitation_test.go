package traits_test

import (
	"strings"
	"testing"
)

func linking(text, addresses string) string {
	for address := range strings.FieldsSeq(addresses) {
		text += ` <a href="https://` + address + `">Open</a>`
	}
	return page + text + "\n"
}

const urgent = "Action required: verify your account."

func TestCircularWithAForm(t *testing.T) {
	const office, trip = "From: Gail Prosser <office@notely.test>\nTo: bob@y.test\n", "The trip is on Friday."
	for _, form := range []string{"forms.gle/a", "docs.google.com/forms/d/e/1", "forms.office.com/r/a", "form.jotform.com/1"} {
		wantRules(t, form, office+linking(trip, form), own, "links.elsewhere")
	}
	wantRules(t, "a document", office+linking(trip, "docs.google.com/document/d/1"), own, "links.lone")
	wantRules(t, "a threat", office+linking(urgent, "forms.gle/a"), own, "links.hosting links.lone text.false_name text.threat")
	wantRules(t, "a decoy", office+linking(trip, "forms.gle/a bit.ly/a"), own, "links.elsewhere links.hosting")
}

func TestInvitationInABrandsName(t *testing.T) {
	const teams, join, text = "Microsoft Teams <no-reply@notely.test>", "teams.microsoft.com/l/meetup-join/1 ", "We meet on Friday."
	for _, c := range []struct {
		from, signer, text, links string
		counts                    bool
	}{
		{teams, "notely.test", text, join + "aka.ms/JoinTeamsMeeting", false},
		{teams, "notely.test", text, "eur01.safelinks.protection.outlook.com/?url=https://" + join, false},
		{"Google Meet <no-reply@notely.test>", "notely.test", text, "meet.google.com/a tel.meet/a", false},
		{teams, "other.test", text, join, true},
		{teams, "notely.test", urgent, join, true},
		{teams, "notely.test", text, "www.microsoft.com/privacy", true},
		{teams, "notely.test", text, join + "lure.test/a", true},
		{teams, "notely.test", text, join + "notely.test/a", true},
		{teams, "notely.test", text, join + "sway.cloud.microsoft/a", true},
		{teams, "notely.test", text, join + "forms.office.com/r/a", true},
		{teams, "notely.test", text, "url.uk.m.mimecastprotect.com/s/a?domain=teams.microsoft.com", true},
		{"Microsoft Teams <bo@notely.test>\nReply-To: a@lure.test", "notely.test", text, join, true},
		{"Microsoft Teams <a@gmail.com>", "gmail.com", text, join, true},
		{"Microsoft Teams <a@x.onmicrosoft.com>", "x.onmicrosoft.com", text, join, true},
		{"PayPal <a@notely.test>", "notely.test", text, join, true},
	} {
		found := score(t, "From: "+c.from+"\nTo: bob@y.test\n"+linking(c.text, c.links), []string{c.signer})
		if found["headers.from_brand"] > 0 != c.counts || !c.counts && found["links.borrowed_name"]+found["links.lone"] > 0 {
			t.Errorf("%+v: %v", c, found)
		}
	}
}
