package casefold

import "testing"

func TestFormsOfOneText(t *testing.T) {
	for want, forms := range map[string][]string{
		"iade faturasi": {"İADE FATURASI", "i\u0307ade faturası", "I\u0307ade\u00a0Faturası"},
		"grüsse":        {"GRÜSSE", "Gru\u0308ße", "GRÜ\u00adẞE"},
		"οδόσ":          {"ΟΔΌΣ", "οδός"},
		"it's 1-2":      {"It’s 1–2", "ＩＴ's\u30001-2", "𝐈𝐭\u200d's 1\ufe0f-2"},
		"ガス":            {"ｶﾞｽ", "カ\u3099ス"},
	} {
		for _, form := range forms {
			if got := String(form); got != want {
				t.Errorf("%q: %q, want %q", form, got, want)
			}
		}
	}
}

func TestNoCharacterHidesASCIIUnnoticed(t *testing.T) {
	for r := rune(0x80); r < 0x20000; r++ {
		if text := "i" + string(r) + "x"; !MayHideASCII([]byte("\xe2\x80 before"[:r%9]+text+" and after"[:r%10])) && len(FindNeedle(String(text))) > 1 {
			t.Errorf("%U", r)
		}
	}
	if MayHideASCII([]byte("\xff Grün, счёт, 請求")) {
		t.Error("ordinary letters hide nothing")
	}
}
