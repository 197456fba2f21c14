package mailfile

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/net/publicsuffix"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/unicode/norm"
)

// A role says what the mail in a folder is taken for, and why, in words for people.
type role struct {
	kind Kind
	why  string
}

var (
	plainRole   = role{Good, "no special name"}
	inboxRole   = role{Good, "an inbox"}
	hamRole     = role{Good, "named as good mail"}
	junkRole    = role{Spam, "a junk folder"}
	sentRole    = role{Sent, "a folder of sent mail"}
	trashRole   = role{LeftOut, "trash"}
	draftsRole  = role{LeftOut, "drafts, templates or unsent mail"}
	noMailRole  = role{LeftOut, "notes, chats or feeds"}
	unclearRole = role{LeftOut, "its name is unclear"}
)

// folderNames has what mail programs and providers call their folders, a line for each language or script. Case,
// accents, blanks and punctuation do not matter: see foldName.
var folderNames = map[role]string{
	inboxRole: `inbox, posteingang, boîte de réception, bandeja de entrada, recibidos, posta in arrivo, postvak in, caixa de entrada,
		odebrane, skrzynka odbiorcza, 受信トレイ, 受信箱, входящие, 收件箱`,
	hamRole: `ham, not spam, no spam, non spam, not junk, non junk, kein spam`,
	junkRole: `junk, spam, bulk, bulk mail, junk mail, junk e-mail, spam mail,
		spamverdacht, unerwünscht,
		courrier indésirable, indésirables, indésirable, éléments indésirables, pourriel, pourriels,
		correo no deseado, no deseado, correo basura,
		posta indesiderata, indesiderata,
		ongewenste e-mail, ongewenst, ongewenste post, ongewenste berichten, ongewenste reclame,
		lixo eletrônico, lixo electrónico, e-mail de lixo, correio não solicitado, indesejado, indesejadas,
		wiadomości-śmieci, niechciane, niechciana poczta,
		迷惑メール, 迷惑, スパム,
		垃圾邮件, 垃圾郵件, 垃圾電郵, 스팸, 스팸함, 스팸편지함, 스팸메일함, 정크 메일,
		спам, нежелательная почта, небажана пошта,
		skräppost, søppelpost, uønsket post, uønsket mail, roskaposti, nevyžádaná pošta, levélszemét,
		gereksiz e-posta, önemsiz e-posta, istenmeyen, ανεπιθύμητα, thư rác, الرسائل غير المرغوب فيها, البريد العشوائي, דואר זבל, ספאם,
		垃圾, nevyžiadaná pošta, infikované položky, correu brossa, correu no desitjat, correo lixo, zabor-posta, unerwünschte e-mail, uønsket e-post, roskapostit,
		neželena pošta, vsiljena pošta, neželjena pošta, bezvrijedna e-pošta, нежељена пошта, непожељно, нежелана поща, e-mail nedorit, mesaje nedorite,
		šlamštas, nepageidaujamas paštas, nevēlamais e-pasts, mēstules, rämpspost, rämpsmeil, ruslpóstur, ανεπιθύμητη αλληλογραφία,
		email sampah, e-mel remeh, จดหมายขยะ, อีเมลขยะ, สแปม, स्पैम, هرزنامه`,
	sentRole: `sent, sent items, sent mail, sent messages,
		gesendet, gesendete elemente, gesendete objekte, gesendete nachrichten,
		envoyés, envoyé, éléments envoyés, messages envoyés,
		enviados, enviado, elementos enviados, mensajes enviados,
		posta inviata, inviata, inviati, messaggi inviati,
		verzonden, verzonden items, verzonden berichten, verstuurd,
		enviadas, itens enviados, e-mails enviados, correio enviado, mensagens enviadas,
		wysłane, elementy wysłane,
		送信済み, 送信済みアイテム, 送信済みメール, 送信済みトレイ,
		已发送, 已发送邮件, 已发邮件, 寄件備份, 보낸 편지함, 보낸 메일함,
		отправленные, надіслані,
		skickat, skickade, sendt, sendte elementer, sendt post, lähetetyt, odeslané, odesláno, odeslaná pošta, elküldött, elküldött elemek,
		gönderilmiş öğeler, gönderilenler, gönderildi, απεσταλμένα, terkirim, đã gửi, المرسلة, العناصر المرسلة, البريد المرسل, פריטים שנשלחו,
		已发送消息, 已傳送郵件, отправленные элементы, надіслані елементи, odoslané, odoslaná pošta, sendte mails, sendte beskeder, sendte meldinger,
		skickade meddelanden, skickade objekt, lähetetyt viestit, enviats, elements enviats, bidalitakoak, poslano, poslana pošta, poslane stavke,
		послато, послате, изпратени, изпратени елементи, trimise, mesaje trimise, elemente trimise, išsiųsti, išsiųsta, nosūtītie, nosūtītās,
		saadetud, saadetud kirjad, elküldött levelek, απεσταλμένα μηνύματα, item terkirim, dihantar, thư đã gửi, ส่งแล้ว, भेजे गए, ارسال شده, נשלח, דואר יוצא`,
	trashRole: `trash, bin, deleted, deleted items, deleted messages, expunged, recoverable items,
		papierkorb, gelöscht, gelöschte elemente, gelöschte objekte,
		corbeille, éléments supprimés,
		papelera, elementos eliminados,
		cestino, posta eliminata, elementi eliminati,
		prullenbak, prullenmand, verwijderde items,
		lixeira, lixo, reciclagem, caixote do lixo, itens excluídos, itens eliminados,
		kosz, elementy usunięte,
		ゴミ箱, ごみ箱, 削除済みアイテム,
		已删除, 已删除邮件, 垃圾箱, 垃圾桶, 刪除的郵件, 휴지통, 지운 편지함,
		корзина, удаленные, кошик, видалені,
		papperskorg, papperskorgen, borttaget, papirkurv, slettede elementer, slettet post, roskakori, poistetut, koš, odstraněná pošta, kuka, törölt elemek,
		çöp kutusu, silinmiş öğeler, κάδος απορριμμάτων, sampah, thùng rác, المهملات, العناصر المحذوفة, אשפה, פריטים שנמחקו,
		rubbish, wastebasket, recycle bin, gelöschte nachrichten, messages supprimés, eliminados, 废件箱, 已删除消息, 已刪除的郵件,
		удаленные элементы, видалені елементи, odstránené položky, odstraněné položky, skräp, borttagna meddelanden, borttagna objekt,
		skraldespand, slettet, slettet mails, κάδος απορριμάτων, κάδος, διαγραμμένα, paperera, elements suprimits, papeleira, zakarrontzia,
		smeti, smeće, otpad, izbrisano, izbrisane stavke, отпад, кошче, изтрити елементи, coș de gunoi, elemente șterse, šiukšliadėžė, šiukšlinė,
		miskaste, prügikast, ruslafata, item terhapus, tong sampah, ถังขยะ, ट्रैश, سطل زباله, حذف شده, سلة المهملات`,
	draftsRole: `drafts, draft, outbox, templates, unsent messages, scheduled,
		entwürfe, entwurf, postausgang, vorlagen,
		brouillons, brouillon, boîte d'envoi, modèles,
		borradores, borrador, bandeja de salida, plantillas,
		bozze, bozza, posta in uscita, modelli,
		concepten, postvak uit, sjablonen,
		rascunhos, rascunho, caixa de saída, modelos,
		wersje robocze, kopie robocze, robocze, szkice, skrzynka nadawcza, szablony,
		下書き, 送信トレイ, テンプレート,
		草稿, 草稿箱, 发件箱, 寄件匣, 임시 보관함, 보낼 편지함,
		черновики, исходящие, шаблоны, чернетки,
		utkast, utkorg, kladder, luonnokset, koncepty, piszkozatok, taslaklar, πρόχειρα, draf, المسودات, טיוטות,
		udkast, kladde, esborranys, zirriborroak, osnutki, skice, nacrti, недовршене, чернови, ciorne, schițe, juodraščiai, melnraksti, mustandid,
		thư nháp, ร่างจดหมาย, ड्राफ़्ट, پیش نویس ها`,
	noMailRole: `notes, notizen, chat, chats, feeds, rss feeds, sync issues, conversation history`,
}

