package upstream

import (
	"strings"
	"testing"
)

func TestFindProvider(t *testing.T) {
	for want, names := range map[Provider]string{
		Microsoft: `y-test.mail.protection.outlook.com Y-Test.Mail.Protection.Outlook.COM.:25 y-test.mail.eo.outlook.com y-test.a-v1.mx.microsoft:25
			y-test.usgovcloud-mx.microsoft y-test.mail.protection.office365.us y-test.mail.protection.partner.outlook.cn smtp.office365.com:587`,
		Google:     "aspmx.l.google.com:25 SMTP.GOOGLE.COM. aspmx2.googlemail.com mx1.smtp.goog",
		NoProvider: "mail.y.test mail.notoutlook.com mail.protection.outlook.com.y.test microsoft:25 vm.cloudapp.azure.com [::1]:25 192.0.2.1 . MX",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := FindProvider("", name); got != want {
				t.Errorf("%s: %d, want %d", name, got, want)
			}
		}
	}
}
