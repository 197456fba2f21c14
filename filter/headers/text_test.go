package headers

import "testing"

func TestDisguise(t *testing.T) {
	for text, want := range map[string]disguise{
		"Bank of Nowhere":      plainText,
		"Grüße aus Köln":       plainText,
		"Привет, Maria":        plainText,
		"Ελληνικά":             plainText,
		"mail-почта":           plainText, // Russian joins words like this
		"mail почта":           plainText,
		"Pаypal":               mixedText, // with a Cyrillic а
		"Ρaypal":               mixedText, // with a Greek Ρ
		"Марiя Iванiвна, Киïв": plainText, // with Latin i
		"Сiѕсо":                mixedText,
		"Мiсrоsоft":            mixedText,
		"Соіոbаѕе":             mixedText,
		"Соіոʙаѕе":             mixedText,
		"ˈfɪʃɪŋ":               plainText,
		"мəдениет":             plainText, // Kazakh is typed with a Latin ə
		"ʙᴀɴᴋ":                 styledText,
		"𝐁𝐚𝐧𝐤":                 styledText,
		"Pay\u200Bpal":         hiddenText,
		"Pay\u00ADpal":         hiddenText,
		"\u202Elapyap":         reversedText,
		"IFNγ, TNFα and 5 μm":  plainText,
		"controller_ops\u200B": plainText, // copied text often ends like this
		"\uFEFFNews":           plainText,
		"\u202AAnn Li\u202C":   plainText, // address books write names like this
		"family 👨‍👩‍👧 and flag 🏳️": plainText,
		"نمی\u200Cخواهم":           plainText,
		"\u200Fשלום":               plainText,
		"":                         plainText,
	} {
		if got := disguiseOf([]byte(text)); got != want {
			t.Errorf("%q: %q, want %q", text, disguiseWords[got], disguiseWords[want])
		}
	}
}

func TestCapitals(t *testing.T) {
	for text, want := range map[string]bool{
		"MAKE MONEY FAST": true, "RFC 5322": false, "URGENT!": false, "MAKE MONEY fast": false, "INTERNATIONALIZATION": false,
		"RE: URGENT BUSINESS": true, "": false, "ПРИВЕТ ПРИВЕТ": false, "MẠKẸ MỌNẸY FẠST": true, "RENDEZ-VOUS à PARIS": false,
	} {
		if got := capitals([]byte(text)); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func TestUnfold(t *testing.T) {
	for text, want := range map[string]string{
		" a": "a", " a\r\n b": "a b", "\r\n\ta\r\n": "a", "": "", "a\nb": "ab", "a\r\n        b\r\n\t c": "a b c",
	} {
		if got := string(unfold(nil, []byte(text))); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
