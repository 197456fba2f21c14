package collect

import "testing"

func TestRestoreListMail(t *testing.T) {
	const (
		entry  = "Received: from out.x.test (out.x.test [93.184.216.34]) by mx.list.test (envelope-from <ann@x.test>); Mon, 2 Dec 2024 15:30:27 +0000\n"
		footer = "_______________________________________________\nAll mailing list\nall@lists.list.test\n"
		above  = "Return-Path: <all-bounces@list.test>\nReceived: from mx.list.test ([93.184.216.35]) by archive.test\n" + entry +
			"From: Ann via All <all@list.test>\nReply-To: Ann <ann@x.test>\nList-Id: <all.list.test>\nSender: all-bounces@list.test\n"
		restored = "Return-Path: <ann@x.test>\nDelivered-To: all@list.test\n" + entry + "From: Ann <ann@x.test>\n"
	)
	for _, c := range []struct{ stored, want string }{
		{"Subject: [Nouveau] Hello\n\nText\n" + footer, "Subject: Hello\n\nText\n"},
		{"Subject: =?utf-8?b?W05vdXZlYXVdIEhp?=\n\n> " + footer[47:], "Subject: =?utf-8?b?SGk=?=\n\n> " + footer[47:]},
		{"Content-Transfer-Encoding: base64\n\n" + encodeText("base64", "Text\n"+footer), "Content-Transfer-Encoding: base64\n\nVGV4dAo=\n"},
		{
			"Content-Type: multipart/mixed; boundary=\"=====1==\"\n\n--=====1==\nContent-Type: text/html\n\n<p>Text\n--=====1==\nContent-Type: text/plain\n\n" +
				footer + "--=====1==--\n",
			"Content-Type: text/html\n\n<p>Text\n",
		},
	} {
		if got := (mailingList{"all", "all@list.test", `list\.test`}).restore(above + c.stored); got != restored+c.want {
			t.Errorf("got\n%s\nwant\n%s", got, restored+c.want)
		}
	}
}
