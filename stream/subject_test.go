package stream

import (
	"strings"
	"testing"
)

func TestRawSubjectIsReadInTheCharsetOfTheText(t *testing.T) {
	for text, want := range map[string]string{
		"\xd1\xf7\xe5\xf2\n =?utf-8?Q?=C3=BC?=\nContent-Type: text/plain;\n charset=\"Windows-1251\"\n\n":               "Счет ü",
		"\xb7\xa2\xc6\xb1\nContent-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: text/html; charset=GB2312\n": "发票",
		"Счет\nContent-Type: text/plain; charset=koi8-r\n\n":                                                            "Счет",
		"S\xfcd\nContent-Type: text/plain; charset=utf-8\n\n":                                                           "Süd",
		"S\xfcd\nContent-Type: text/plain; charset=nonsense\n\n":                                                        "Süd",
		"S\xfcd\nContent-Type: text/plain\n\ncharset=gbk":                                                               "Süd",
	} {
		text = strings.ReplaceAll("Subject: "+text, "\n", "\r\n")
		header, _, _ := strings.Cut(text, "\r\n\r\n")
		m := new(message)
		m.window.hold([]byte(text))
		if got := m.readShown([]byte(header), "Subject"); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