var rolesByName = sync.OnceValue(func() map[string]role {
	roles := map[string]role{}
	for r, names := range folderNames {
		for name := range strings.SplitSeq(names, ",") {
			roles[foldName(name)] = r
		}
	}
	return roles
})

// foldName keeps the letters of a name, in lower case and without accents. So "Junk-1", "Sent 2025" and the decomposed
// names of macOS are found too.
func foldName(name string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsLetter(c) {
			return -1
		}
		return unicode.ToLower(c)
	}, norm.NFKD.String(name))
}

// shifted matches what modified UTF-7 has in base64 (RFC 3501 section 5.1.3).
var shifted = regexp.MustCompile(`&[A-Za-z0-9+,]*-`)

// decodeName returns a name that is in modified UTF-7, as IMAP servers store it, in UTF-8. Other names stay as they are.
func decodeName(name string) string {
	return shifted.ReplaceAllStringFunc(name, func(run string) string {
		if run == "&-" {
			return "&"
		}
		wide, err := base64.RawStdEncoding.Strict().DecodeString(strings.ReplaceAll(run[1:len(run)-1], ",", "/"))
		if err != nil || len(wide)%2 != 0 {
			return run
		}
		text, _ := utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM).NewDecoder().Bytes(wide) // it replaces what is invalid
		return string(text)
	})
}

