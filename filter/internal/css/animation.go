package css

import (
	"bytes"
	"slices"
)

// A fade-in hides text only for a moment. It is one animation that runs once, soon, and stays at a last frame which shows
// the text. Any other animation only casts doubt on what hides.

const (
	// longestFade is the longest duration of a fade-in, and its longest delay: 5 seconds.
	longestFade = 5
	// mostFades limits the names of a page's animations: 128, more than libraries of them have.
	mostFades = 128
	// fading are the properties that a fade-in can undo. No animation runs on an element that is not displayed.
	fading = Visibility | Opacity | FontSize | Extents | Clip | ClipPath | Transform | Offsets | Margins
)

// A motion is what declarations say of an element's animation.
type motion struct {
	name         Key
	stays, snaps bool // whether the last frame stays in force; neither: it is not declared
}

// A fade is what the last frame of an animation shows.
type fade struct {
	name  Key
	shows Properties
}

func (s *Style) applyMotion(next motion) {
	if next.name != 0 {
		if s.motion.name != 0 && s.motion.name != next.name { // importance is not followed
			s.Doubted |= stalled
		}
		s.motion.name = next.name
	}
	if next.stays || next.snaps {
		s.motion.stays, s.motion.snaps = next.stays, next.snaps
	}
}

// declareAnimation adds a declaration about the animation. What no fade-in has, stalls it for good.
func (s *Style) declareAnimation(p Properties, value []byte, important bool) {
	m, isFade := motion{snaps: p == animation || p == animationFill}, true
	for len(value) > 0 {
		var space [24]byte
		word, rest := cutWord(value)
		small := lower(space[:], word)
		n, unit, isNumber := cutNumber(small)
		switch {
		case hasPrefix(small, "cubic-bezier("), hasPrefix(small, "steps("):
			_, rest, _ = bytes.Cut(value, []byte(")"))
		case isNumber:
			isFade = isFade && len(word) <= len(space) && n >= 0 &&
				(string(unit) == "s" && n <= longestFade || string(unit) == "ms" && n <= 1000*longestFade || len(unit) == 0 && n == 1)
		case string(small) == "forwards", string(small) == "both":
			m.stays, m.snaps = true, false
		case slices.Contains(plainMotions, string(small)):
		case m.name != 0 || p > animationName || slices.Contains(otherMotions, string(small)) || slices.ContainsFunc(word, isSign):
			isFade = false
		default:
			m.name = NewKey('@', word)
		}
		value = trim(rest)
	}
	if p <= animationName {
		s.Doubted |= All &^ stalled
	}
	if !isFade || p <= animationName && m.name == 0 || important && m.snaps {
		s.Doubted |= stalled
	}
	s.applyMotion(m)
}

// The keywords that a fade-in may have, and the others.
var (
	plainMotions = []string{"ease", "ease-in", "ease-out", "ease-in-out", "linear", "step-start", "step-end", "normal", "running"}
	otherMotions = []string{"none", "backwards", "paused", "reverse", "alternate", "alternate-reverse", "infinite", "inherit", "initial", "unset", "revert"}
)

// addKeyframes notes what an animation shows in the end. If a name is defined twice, that is what both show.
func (s *Sheet) addKeyframes(name, frames []byte) {
	var last Style
	for {
		times, after, found := bytes.Cut(frames, []byte("{"))
		if !found {
			break
		}
		var block []byte
		block, frames, _ = cutBlock(after)
		for time := range bytes.SplitSeq(times, []byte(",")) {
			n, unit, _ := cutNumber(trim(time))
			if n == 100 && string(unit) == "%" || bytes.EqualFold(unit, []byte("to")) {
				last.DeclareAll(block)
				break
			}
		}
	}
	f := fade{NewKey('@', bytes.Trim(name, `"'`)), last.Set & fading &^ last.important}
	if last.Hiding&fading != 0 || last.Color == Transparent {
		f.shows = 0
	}
	if i := slices.IndexFunc(s.fades, func(old fade) bool { return old.name == f.name }); i >= 0 {
		s.fades[i].shows &= f.shows
	} else if len(s.fades) < mostFades {
		s.fades = append(s.fades, f)
	}
}

// fadeIn takes from a style what its animation undoes.
func (s *Sheet) fadeIn(style *Style) {
	for _, f := range s.fades {
		if f.name == style.motion.name && style.Doubted&stalled == 0 {
			style.Hiding &^= f.shows &^ style.important
		}
	}
}
