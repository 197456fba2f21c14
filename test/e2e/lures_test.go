package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sluice/filter/learning/everyday"
)

// A strangersLetter comes from an authenticated sender. Further fields may follow its subject. All are model-written.
type strangersLetter struct{ from, subject, text string }

func (l strangersLetter) compose() everyday.Message {
	kind := "plain"
	if strings.Contains(l.text, "<a ") {
		kind = "html"
	}
	_, sender, _ := strings.Cut(strings.TrimSuffix(l.from, ">"), "<")
	if strings.Contains(sender, "{") {
		sender = "info@tilecraft.test"
	}
	content := fmt.Sprintf("From: %s\nTo: ann@%s\nSubject: %s\nDate: %s\nMessage-ID: <1@x.test>\nMIME-Version: 1.0\nContent-Type: text/%s; charset=utf-8\n"+
		"Content-Transfer-Encoding: 8bit\n\n%s\n", l.from, everyday.Domain, l.subject, time.Now().Format(time.RFC1123Z), kind, l.text)
	return everyday.Message{Sender: sender, Proof: everyday.BySPF, Content: strings.ReplaceAll(content, "\n", "\r\n")}
}

func linkTo(host string) string { return ` <a href="https://` + host + `/u/81">Continue</a>` }

const (
	walletLure  = "A fault in the firmware puts your wallet at risk. Install the security update by Friday to keep access to your account."
	paymentLure = "We could not take the payment for your subscription, and your account is on hold. Review your billing details."
	renewalLure = "Your Norton plan has been renewed for three years. Amount: $429.00. It will appear on your statement within two days. For changes, our desk is at +1 (808) 555-0142."
	signInLure  = "A new device signed in to your Coinbase account from Lisbon. If this wasn't you, call us at +1 888 555 0142."
	canLeave    = "\nList-Unsubscribe: <https://presshouse.test/leave>"
)

