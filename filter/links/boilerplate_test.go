package links

import (
	"slices"
	"strings"
	"testing"
)

func TestLargeFiles(t *testing.T) {
	const (
		text     = "Here is the video."
		drive    = `<a href="https://drive.google.com/file/d/1kQ/view?usp=drive_web">`
		chip     = drive + `<img src="https://ssl.gstatic.com/docs/doclist/images/icon_10_generic_list.png">&nbsp;`
		oneDrive = `<a href="https://1drv.ms/u/s!Ar2">`
		mailDrop = `<a href="https://www.icloud.com/attachment/?u=https%3A%2F%2Fcvws.icloud-content.com%2FB&amp;f=a.mov">`
	)
	for _, c := range []struct{ plain, page, want string }{
		{text, chip + "IMG_2231.MOV</a>", ""},
		{text, chip + "house.skp</a>", ""},
		{text, chip + "xkqzvbtrw.zip</a>", ""},
		{text, oneDrive + "</a>" + oneDrive + "plan.pdf</a>", ""},
		{text, mailDrop + "<div>Click to Download</div><div>a.mov</div><div>45 MB</div></a>", "links.redirector"},

		{"", chip + "plan.pdf</a>", "links.picture"},
		{"Verify your account, or it will be suspended within 24 hours.", chip + "plan.pdf</a>", "text.threat links.lone"},
		{text, chip + `<img src="cid:1">plan.pdf</a>`, "links.picture"},
		{text, drive + "Open</a>", "links.lone"},
		{text, drive + "plan.html</a>", "links.lone"},
		{text, chip + "</a>", "links.lone"},
		{text, chip + "bank.com/plan.pdf</a>", "links.mismatch links.picture"},
		{text, drive + `<img src="cid:1">plan.pdf</a>`, "links.picture"},
		{text, chip + `plan.pdf</a><a href="https://a.test/">Open</a>`, "links.lone"},
	} {
		body := "--b\r\n\r\n" + c.plain + "\r\n--b\r\nContent-Type: text/html\r\n\r\n" + c.page + text + "\r\n--b--\r\n"
		_, rules := see(t, message("Content-Type: multipart/alternative; boundary=b", body))
		if got := strings.Join(rules, " "); got != c.want {
			t.Errorf("%q, want %q, for %q and %s", got, c.want, c.plain, c.page)
		}
	}
}

// Bans and link lists get their links from the topic.
func TestNeutralLinksArePublished(t *testing.T) {
	got, rules := see(t, message("Content-Type: text/html", `<a href="https://aka.ms/o0ukef">Outlook</a> xkqzvbtrw.zip`))
	if !slices.Equal(got, []string{"https://aka.ms/o0ukef", "http://xkqzvbtrw.zip/"}) || len(rules) > 0 {
		t.Errorf("links %q, rules %q", got, rules)
	}
	if _, rules := see(t, message("Subject: a", "xkqzvbtrw.zip is at http://xkqzvbtrw.zip")); !slices.Contains(rules, "links.made_up") {
		t.Errorf("a file's name has excused a link: %q", rules)
	}
}

func TestSignatureLinks(t *testing.T) {
	const text, lone = "The parcel has come, thank you. Kim", "links.lone"
	link := func(url, words string) string { return `<a href="https://` + url + `">` + words + "</a>" }
	const icon = `<img src="https://ssl.gstatic.com/docs/doclist/images/icon_11_document_list.png">`
	site := link("www.lund.test/", "My website")
	for _, c := range []struct{ text, links, want string }{
		{text, site, ""},
		{text, link("lund-photo.test", "Lund Photography"), ""},
		{text, link("wa.me/4670555", "+46 70 555"), ""},
		{text, link("instagram.com/kim.lund", "@kim.lund"), ""},
		{text, site + link("de.linkedin.com/in/kim-lund/", "LinkedIn") + link("wa.me/4670555", "WhatsApp"), ""},
		{text, link("maps.app.goo.gl/Ab3", "Find us"), ""},
		{text, link("outlook.office.com/bookwithme/user/1a@lund.test?anonymous&amp;ep=signature", "Book time"), ""},
		{text, link("sprh.mn/?vip=kim@lund.test", "Superhuman"), ""},
		{text, link("mailtrack.io?utm_source=gmail&amp;", "Mailtrack"), ""},
		{text, link("docs.google.com/document/d/1kQ/edit?usp=drive_web", icon+"Minutes"), ""},
		{text, link("lund-my.sharepoint.com/:x:/p/kim/Eab?e=1", "May.xlsx"), ""},
		{text, link("lund.sharepoint.com/:x:/s/sales/Eab?e=1", "May.xlsx"), ""},
		{text, link("lund.sharepoint.com/:x:/r/sites/sales/Shared%20Documents/May.xlsx?d=w1&amp;csf=1&amp;web=1", "May.xlsx"), ""},

		{text, link("lund.sharepoint.com/:u:/r/sites/sales/SitePages/a.aspx", "May.xlsx"), lone},
		{text, link("docs.google.com/document/d/1kQ/edit?usp=drive_web", "Open"), lone},
		{text, link("lund.test/?id=1", "My website"), lone},
		{text, link("login.lund.test/", "My website"), lone},
		{text, link("www.linkedin.com/slink?code=a", "LinkedIn"), lone},
		{text, link("lund.test/doc", "Open") + site, lone},
		{text, link("wa.me/4670555", "Start now"), lone},
		{text, link("refnd.test/x7", "Get my refund"), lone},
		{text, link("pak-et.test/de", "Adresse bestätigen"), lone},
		{text, link("vm-portal.test/", "Listen to message"), lone},
		{text, link("lund.test/", "Read document"), lone},
		{text, link("lund.test/", "Прочитать"), lone},
		{"Sign in with your email to view it.", link("lund.sharepoint.com/:b:/s/docs/Eab?e=1", "Document.pdf"), lone},
		{"Sign in with your email to view it.", link("docs.google.com/document/d/1kQ/edit?usp=drive_web", icon+"Open"), lone},
		{"Your account is on hold.", site, lone},
		{"Sign in to read the document.", site, lone},
	} {
		body := "--b\r\n\r\n" + c.text + "\r\n--b\r\nContent-Type: text/html\r\n\r\n" + c.text + c.links + "\r\n--b--\r\n"
		_, rules := see(t, message("Content-Type: multipart/alternative; boundary=b", body))
		if got := strings.Join(rules, " "); got != c.want {
			t.Errorf("%q, want %q, for %q and %s", got, c.want, c.text, c.links)
		}
	}
}
