// Package lookalike compares text as a hasty reader does. It says whether a text shows a Name, and whether a Domain imitates
// another. A Folder undoes the disguise of words, for all that score them.
package lookalike

import (
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// lookalikes lists, after each letter of ASCII, the letters that look like it in small or capital
// form. It is made from Unicode's confusables.txt (UTS #39, Copyright Unicode, Inc.,
// unicode.org/copyright.html).
const lookalikes = `a ɑαаᗅꓮꭺ
b ƅβвьᏼᖯᗷꓐꞵꮟ
c сᴄⲥꓚꮯ
d ԁᑯᗞᗪꓒꓓꭰꮷ
e εеҽⴹꓰꬲꭼ
f ϝքᖴꓝꞙꬵ
g ƍɡԍցᏻᶃꓖꮐ
h ηнһհᕼⲏꓧꮋꮒ
i ıɩɪιіӏꙇꭵ
j ʝϳјᒍꓙꭻ
k κкᛕⲕꓗꮶ
l ǀᒪᛁⲓⳑⵏꓡꓲꮮ
m μϻмᗰᛖⲙꓟꮇ
n ոռⲛꓠ
o οσоօჿᴏᴑⲟⵔꓳꬽ
p ρрᑭⲣꓑꮲ
q ԛգզⵕ
r ʀгᖇᴦⲅꓣꭇꭈꭱꮁꮢ
s ƽѕտꓢꜱꮥꮪ
t τтⲧꓔꭲ
u ʋυսᑌᴜꓴꞟꭎꭒ
v νѵᐯᴠⴸꓦꛟꮩ
w ɯѡԝաᴡꓪꮃꮤ
x χхᕁᕽᚷⲭⵝꓫꭓ
y ɣʏγуүყᶌỿⲩꓬꭚꭹꮍ
z ζᴢꓜꮓ`

// smallCapitals is the alphabet in those. Unicode has none for x.
const smallCapitals = "ᴀʙᴄᴅᴇꜰɢʜɪᴊᴋʟᴍɴᴏᴘꞯʀꜱᴛᴜᴠᴡxʏᴢ"

var lookalike = sync.OnceValue(func() map[rune]rune {
	m := map[rune]rune{}
	for line := range strings.SplitSeq(lookalikes, "\n") {
		for _, r := range line[2:] {
			m[r] = rune(line[0])
		}
	}
	for i, r := range []rune(smallCapitals) {
		m[r] = 'a' + rune(i)
	}
	for i := range rune(26) {
		m['🅐'+i], m['🅰'+i] = 'a'+i, 'a'+i
	}
	return m
})

// Spell returns the small letters and other characters that r consists of, without marks.
// Stored fingerprints depend on its results, so they must not change for the letters of any language.
func Spell(r rune) string {
	return strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		r = unicode.ToLower(r)
		if alike, is := lookalike()[r]; is {
			return alike
		}
		return r
	}, norm.NFKD.String(string(r)))
}