func TestHonestLookAlikesAreNoLures(t *testing.T) {
	s := startEverydaySite(t, "rules: {reputation.bad: {off: true}}\n")
	for _, l := range []strangersLetter{
		// Tradespeople and small firms.
		{"Holt Roofing <holt.roofing@gmail.com>", "Invoice 88", "Your invoice is ready. Payment to our account is overdue." + linkTo("bills.test")},
		{"Holt Roofing <dh1971@gmail.com>", "Gutters", "The invoice comes to $450.00, billed by the hour. We take PayPal or a check. Call (808) 555-0142."},
		{"Accounts <accounts@holt-roofing.test>", "Invoice 89", "Please find your invoice and the statement of your account here." + linkTo("bills.test")},
		{"Jim Norton <jim.norton@gmail.com>", "Lease", "The lease has been renewed at $950.00. Jim Norton, phone 808 555 0142"},
		{"Norton <office@nortonplumbing.test>", "Boiler plan", paymentLure + linkTo("nortonplumbing.test")},
		{"Chase Miller <chase@gym.test>", "Your card", paymentLure + linkTo("gym.test")},
		{"Billing Team <billing@notely.test>", "Your plan", paymentLure + linkTo("app.notely.test")},
		{"Billing Team <billing@notely.test>", "Your plan", paymentLure + linkTo("billing.stripe.com")},
		{"Billing Team <billing@bright-pc.test>", "Your plan", paymentLure + " Yours, Bright PC" + linkTo("bills.test")},
		{"IT Helpdesk <help@bright-pc.test>", "Password", "Your password expires on Monday." + linkTo("sso."+everyday.Domain)},
		{"Security Desk <alerts@hillbank.test>", "New sign-in", "A new device signed in to your account. If this wasn't you, call us at +1 888 555 0142."},
		{"Chase <chase@hill-gym.test>", "Your card", paymentLure + " See you at Hill Gym!" + linkTo("hill-gym.test")},
		// Resellers.
		{"Dana Holt <dana@holt-it.test>", "Laptop", "I have renewed Norton on your laptop; the $49.00 will be on this month's invoice. Ring me on (808) 555-0142 if it still nags."},
		{"Holt IT <billing@holt-it.test>", "Receipt", renewalLure},
		{"Dana Fox <dana@bright-pc.test>", "Receipt", renewalLure + "\n\nDana Fox, Bright PC"},
		{"Dana Fox <dana.fox@gmail.com>", "Office PCs", "I renewed the McAfee subscription for all five, $240.00 in all. Text me on 808-555-0142."},
		{"Dana Fox <dana@bright-pc.test>", "Quote", "A Norton subscription for ten seats would be $390.00. Phone 808-555-0142."},
		// Publishers, and talk of crypto money.
		{"Garden Monthly <news@presshouse.test>", "Your subscription", paymentLure + linkTo("presshouse.test")},
		{"The Ledger <news@presshouse.test>", "Your subscription", paymentLure + linkTo("presshouse.test")},
		{"Coin Weekly <news@presshouse.test>", "Issue 12", "Ledger has a security update for its firmware. Is your wallet at risk?" + linkTo("presshouse.test")},
		{"Block Party <news@presshouse.test>", "Issue 13" + canLeave, "Thieves ask you to verify your wallet. We explain that, and staking." + linkTo("presshouse.test")},
		{"Block Party <news@presshouse.test>", "Issue 14", "Staking yields fell, an NFT market shut, and we test a hardware wallet." + linkTo("presshouse.test")},
		{"Ledger <news@ledger.com>", "Firmware", walletLure + linkTo("ledger.com")},
		{"Support <help@coinnest.test>", "Firmware", walletLure + linkTo("coinnest.test")},
		{"Kraken via Finance <finance@group.test>", "Firmware", walletLure + linkTo("kraken.com")},
		{"Kim Lund <kim.lund@gmail.com>", "Seen this?", walletLure + linkTo("paper.test")},
		{"Blockchain Center <events@college.test>", "Lecture", "On Monday our guest explains Bitcoin and staking." + linkTo("college.test")},
		{"Router Shop <news@trade.test>", "New firmware", "The firmware is out. Claim your free cable with any order." + linkTo("trade.test")},
		{"Lost Property <desk@rail.test>", "Found", "We have your wallet. Please confirm your identity to claim it." + linkTo("rail.test")},
		// Letters with a number.
		{"Bay Computers <baycomputers@gmail.com>", "Your order", "Thank you for your order: Dell laptop with McAfee, one year. Total $849.00. Pick it up from Monday.\nBay Computers, (415) 555-0122"},
		{"Pine Cabins <pinecabins@gmail.com>", "Booking receipt", "We have charged $450.00 to your PayPal account for three nights. For changes, call 828-555-0133.\nPine Cabins"},
		{"Sam Norton <samnorton@gmail.com>", "Receipt", "Thanks for your payment of $320.00. Your boiler plan has been renewed.\nSam Norton, (617) 555-0101"},
		{"Eva Ruiz <eva@lrc1902.test>", "Membership", "Your membership has been renewed: $120.00. See you on the water!\nLake Rowing Club, 12 Norton Street, (312) 555-0187"},
		{"Lee Wu <lee@brightmsp.test>", "Your phone", "Hi Ann, your new device is ready. Please bring your Apple ID password.\nLee\n(212) 555-0144"},
		{"Mary Lund <marylund@gmail.com>", "Fwd: Your receipt", "For the books.\n\n---------- Forwarded message ---------\nFrom: Norton <noreply@norton.com>\n\nYour Norton 360 plan has been renewed for $119.99. Manage it at https://my.norton.com/account or call 1-855-815-2726."},
		// Notices and talk with one outside link.
		{"Billing Team <billing@plannerly.test>", "Payment failed", "We could not take the payment for your subscription." + linkTo("app.plannerly.io")},
		{"Support <support@gettaskly.test>", "Welcome to Taskly", "Please verify your account to start using Taskly." + linkTo("u1.ct.sendgrid.net")},
		{"Membership Team <info@otc1920.test>", "Oak Tennis Club", "Your membership has expired. You can renew online. Oak Tennis Club" + linkTo("clubspark.test")},
		{"IT Helpdesk <helpdesk@uwx.test>", "Password", "Your password will expire in 14 days. University of Wessex" + linkTo("passwordreset.microsoftonline.com")},
		{"Elm Primary School <office@district47.test>", "Lunch", "Your lunch payment was declined. Elm Primary School" + linkTo("myschoolbucks.test")},
		{"Chase <cm1987@gmail.com>", "That article", "Here is the bitcoin piece from lunch." + linkTo("www.economist.com")},
		{"Chase <chase@millerlaw.test>", "That article", "Here is the bitcoin piece from lunch: https://www.economist.com/a/b"},
		{"Blockchain Center <events@uwx.test>", "Seminar" + canLeave, "Our seminar on Ethereum is on Tuesday." + linkTo("eventbrite.com")},
		{"Fintech Society <committee@uwxunion.test>", "Talk", "Our talk on blockchain is on Tuesday. Claim your free ticket." + linkTo("eventbrite.com")},
		{"Robert Miller <bob@acmefreight.test>", "Shipment", "Ann, the shipment is on hold at customs. Bob" + linkTo("www.dhl.com")},
		{"Outlook <no-reply@contosoit.test>", "Quota", "Your mailbox is full." + linkTo("support.microsoft.com")},
		{"Milk Road <hello@mediahaus.test>", "This week" + canLeave, "Bitcoin rose. The Jupiter airdrop is live." + linkTo("paper.test")},
		{"Robert Miller <bob@acmefreight.test>", "Shipment", "The shipment is on hold at customs." + linkTo("carrier.test")},
		{"Chase <chase@gym.test>", "Your card", paymentLure + linkTo("gym.test")},
	} {
		header := s.send(l.compose())
		if header == "" || strings.Contains(header, "text.false_n") || strings.Contains(header, "text.stock") {
			t.Errorf("%s, %q: %s", l.from, l.subject, findingsField.FindString(header))
		}
	}
}