var (
	// endings matches what programs add to the name of a folder.
	endings = regexp.MustCompile(`(?i)(\.(mbox|mbx|mbs|sbd|txt|zip|tar|tgz|gz|bz2|xz|zst))+$`)
	// flattened matches the beginning of a name in which dots separate levels: Maildir++, and copies by mbsync or offlineimap.
	flattened = regexp.MustCompile(`(?i)^(inbox|\[[^]]+])?\.`)
	// doubtful matches names that may or may not be those of special folders: "Learn spam", "Old sent mail".
	doubtful = regexp.MustCompile(`(?i)spam|junk|phish|quarant|virus|(^|[^\pL])(sent|trash)($|[^\pL])`)
)

// below returns the role of a file or directory with this name in a folder of the role r. The innermost special name
// decides, but nothing comes out of the trash.
func (r role) below(name string) role {
	name = endings.ReplaceAllString(decodeName(name), "")
	if flattened.MatchString(name) {
		for level := range strings.SplitSeq(name, ".") {
			r = r.below(level)
		}
		return r
	}
	own, special := rolesByName()[foldName(name)]
	if !special && isDoubtful(name) && r.kind != Spam {
		own, special = unclearRole, true
	}
	switch {
	case !special, r.isClosed():
		return r
	case own == inboxRole && r == junkRole:
		return unclearRole
	}
	return own
}

// isDoubtful reports whether a name may or may not be that of a special folder: "Learn spam", "Papierkorb alt", "Sent.old".
func isDoubtful(name string) bool {
	if isDomain(name) { // "spamfighters.test"
		last := rolesByName()[foldName(name[strings.LastIndexAny(name, ".@"):])]
		return last == junkRole || last == sentRole
	}
	return doubtful.MatchString(name) || slices.ContainsFunc(strings.FieldsFunc(name, isNoPartOfWord), func(word string) bool {
		word = foldName(word)
		r := rolesByName()[word]
		return (r == junkRole || r == sentRole || r == trashRole) && word != "bin" && word != "bulk" // "li.bin", "Bulk orders"
	})
}

func isNoPartOfWord(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsMark(c) }

// isDomain reports whether a name is an address, or ends like a domain and not like a copy of a file.
func isDomain(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	last := strings.ToLower(name[dot+1:])
	_, isPublic := publicsuffix.PublicSuffix("x." + last)
	return strings.Contains(name, "@") || dot > 0 && (isPublic || slices.Contains(innerEndings, last)) && last != "new" && last != "save"
}

// innerEndings are top-level domains that only single sites have.
var innerEndings = strings.Fields("test example invalid local localdomain localhost internal lan home corp")

// asMailbox returns the role of a directory whose name, with the role r, turns out to be a person's. It lies in a folder
// of the role outer. A mailbox that may collect spam is not read.
func (r role) asMailbox(outer role) (_ role, isRead bool) {
	switch {
	case r == outer || r.kind == Good:
		return r, true
	case r == junkRole || r == unclearRole:
		return unclearRole, false
	}
	return outer, true
}

// isClosed reports whether nothing in such a folder is read. One with an unclear name may have mail with labels.
func (r role) isClosed() bool { return r.kind == LeftOut && r != unclearRole }

// isJunk reports whether a folder or mbox has the name of one for spam or deleted mail. In a Maildir, dots separate the
// levels of a folder's name.
func isJunk(name string, folder bool) bool {
	levels := strings.Split(name, ".")
	if !folder {
		levels = []string{strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(decodeName(name)), ".gz"), ".mbox")}
	}
	return slices.ContainsFunc(levels, func(level string) bool {
		level = decodeName(level)
		r := rolesByName()[foldName(level)]
		return (r == junkRole || r == trashRole) && !strings.ContainsAny(level, "0123456789")
	})
}
