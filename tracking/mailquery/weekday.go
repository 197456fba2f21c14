package mailquery

import (
	"strings"
	"time"
)

// weekdayByName has the full names. Abbreviations are too often other words.
var weekdayByName = func() map[string]time.Weekday {
	all := map[string]time.Weekday{}
	for day, names := range [...]string{
		"sunday sonntag dimanche domingo domenica zondag niedziela niedzielę niedzieli 日曜 日曜日",
		"monday montag lundi lunes lunedi maandag segunda-feira poniedziałek poniedziałku 月曜 月曜日",
		"tuesday dienstag mardi martes martedi dinsdag terca-feira wtorek wtorku 火曜 火曜日",
		"wednesday mittwoch mercredi miercoles mercoledi woensdag quarta-feira środa środę środy 水曜 水曜日",
		"thursday donnerstag jeudi jueves giovedi donderdag quinta-feira czwartek czwartku 木曜 木曜日",
		"friday freitag vendredi viernes venerdi vrijdag sexta-feira piątek piątku 金曜 金曜日",
		"saturday samstag sonnabend samedi sabado sabato zaterdag sobota sobotę soboty 土曜 土曜日",
	} {
		for name := range setOf(names) {
			all[name] = time.Weekday(day)
		}
	}
	return all
}()

// lastWords exclude today from the day beside them.
var lastWords = setOf("last letzten letztem vorigen dernier pasado scorso scorsa afgelopen vorige passado passada zeszły zeszłą")

// replaceWeekday writes the date of the latest such day for a weekday, as in "ann@y.test on Monday" and
// "since Monday". Alone or beside other words, as in "Black Friday", it is rather a piece of a subject.
func replaceWeekday(line string, now time.Time) string {
	var words []string
	at, isLast := -1, false
	var day time.Weekday
	for word := range strings.FieldsSeq(line) {
		name := bare(word)
		switch named, isDay := weekdayByName[name]; {
		case strings.Contains(word, "@"):
		case isDay && at < 0:
			at, day = len(words), named
		case lastWords[name]:
			isLast = true
			continue
		case !smallWords[name] && !articles[name] && !sinceWords[name] && !beforeWords[name] && !untilWords[name]:
			return line
		}
		words = append(words, word)
	}
	if at < 0 || len(words) == 1 && !isLast {
		return line
	}
	ago := int(now.Weekday()-day+7) % 7
	if ago == 0 && isLast {
		ago = 7
	}
	words[at] = now.AddDate(0, 0, -ago).Format(time.DateOnly)
	return strings.Join(words, " ")
}
