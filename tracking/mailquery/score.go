package mailquery

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

const scoreNumber = `[-+]?\d{1,7}(?:[.,]\d{1,6})?`

var (
	wholeScore = regexp.MustCompile(`^` + scoreNumber + `$`)
	// scoreTerm matches a condition such as "score>5" or "points <= 7.5".
	scoreTerm = regexp.MustCompile(`(?i)^(.*\s)?(?:score|points):? ?([<>]=?|=) ?(` + scoreNumber + `)(\s.*)?$`)
)

// ReadScore reads a number of points. It may have a decimal comma.
func ReadScore(text string) (score float64, ok bool) {
	score, _ = strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64) // what the pattern matches has no error
	if !wholeScore.MatchString(text) {
		return 0, false
	}
	return score, true
}

// CutScores takes conditions such as "score>5" out of a typed line. It returns the rest, and the least and the greatest
// score that meet them all; nil: there is no bound. Scores count in thousandths. "=" means one that lists show as this.
func CutScores(text string) (rest string, least, most *float64) {
	bound := func(old *float64, score float64, tighter func(a, b float64) float64) *float64 {
		score = math.Round(score*1000) / 1000
		if old != nil {
			score = tighter(score, *old)
		}
		return &score
	}
	for isTyped(text) {
		found := scoreTerm.FindStringSubmatch(text)
		if found == nil {
			break
		}
		score, _ := ReadScore(found[3])
		switch found[2] {
		case ">":
			least = bound(least, score+0.001, math.Max)
		case ">=":
			least = bound(least, score, math.Max)
		case "<":
			most = bound(most, score-0.001, math.Min)
		case "<=":
			most = bound(most, score, math.Min)
		default:
			least, most = bound(least, score-0.05, math.Max), bound(most, score+0.049, math.Min)
		}
		text = strings.TrimSpace(strings.TrimSpace(found[1]) + found[4])
	}
	return text, least, most
}
