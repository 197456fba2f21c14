package tracking

import "testing"

func TestGravest(t *testing.T) {
	learned, brand := Finding{Rule: "learned.score", Score: 7}, Finding{Rule: "headers.from_brand", Score: 3.5}
	for _, c := range []struct {
		decided  string
		findings []Finding
		rule     string
		phishing bool
	}{
		{"learned.score", []Finding{learned, {Rule: "text.threat", Score: 2}, brand}, brand.Rule, true},
		{"learned.score", []Finding{learned, {Rule: "links.lone", Score: 2.5}}, learned.Rule, false},
		{"learned.score", []Finding{learned, {Rule: "text.scam", Score: 3}}, "text.scam", false},
		{"learned.score", []Finding{learned, brand, {Rule: "name.double", Score: 1}}, "name.double", true},
		{"learned.score", []Finding{learned, {Rule: brand.Rule}}, learned.Rule, false},
		// The operator may have given the deciding rule other points.
		{"links.lone", []Finding{learned, {Rule: "links.lone", Score: 2.5}}, "links.lone", false},
		{"", []Finding{{Rule: "links.lone", Score: 2.5}, learned}, learned.Rule, false},
		// A matter of form is the reason only if nothing else has weight.
		{"links.plain", []Finding{{Rule: "links.plain", Score: 2.2}, {Rule: "learned.starter", Score: 2}}, "learned.starter", false},
		{"links.plain", []Finding{{Rule: "links.plain", Score: 2.2}, {Rule: "mime.word", Score: 0.3}}, "links.plain", false},
		{"auth.forged", nil, "auth.forged", true},
	} {
		if rule, phishing := Gravest(c.decided, c.findings); rule != c.rule || phishing != c.phishing {
			t.Errorf("%q, %v: %s, phishing %t", c.decided, c.findings, rule, phishing)
		}
	}
}
