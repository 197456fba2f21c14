package traits_test

import (
	"strings"
	"testing"
)

// Honest mail that has the makings of a trait stays well below the 6 points that tag. The texts are invented.
func TestHonestMail(t *testing.T) {
	const (
		to     = "To: bob@y.test\n"
		leave  = "List-Unsubscribe: <https://service.test/leave>\n"
		mixed  = "Content-Type: multipart/mixed; boundary=b\n\n--b\n"
		pdf    = "\n--b\nContent-Type: application/pdf\n\n%PDF-1.4\n1 0 obj\n<</S/URI/URI(https://scanner-app.test/)>>\nendobj\ntrailer<</Size 2>>\n%%EOF\n--b--\n"
		notice = "Subject: =?utf-8?B?44GU5rOo5paH44Gu56K66KqN?=\n"
	)
	for name, c := range map[string]struct{ from, domains, rest string }{
		"a club's old Outlook, to hidden members": {"verein@t-online.de", "t-online.de", "Subject: Sommerfest\nMessage-ID: <000a01db$1a2b3c4d$0100a8c0@buero>\n" +
			"Date: Mon, 2 Dec 2024 15:30:27 +0100\nX-Mailer: Microsoft Office Outlook 11\nX-MimeOLE: Produced By Microsoft MimeOLE V6.1\n\nLiebe Mitglieder, wir feiern am Samstag.\n"},
		"a club's program for circulars": {"post@x.test", "x.test", to + leave + "Subject: Termine\nX-Mailer: SendBlaster 4\nContent-Type: text/html\n\n" +
			"<a href=\"http://verband.test/\">Alle Termine</a>\n"},
		"a Japanese shop's receipt": {"order1024@shop3.x.test", "x.test", to + notice + "Message-ID: <20241202153027481516@shop3.x.test>\n" +
			"Date: Mon, 2 Dec 2024 15:30:27 +0900\nContent-Type: text/html\n\n<a href=\"https://shop3.x.test/o/1\">1024</a>\n"},
		"a Japanese letter from Singapore": {"kei20417@ab3.x.test", "x.test", to + notice + "Date: Mon, 2 Dec 2024 15:30:27 +0800\n\nKei\n"},
		"a telephone's scan":               {"ann@gmail.com", "gmail.com", to + mixed + "\n" + pdf},
		"a ticket": {"support+id48151@firm24.desk.test", "desk.test", to + "Subject: Re: [48151] Printer\nReply-To: help@firm.test\n" +
			"Message-ID: <0123456789ABCDEF0123456789ABCDEF@desk.test>\n\nPlease restart it, and get back to me.\n"},
		"a calendar service": {"cy@x.test", "calendar.test", to + "Subject: Invitation: Review (bob@y.test)\nReply-To: cy@x.test\n" + mixed +
			"Content-Type: text/html\n\n<a href=\"https://calendar.test/yes\">Yes</a>\n--b\nContent-Type: text/calendar\n\n" +
			"BEGIN:VEVENT\nSUMMARY:Quick call\nDESCRIPTION:Book a call or get back to me\nEND:VEVENT\n--b--\n"},
		"a list that nobody signs": {"all@list.test", "", "To: all@list.test\nSubject: Re: Trip\nList-Id: <all.list.test>\nList-Post: <mailto:all@list.test>\n" +
			"Reply-To: ann@gmail.com\nIn-Reply-To: <1@y.test>\n\nCount me in.\n"},
		"a reply that quotes nothing": {"rosa@gmail.com", "gmail.com", to + "Subject: Re: Plums\nIn-Reply-To: <1@y.test>\n\n" +
			"Hi dear, how are you today? Here are my photos of the tree. Get back to me if you want some. God bless you\n"},
		"a school's letter": {"hill@x.test", "x.test", "To: undisclosed-recipients:;\nSubject: Trip\n\n" +
			"This is to inform you that we leave on Friday. We need your consent, with your full name. Thank you for your cooperation.\n"},
		"a supplier's circular": {"news@x.test", "x.test", to + leave + "Subject: May\n\nWe offer paper at the best price, and free samples. " +
			"Are you interested? Ask for our catalogue and price list, or book a call. To opt out of future mailings, use the link.\n"},
		"a renewal": {"billing@x.test", "x.test", to + leave + "Subject: Your plan\n\nYour plan is set to renew, and 9 euros will be debited. " +
			"If you wish to cancel the auto renewal, our billing team has a toll free number.\n"},
	} {
		points, sum := score(t, "From: "+c.from+"\n"+c.rest, append([]string{}, strings.Fields(c.domains)...)), 0.0
		delete(points, "headers.date_past")
		for _, p := range points {
			sum += p
		}
		if sum >= 4 {
			t.Errorf("%s has %.1f points: %v", name, sum, points)
		}
	}
}
