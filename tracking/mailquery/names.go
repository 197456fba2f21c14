package mailquery

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// The words are English, German, French, Spanish, Italian, Dutch, Portuguese, Polish and Japanese,
// in the form that bare returns.

// months has the names of each month, and those abbreviations that are not the beginning of a name.
var months = [12]string{
	"january januar janner janvier enero gennaio januari janeiro styczen stycznia",
	"february februar fevrier febrero febbraio februari fevereiro luty lutego",
	"march marz maerz mrz mars marzo maart mrt marco marzec marca",
	"april avril abril aprile kwiecien kwietnia",
	"may mai mayo maggio mei maio maj maja",
	"june juni juin junio giugno junho czerwiec czerwca",
	"july juli juillet julio luglio julho lipiec lipca",
	"august aout agosto augustus sierpien sierpnia",
	"september septembre septiembre setiembre settembre setembro wrzesien wrzesnia",
	"october oktober octobre octubre ottobre outubro pazdziernik pazdziernika",
	"november novembre noviembre novembro listopad listopada",
	"december dezember decembre diciembre dicembre dezembro grudzien grudnia",
}

// monthByName has the number of the month for each name, and for each beginning of three letters or
// more. It has 0 for one that two months share.
var monthByName = func() map[string]int {
	all := map[string]int{}
	for i, names := range months {
		for name := range strings.FieldsSeq(names) {
			for n := 3; n <= len(name); n++ {
				if other, known := all[name[:n]]; known && other != i+1 {
					all[name[:n]] = 0
				} else {
					all[name[:n]] = i + 1
				}
			}
		}
	}
	return all
}()

var weekdays = strings.Fields(`monday tuesday wednesday thursday friday saturday sunday
	montag dienstag mittwoch donnerstag freitag samstag sonnabend sonntag
	lundi mardi mercredi jeudi vendredi samedi dimanche lunes martes miercoles jueves viernes sabado domingo
	lunedi martedi mercoledi giovedi venerdi sabato domenica maandag dinsdag woensdag donderdag vrijdag zaterdag zondag
	segunda-feira terca-feira quarta-feira quinta-feira sexta-feira
	poniedziałek wtorek sroda czwartek piatek sobota niedziela pn wt sr czw pt sb nd ndz`)

// isWeekday reports whether a word is the name of a weekday, or at least two letters of its beginning.
func isWeekday(word string) bool {
	word = bare(word)
	for _, name := range weekdays {
		if len(word) >= 2 && strings.HasPrefix(name, word) {
			return true
		}
	}
	return false
}

// daysAgo has the words for today and the two days before.
var daysAgo = func() map[string]int {
	all := map[string]int{}
	for days, words := range [...]string{
		"today heute aujourd'hui hoy oggi vandaag hoje dzis dzisiaj 今日 本日 今天",
		"yesterday gestern hier ayer ieri gisteren ontem wczoraj 昨日 昨天",
		"vorgestern avant-hier anteayer eergisteren anteontem przedwczoraj 一昨日 前天",
	} {
		for word := range strings.FieldsSeq(words) {
			all[word] = days
		}
	}
	return all
}()

// germanic has frequent words of German and Dutch, in which "hier" does not mean yesterday.
var germanic = setOf("ist die der das nicht von eine sie ich is het een niet van")

// smallWords join addresses and dates, and are not searched for beside them.
var smallWords = setOf(`from to on at and or for of by mail email e-mail message von an am um vom und oder fur nachricht uhr
	de a le du et ou pour para el y o las mensaje da per il e alle messaggio van aan naar op om en voor bericht em as mensagem
	od do dla i dnia wiadomosc から へ 宛 宛て の に`)

// complaints make a sentence of an address and one word.
var complaints = setOf(`refused rejected bounced blocked failed undeliverable undelivered abgelehnt abgewiesen blockiert unzustellbar
	refusé rejeté bloqué rechazado bloqueado rifiutato respinto bloccato geweigerd geblokkeerd onbestelbaar recusado recusada rejeitado
	odrzucona odrzucono zablokowana 拒否 不達 配信不能`)

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[bare(word)] = true
	}
	return set
}

// bare returns a word in lower case, without accents and without punctuation at its ends.
func bare(word string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r == '’':
			return '\''
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(strings.TrimFunc(word, unicode.IsPunct)))
}
