package leak

import (
	"slices"
	"strings"
)

// The numbers of digits of payment cards, and the longest IBAN (ISO 13616).
const (
	minCard, maxCard = 13, 19
	maxIBAN          = 34
)

// issuers has the ranges of the first four digits of the large card schemes, with their lengths.
var issuers = []struct {
	from, to string
	sizes    []int
}{
	{"4000", "4999", []int{13, 16, 19}},     // Visa
	{"5100", "5599", []int{16}},             // Mastercard
	{"2221", "2720", []int{16}},             // Mastercard
	{"3400", "3499", []int{15}},             // American Express
	{"3700", "3799", []int{15}},             // American Express
	{"3000", "3059", []int{14, 16}},         // Diners Club
	{"3600", "3699", []int{14, 16}},         // Diners Club
	{"3800", "3999", []int{14, 16}},         // Diners Club
	{"3528", "3589", []int{16, 19}},         // JCB
	{"6011", "6011", []int{16, 19}},         // Discover
	{"6440", "6599", []int{16, 19}},         // Discover, RuPay
	{"6200", "6299", []int{16, 17, 18, 19}}, // UnionPay
	{"2200", "2204", []int{16, 19}},         // Mir
	{"5018", "5020", []int{16, 18, 19}},     // Maestro, Dankort
	{"5038", "5038", []int{16, 18, 19}},     // Maestro
	{"5893", "5893", []int{16, 18, 19}},     // Maestro
	{"6304", "6304", []int{16, 18, 19}},     // Maestro
	{"6759", "6763", []int{16, 18, 19}},     // Maestro
}

// isCard reports whether at least minCard digits have an issuer's beginning and length, and their check digit.
func isCard(digits []byte) bool {
	for _, one := range issuers {
		if first := string(digits[:4]); one.from <= first && first <= one.to && slices.Contains(one.sizes, len(digits)) {
			return hasLuhnCheck(digits) && !isArticle(digits)
		}
	}
	return false
}

// hasLuhnCheck implements ISO/IEC 7812-1 annex B.
func hasLuhnCheck(digits []byte) bool {
	sum := 0
	for i, c := range digits {
		d := int(c - '0')
		if (len(digits)-i)%2 == 0 {
			d = d*2%10 + d/5
		}
		sum += d
	}
	return sum%10 == 0
}

// isArticle reports whether digits are an EAN-13. Those of Germany and Japan begin like old Visa cards,
// and one in ten has their check digit too.
func isArticle(digits []byte) bool {
	sum := 0
	for i, c := range digits {
		sum += int(c-'0') * (1 + i%2*2)
	}
	return len(digits) == 13 && sum%10 == 0
}

// ibanSizes has the length of each country's IBANs.
var ibanSizes = func() map[string]int {
	sizes := map[string]int{}
	for size, countries := range map[int]string{
		15: "no", 16: "be", 18: "dk fi fk fo gl nl sd", 19: "mk si", 20: "at ba ee kz lt lu mn xk", 21: "ch hr li lv",
		22: "bg bh cr de gb ge ie me rs va", 23: "ae gi il iq om so tl", 24: "ad cz es md pk ro sa se sk tn vg", 25: "ly pt st", 26: "is tr",
		27: "bi dj fr gr it mc mr sm", 28: "al az by cy do gt hn hu lb ni pl sv", 29: "br eg ps qa ua", 30: "jo kw mu ye", 31: "mt sc",
		32: "lc", 33: "ru",
	} {
		for _, country := range strings.Fields(countries) {
			sizes[country] = size
		}
	}
	return sizes
}()

// hasIBANCheck implements MOD 97-10 (ISO/IEC 7064) for an IBAN in lower case.
func hasIBANCheck(number []byte) bool {
	rest := 0
	for i := range number {
		if c := number[(i+4)%len(number)]; isDigit(c) {
			rest = (rest*10 + int(c-'0')) % 97
		} else {
			rest = (rest*100 + int(c-'a') + 10) % 97
		}
	}
	return rest == 1
}