func TestLuresAreTagged(t *testing.T) {
	s := startEverydaySite(t, "rules: {reputation.bad: {off: true}}\n")
	own, other := linkTo("click.tilecraft.test"), linkTo("renew.harbourview.test")
	for _, l := range []strangersLetter{
		{"Ledger <news@tilecraft.test>", "Firmware notice", walletLure + own},
		{"Kraken <news@tilecraft.test>", "Re: Firmware notice\nIn-Reply-To: <0@x.test>", walletLure + own},
		{"Ledger via Tilecraft <news@tilecraft.test>", "Firmware notice\nReply-To: a@b.test" + canLeave, walletLure + own},
		{"MetaMask App <news@maple.test>", "Firmware notice" + canLeave, walletLure + other},
		{"Vaultix <news@tilecraft.test>", "Firmware notice", walletLure + own},
		{"Moonfox Labs <news@tilecraft.test>", "Season two", "The airdrop is open. Claim your share before Sunday." + other},
		{"Norton <info@tilecraft.test>", "Your plan", paymentLure + other},
		{"Apple <info@tilecraft.test>", "Your plan", paymentLure + own},
		{"Billing Team <info@tilecraft.test>", "Your plan", paymentLure + other},
		{"Billing Team via Tilecraft <info@tilecraft.test>", "Re: Your plan", paymentLure + other},
		{"Streamio <info@tilecraft.test>", "Membership", "Your card was declined, so your membership is paused." + other},
		{"Kundenservice <info@tilecraft.test>", "Ihr Abo", "Ihre Zahlung ist fehlgeschlagen. Bitte prüfen Sie die Angaben in Ihrem Konto." + other},
		{"Dana Holt <dana@tilecraft.test>", "Receipt 40417", renewalLure},
		{"Dana Holt via Tilecraft <dana@tilecraft.test>", "Re: Receipt 40417", renewalLure},
		{"Orders <kx81@gmail.com>", "Order 7", "Thank you for your purchase of McAfee Total Protection, 379.99 USD. Questions? 808-555-0142"},
		{"Security Desk <alerts@tilecraft.test>", "Coinbase: new sign-in", signInLure},
		{"Netflix <info@{mail.netflix.com}>", "Your plan", paymentLure + other},
		{"Tilecraft <info@tilecraft.test>", "Your plan", paymentLure + linkTo("renew.𝚑𝚊𝚛𝚋𝚘𝚞𝚛.test")},
	} {
		before := len(s.server.Messages())
		header := s.send(l.compose())
		isQuarantined := header != "" && len(s.server.Messages()) == before
		if !isQuarantined && !strings.Contains(header, taggedMark) {
			t.Errorf("%s, %q: %s", l.from, l.subject, findingsField.FindString(header))
		}
	}
}

func TestLuresCauseNoRejection(t *testing.T) {
	s := startEverydaySite(t, "rules: {auth.author: {score: 12}, text.stock: {action: reject}, text.callback: {action: reject}, reputation.bad: {off: true}}\n")
	first := strangersLetter{"<a@z.test>", "Lunch", "At noon?"}.compose()
	first.Proof = everyday.Unproven
	s.send(first) // send needs a delivered message
	for _, l := range []strangersLetter{
		{"Ledger <news@tilecraft.test>", "Firmware notice", walletLure + linkTo("tilecraft.test")},
		{"Dana Holt <dana@tilecraft.test>", "Receipt 40417", renewalLure},
	} {
		if s.send(l.compose()) == "" {
			t.Errorf("%s is rejected", l.from)
		}
	}
}

func TestLuresEarnNoBadReputation(t *testing.T) {
	s := startEverydaySite(t, "")
	for i := range 6 {
		header := s.send(strangersLetter{"Dana Holt <dana@tilecraft.test>", fmt.Sprint("Receipt ", i), renewalLure}.compose())
		if !strings.Contains(header, taggedMark) || strings.Contains(header, "reputation.bad") {
			t.Fatalf("letter %d: %s", i, findingsField.FindString(header))
		}
	}
}
