package language

// A locale says how a language counts, and writes numbers and dates. The values are those of the Unicode CLDR.
type locale struct {
	plural         func(n int) string // the plural category of a whole number that is not negative
	decimal, group string             // separators
	weekdays       string             // from Sunday on, with spaces between them
	months         string             // likewise from January on, as they stand in a date
}

// locales has the locale of each language in All, by its code.
var locales = map[string]locale{
	"en": {
		pluralButOne, ".", ",",
		"Sunday Monday Tuesday Wednesday Thursday Friday Saturday",
		"January February March April May June July August September October November December",
	},
	"de": {
		pluralButOne, ",", ".",
		"Sonntag Montag Dienstag Mittwoch Donnerstag Freitag Samstag",
		"Januar Februar März April Mai Juni Juli August September Oktober November Dezember",
	},
	"es": {
		pluralButOne, ",", ".",
		"domingo lunes martes miércoles jueves viernes sábado",
		"enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre",
	},
	"fr": {
		pluralFromTwo, ",", "\u202f",
		"dimanche lundi mardi mercredi jeudi vendredi samedi",
		"janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
	},
	"it": {
		pluralButOne, ",", ".",
		"domenica lunedì martedì mercoledì giovedì venerdì sabato",
		"gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre",
	},
	"nl": {
		pluralButOne, ",", ".",
		"zondag maandag dinsdag woensdag donderdag vrijdag zaterdag",
		"januari februari maart april mei juni juli augustus september oktober november december",
	},
	"pl": {
		pluralPolish, ",", "\u00a0",
		"niedziela poniedziałek wtorek środa czwartek piątek sobota",
		"stycznia lutego marca kwietnia maja czerwca lipca sierpnia września października listopada grudnia",
	},
	"pt": {
		pluralFromTwo, ",", ".",
		"domingo segunda-feira terça-feira quarta-feira quinta-feira sexta-feira sábado",
		"janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro",
	},
	"ja": {
		pluralNone, ".", ",",
		"日曜日 月曜日 火曜日 水曜日 木曜日 金曜日 土曜日",
		"1月 2月 3月 4月 5月 6月 7月 8月 9月 10月 11月 12月",
	},
}

func pluralNone(int) string { return "other" }

func pluralButOne(n int) string {
	if n == 1 {
		return "one"
	}
	return "other"
}

func pluralFromTwo(n int) string { return pluralButOne(max(n, 1)) }

func pluralPolish(n int) string {
	switch {
	case n == 1:
		return "one"
	case n%10 >= 2 && n%10 <= 4 && n%100/10 != 1:
		return "few"
	}
	return "many"
}
