package mailquery

import (
	"regexp"
	"strings"
	"unicode"

	"sluice/internal/textfile"
)

const subjectLabels = `subject|betreff|objet|asunto|oggetto|assunto|onderwerp|temat|件名`

var subjectLabel = regexp.MustCompile(`(?i)^(` + subjectLabels + `) ?[:：]`)

// replyPrefixes matches what mail programs put before the subject of an answer or of forwarded mail, and its label.
var replyPrefixes = regexp.MustCompile(`(?i)^([\s"'\p{Pi}\p{Pf}„‚「『]*` +
	`(re|aw|wg|fwd?|antw|antwort|doorst|tr|réf?|rv|res|enc|r|i|rif|odp|pd|sv|vs|vb|vl|ynt|ilt|回复|回覆|答复|转发|轉寄|返信|転送|отв|ответ|` +
	subjectLabels + `)\s?(\[\d+\]|\(\d+\))?\s?[:：])+`)

// Words returns the words to look for in subjects and texts: without the quotes around them, and without "Re:" and its
// like, since people paste the subject of an answer. What would leave no word stays as it is.
func Words(text string) string {
	var words []string
	for word := range strings.FieldsSeq(replyPrefixes.ReplaceAllString(textfile.Clean(text), "")) {
		word = strings.TrimFunc(word, isQuote)
		if word != "" {
			words = append(words, word)
		}
	}
	if len(words) == 0 {
		return text
	}
	return strings.Join(words, " ")
}

func isQuote(r rune) bool { return unicode.Is(unicode.Quotation_Mark, r) }
