package filter

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"sluice/mail/unpack"
	"sluice/policy"
	"sluice/test/hostile"
)

var lockedPackage = string(hostile.Compound(map[string]string{"EncryptedPackage": noise(5000)}))

// decideLocked returns the score that encrypted.document gives a message.
func decideLocked(t *testing.T, message string, set policy.RuleSetting) float64 {
	t.Helper()
	p, err := policy.New(policy.Settings{Level: policy.Level{Rules: map[string]policy.RuleSetting{unpack.RuleEncryptedDoc: set}}})
	if err != nil {
		t.Fatal(err)
	}
	findings := slices.DeleteFunc(taken(t, Content{}, message, len(message)), func(f policy.Finding) bool {
		return !strings.HasPrefix(f.Rule, "encrypted.")
	})
	return p.Decide(&policy.Case{Stage: policy.AtEnd, Findings: findings}).Score
}

func TestLockedPackageCountsByItsName(t *testing.T) {
	for want, params := range map[float64][]string{
		2: {
			`name=a.xlsx`, `name=A.DOCX`, `name="a.pptx. "`, `name=a.xlsm.xlsx`, `name=my wages.xlsx`, `name=05.2026 wages.xlsx`, `name='a.xlsx'`,
			`name="=?utf-8?Q?L=C3=B6hne.xlsx?="`, `name="=?utf-8?B?TMO2aG5lLnhsc3g=?="`, `name*=utf-8''L%C3%B6hne%2Exlsx`,
			`name*0="wages 1.5"; name*1=".xlsx"`, `name="=?utf-8?Q?L=C3=B6hne.xl?= =?utf-8?Q?sx?="`,
		},
		6.5: {
			`name=a.xlsm`, `name=A.DOCM`, `name="a.xlsm. "`, `name=a.xlsb`, `name=a.doc`, `name=a.xls`, `name=a.rtf`, `name=a.xlsx.xlsm`,
			`name=a.xlsm b.xlsx`, `name=xlsx`, `no=name`, `name=a.xlsx; filename=a.xls`, `name=a.xls; filename=a.xlsx`, `name*=utf-8''a.xlsm%00.xlsx`,
		},
	} {
		for _, param := range params {
			message := strings.Replace(attached("a", lockedPackage), `name="a"`, param, 1)
			if got := decideLocked(t, message, policy.RuleSetting{}); got != want {
				t.Errorf("%s: %v points, want %v", param, got, want)
			}
		}
	}
}

// savedByOutlook returns a .msg file with a locked package, which has a short name too.
func savedByOutlook(name string) string {
	const property = "__attach_version1.0_#00000000/__substg1.0_"
	return string(hostile.Compound(map[string]string{
		"__properties_version1.0": noise(32), property + "37010102": lockedPackage, property + "3707001E": name, property + "3704001E": "WAGES~1.XLS",
	}))
}

// sentByOutlook returns the same as TNEF. name has 7 octets.
func sentByOutlook(name string) string {
	attribute := func(id uint32, value string) string {
		head := binary.LittleEndian.AppendUint32([]byte{2}, id)
		return string(binary.LittleEndian.AppendUint32(head, uint32(len(value)))) + value + "\x00\x00"
	}
	const rendering, title, data, properties = 0x69002, 0x18010, 0x6800F, 0x69005
	const longName = "\x01\x00\x00\x00\x1E\x00\x07\x37\x01\x00\x00\x00\x08\x00\x00\x00"
	return "\x78\x9F\x3E\x22\x01\x00" + attribute(rendering, strings.Repeat("\x00", 14)) + attribute(title, "WAGES~1.XLS\x00") +
		attribute(data, lockedPackage) + attribute(properties, longName+name+"\x00")
}

func TestLockedDocumentsCountOnceAndFollowTheirSettings(t *testing.T) {
	plain, macros := []string{"a.xlsx", lockedPackage}, []string{"a.xlsm", lockedPackage}
	old := func(stream, content string) string {
		return string(hostile.Compound(map[string]string{stream: content}))
	}
	for name, c := range map[string]struct {
		files []string
		want  float64
	}{
		"two payslips":        {slices.Concat(plain, plain), 2},
		"macros first":        {slices.Concat(macros, plain, macros), 6.5},
		"macros after many":   {slices.Concat(slices.Repeat(plain, maxTold+1), macros, macros), 6.5},
		"a payslip in a zip":  {[]string{"a.zip", zipped("may/a.xlsx", lockedPackage)}, 2},
		"macros in a zip":     {[]string{"a.zip", zipped("a.xlsx/a.xlsm", lockedPackage)}, 6.5},
		"a payslip in gzip":   {[]string{"a.xlsx.gz", gzipped(lockedPackage)}, 2},
		"a signed payslip":    {[]string{"a.xlsx.p7m", string(hostile.Sign([]byte(lockedPackage), 1000))}, 2},
		"a payslip in a .msg": {[]string{"a.msg", savedByOutlook("ab.xlsx")}, 2},
		"macros in a .msg":    {[]string{"a.msg", savedByOutlook("ab.xlsm")}, 6.5},
		"a payslip in TNEF":   {[]string{"winmail.dat", sentByOutlook("ab.xlsx")}, 2},
		"macros in TNEF":      {[]string{"winmail.dat", sentByOutlook("ab.xlsm")}, 6.5},
		"Excel 97":            {[]string{"a.xls", old("Workbook", "\x2F\x00\x00\x00")}, 2},
		"PowerPoint 97":       {[]string{"a.ppt", old("Current User", noise(12)+"\xDF\xC4\xD1\xF3")}, 6.5},
	} {
		for _, s := range []struct {
			set  policy.RuleSetting
			want float64
		}{
			{policy.RuleSetting{}, c.want},
			{policy.RuleSetting{Off: new(true)}, 0},
			{policy.RuleSetting{Action: new(policy.Deliver)}, 0},
			{policy.RuleSetting{Score: new(1.0)}, 1},
			{policy.RuleSetting{Score: new(4.0)}, 4},
			{policy.RuleSetting{Score: new(9.0)}, 9},
		} {
			if got := decideLocked(t, attached(c.files...), s.set); got != s.want {
				t.Errorf("%s, %+v: %v points, want %v", name, s.set, got, s.want)
			}
		}
	}
}
