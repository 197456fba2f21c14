package redirect

import (
	"slices"
	"strings"
)

// googleEndings are those of Google's search in each country. They are listed, since "google" before another ending
// can be anybody's. The list is model-written.
var googleEndings = strings.Fields(`
	ad ae al am as at az ba be bf bg bi bj bs bt by ca cat cd cf cg ch ci cl cm cn cv cz de dj dk dm dz ee es fi fm fr ga ge gg gl gm
	gr gy hn hr ht hu ie im iq is it je jo kg ki kz la li lk lt lu lv md me mg mk ml mn mu mv mw ne nl no nr nu pl pn ps pt ro rs ru
	rw sc se sh si sk sm sn so sr st td tg tl tm tn to tt vu ws co.ao co.bw co.ck co.cr co.id co.il co.in co.jp co.ke co.kr co.ls
	co.ma co.mz co.nz co.th co.tz co.ug co.uk co.uz co.ve co.vi co.za co.zm co.zw com.af com.ag com.ar com.au com.bd com.bh com.bn
	com.bo com.br com.bz com.co com.cu com.cy com.do com.ec com.eg com.et com.fj com.gh com.gi com.gt com.hk com.jm com.kh com.kw
	com.lb com.ly com.mm com.mt com.mx com.my com.na com.ng com.ni com.np com.om com.pa com.pe com.pg com.ph com.pk com.pr com.py
	com.qa com.sa com.sb com.sg com.sl com.sv com.tj com.tr com.tw com.ua com.uy com.vc com.vn`)

// FoldGoogle returns a host of Google's in some country as the same host at google.com, and any other host as it is.
func FoldGoogle(host string) string {
	above, ending, found := strings.Cut(host, "google.")
	if found && (above == "" || strings.HasSuffix(above, ".")) && slices.Contains(googleEndings, ending) {
		return above + "google.com"
	}
	return host
}
