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
