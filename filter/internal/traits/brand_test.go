package traits_test

import "testing"

// writeUnderBrand returns a message with a text and one link.
func writeUnderBrand(from, fields, text, link string) string {
	header := "From: " + from + "\nTo: bob@y.test\nSubject: Your plan\n" + fields
	return header + page + "<p>" + text + `</p><p><a href="` + link + `">See the details</a></p>` + "\n"
}

func TestLuresThatLinkToTheirBrand(t *testing.T) {
	const charged = "Your plan has been renewed, and $429.99 has been charged. If you did not authorize this, call us for a refund: "
	texts := map[string]string{
		"blanks around hyphens": charged + "+1 (808) - 555 - 0142",
		"dashes":                charged + "+1 808&#8211;555&#8211;0142",
		"no-break spaces":       charged + "808&#8239;555&#8239;0142",
		"brackets":              charged + "[808] [555] [0142]",
		"the letter O":          charged + "8O8 555 O142",
		"a picture":             charged + `<img src="https://tilecraft.test/a.png">`,
		"a request for a reply": "Your account will be suspended. To keep it, reply with your password.",
	}
	fieldsByAuthor := map[string]string{
		"PayPal <service@paypal-desk.test>": "",
		"PayPal <dana@tilecraft.test>":      "Reply-To: service@paypal.com\n",
	}
	for kind, text := range texts {
		for from, fields := range fieldsByAuthor {
			lure := writeUnderBrand(from, fields, text, "https://www.paypal.com/")
			if points := score(t, lure, []string{"paypal-desk.test", "tilecraft.test"}); points["headers.from_brand"] == 0 {
				t.Errorf("%s, from %s: %v", kind, from, points)
			}
		}
	}
}

// A notice whose links a stranger could have made is no lure if they spell the name, but has the other points.
func TestNoticesAtSharedDomains(t *testing.T) {
	const (
		onHold  = "We could not take the payment for your subscription, and your account is on hold."
		inGroup = "List-Id: <billing.group.test>\nList-Post: <https://groups.google.com/a/group.test/post>\n"
	)
	for link, isLure := range map[string]bool{"https://www.dropbox.com/billing": false, "https://dropbox.test/billing": true} {
		points := score(t, writeUnderBrand(`"'Dropbox' via Billing" <info@group.test>`, inGroup, onHold, link), []string{"group.test"})
		if points["text.false_name"] > 0 != isLure || points["headers.from_brand"] == 0 {
			t.Errorf("%s: %v", link, points)
		}
	}
}

func TestDealersReceipts(t *testing.T) {
	const dealer = "From: Accounts <accounts@lcs-it.test>\nTo: bob@y.test\n"
	isLure := func(header, product string) bool {
		receipt := "Payment received, with thanks. " + product + ", subscription for 5 seats: $149.00. Lund Computer Services, phone (503) 555-0142\n"
		return score(t, header+receipt, []string{"lcs-it.test", "gmail.com"})["text.false_notice"] > 0
	}
	for _, product := range []string{"Bitdefender GravityZone", "Microsoft Defender for Business", "Malwarebytes", "Webroot", "Avast", "Kaspersky"} {
		for header, want := range map[string]bool{
			dealer + plain + "If you did not authorize this, call us. ":      true,
			dealer + plain + "It has been renewed. ":                         true,
			dealer + plain + "4 High Street. It has been renewed. ":          false,
			dealer + plain + "Your security suite has been renewed. ":        true,
			dealer + plain + "You may cancel. ":                              true,
			dealer + plain + "4 High Street. If this was not you, call us. ": true,
			dealer + plain: false,
			dealer + "Content-Type: text/calendar\n\nDESCRIPTION:":   true,
			"From: Accounts <accounts@lcs-it.test>\n" + plain:        true,
			"From: Accounts <a@gmail.com>\nTo: bob@y.test\n" + plain: true,
		} {
			if isLure(header, product) != want {
				t.Errorf("%s with %q is a lure: %t", product, header, !want)
			}
		}
	}
	if !isLure(dealer+plain, "Norton 360") {
		t.Error("a bill for Norton is no lure")
	}
}
