package lookalike

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestFold(t *testing.T) {
	for text, want := range map[string]string{
		"І hаvе а сору оf уоur vіdео": "I have a copy of your video",
		"Please ореn it":              "Please open it",
		"We have а сору":              "We have a copy",
		"оре is the word":             "ope is the word",
		"ΥΟUR ΑCCΟUΝΤ":                "YOUR ACCOUNT",
		"Your αccount hαs α limit":    "Your account has a limit",
		"yօսr accօսոt":                "your account",
		"ᎪᏢᏢᏞᎬ ᏚᎢOᏒE":                 "APPLE STORE",
		"ɪ ᴠᴇʀɪғʏ ɪɴ ᴀ ᴅᴀʏ":           "i verify in a day",
		"ｐａｙ ｍｅ ＄５０ ｎｏｗ":              "pay me $50 now",
		"your ａｃｃｏｕｎｔ":                "your account",
		"𝐖𝐢𝐧 𝐚 𝓬𝓪𝓻 𝕚𝕟 𝟐 ⓓⓐⓨⓢ 🅵🆁🅴🅴 🄽🄾🅆": "Win a car in 2 days FREE NOW",
		"pa\u200by\u00adp\u2060a\ufe0fl":         "paypal",
		"тне вanк оf тне nоrтн":                  "the bank of the north",
		"vоtrе dоnnéе еst blоquéе":               "votre donnée est bloquée",
		"Аmazonのアカウントを更新":                        "Amazonのアカウントを更新",
		"Baш cчёт и пapoль y нac, cм. t.co/pop":  "Ваш счёт и пароль у нас, см. t.co/pop",
		"Надсилаю рахунок за сiчень. Iван, Киïв": "Надсилаю рахунок за січень. Іван, Київ",
		"ЕТСマイレージ":                               "ETCマイレージ",
		"РауРаӏ":                                 "PayPal",
		"SEND BӀTCOӀN. Ӏt is my waӀӀet":          "SEND BITCOIN. It is my wallet",
		"from $1 a dαy":                          "from $1 a day",
		"Rαy Bαn":                                "Ray Ban",
		"е-Tаx（国税）":                              "e-Tax（国税）",
		"MʏJCB":                                  "MyJCB",
		"Wa\U000E0139llet":                       "Wallet",
		"Это ваш счёт от Micrοsοft и Αmαzon":     "Это ваш счёт от Microsoft и Amazon",
		"Iван": "Іван",
	} {
		if got := string(Fold([]byte(text))); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestHonestTextIsKept(t *testing.T) {
	for _, text := range []string{
		"Добрый день! Обновление 1C и настройку VPN проведём в пятницу, а Windows с Office у нас есть. OK?",
		"See you on Monday. А вот и текст по-русски, с ответом.", "Вера", "А все так", "SMSка пришла, а PDFку я не видел",
		"Ο Νίκος και το παιδί του είναι στο Excel", "ΤΟ ΝΕΟ", "Բարեւ, ես ու դու", "ᏣᎳᎩ ᎦᏬᏂᎯᏍᏗ ᎠᎴ", "Ја сам у Београду, а ти?",
		"It is /ɪt ɪz ə ɡʊd fɪlm/, or [bɪt], [ɡɪfts] and ˈsɪstəm",
		"Let α, ρ and ν be in ℝ, 𝑓(𝑥) = 𝑎𝑥 + sinα, Δt = 5 μs; TNFα, NFκB, IFNγ, 3 μmol, 2 kΩ",
		"株式会社ＡＢＣ", "ＰＤＦとＵＲＬとＦＡＸを１０日に送ります", "نمی\u200cخواهم", "👨\u200d👩\u200d👧 Ⓜ\ufe0f 🇩🇪🇫🇷 ™",
		"Příliš žluťoučký kůň, ılık, Việt Nam ơi, Grüße, le 1ᵉʳ mai, Azərbaycan",
		"Preview\u200c\u00a0\u200c\u00a0 \u034f \u034f text", "bad \xff\xd0 octets \xe2\x80",
	} {
		if got := string(Fold([]byte(text))); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestSearchFindsAllOddLetters(t *testing.T) {
	for r := range rune(0xF0000) {
		if c := glyphs().find(r).class; (c > latin || c == invisible) && !mayBeOdd[string(r)[0]] {
			t.Errorf("%U is not found", r)
		}
	}
}

func checkCuts(t *testing.T, text []byte, step int) {
	var f Folder
	var got []byte
	for at := 0; at < len(text); at += step {
		for rest := text[at:min(at+step, len(text))]; len(rest) > 0; {
			var folded []byte
			if folded, rest = f.Next(rest); utf8.Valid(text) && !utf8.Valid(folded) {
				t.Fatalf("%q in pieces of %d: a character is cut", text, step)
			}
			got = append(got, folded...)
		}
	}
	if got = append(got, f.Flush()...); !bytes.Equal(got, Fold(text)) {
		t.Fatalf("%q in pieces of %d:\n%q\n%q", text, step, got, Fold(text))
	}
}

func TestCutsDoNotMatter(t *testing.T) {
	parts := strings.Split(" | | |, |/|.|a|c|word|é|а|о|н|ж|α|ο|ɪ|ə|ᴀ|𝐚|ａ|５|語|\u200b|\u0301|’|\xd0|"+strings.Repeat("c", 40), "|")
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var text []byte
		some := make([]string, 2+random.IntN(12))
		for i := range some {
			some[i] = parts[random.IntN(len(parts))]
		}
		for range random.IntN(1 << random.IntN(12)) {
			text = append(text, some[random.IntN(len(some))]...)
		}
		checkCuts(t, text, 1+random.IntN(1<<random.IntN(10)))
	}
}

func FuzzFold(f *testing.F) {
	f.Add([]byte("І hаvе ᴀ cчёт\u200b 𝐚\xff"), byte(2))
	f.Fuzz(func(t *testing.T, text []byte, step byte) { checkCuts(t, text, 1+int(step)) })
}

func BenchmarkFolder(b *testing.B) {
	for _, c := range [][2]string{
		{"ASCII", "We hope to see you and your family at the lake on 3 May. "},
		{"accents", "Nous espérons vous voir à l’étang, où l’été commence déjà. "},
		{"Russian", "Надеемся увидеть вас и вашу семью на озере третьего мая. "},
		{"disguised", "Wе hоре tо sее уоu аnd уоur fаmіlу аt thе lаkе оn 3 Мау. "},
	} {
		b.Run(c[0], func(b *testing.B) {
			text := []byte(strings.Repeat(c[1], 25))
			b.SetBytes(int64(len(text)))
			b.ReportAllocs()
			for b.Loop() {
				var f Folder
				for rest := text; len(rest) > 0; {
					_, rest = f.Next(rest)
				}
				f.Flush()
			}
		})
	}
}
