package starter

import (
	"bufio"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"sluice/filter/learning"
)

// An Example is a message to learn from.
type Example struct {
	Text     []byte // as a Reader passes it on
	Spam     bool
	Sender   string // of real mail; each written example has one of its own
	Language string // only of a written example
}

// ReadWritten returns the written examples in a folder: the lines of good-*.tsv and unwanted-*.tsv, with kind,
// language, subject and text.
func ReadWritten(folder fs.FS) (all []Example, err error) {
	names, err := fs.Glob(folder, "*.tsv")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		content, err := fs.ReadFile(folder, name)
		if err != nil {
			return nil, err
		}
		for n, lines := 1, bufio.NewScanner(strings.NewReader(string(content))); lines.Scan(); n++ {
			place, columns := fmt.Sprintf("%s:%d", name, n), strings.Split(lines.Text(), "\t")
			if len(columns) != 4 || columns[1] == "" {
				return nil, fmt.Errorf("%s: want kind, language, subject and text, separated by tabs", place)
			}
			var x excerpt
			x.addSubject([]byte(columns[2]))
			x.plain.Collect([]byte(strings.ReplaceAll(columns[3], "[link]", " ")))
			all = append(all, Example{Text: x.text(), Spam: !strings.HasPrefix(name, "good-"), Sender: place, Language: columns[1]})
		}
	}
	return all, nil
}

const (
	// leastSenders is the number of senders who must have a piece, so that no weight tells of one person's words.
	leastSenders = 3
	// mostOfSender limits the examples of one sender, or a model would learn his signature.
	mostOfSender = 20
	// A written example counts as much as so many real ones: it stands for kinds that public mail lacks.
	writtenWeight = 3
	// fits is the number of orders in which the trainer gets the examples. Their mean depends less on the last examples.
	fits = 18
)

// Fit returns the file of a model. It depends on the examples and their order alone, and its length only on the written ones.
func Fit(examples []Example) string {
	file := appendLanguages(append([]byte(magic), make([]byte, learning.TextWeights)...), examples)
	languages, err := Parse(string(file))
	if err != nil {
		panic(err) // appendLanguages keeps to the limits
	}
	texts := chooseTexts(limitSenders(examples), languages)
	var mean [learning.TextWeights]float64
	for seed := range uint64(fits) {
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(texts), func(i, j int) { texts[i], texts[j] = texts[j], texts[i] })
		for i, w := range learning.FitText(texts) {
			mean[i] += float64(w) / fits
		}
	}
	for i, w := range mean {
		file[len(magic)+i] = byte(int8(math.Round(min(max(w*unit, math.MinInt8), math.MaxInt8))))
	}
	return string(file)
}

// limitSenders returns the examples without copies, and with at most mostOfSender of each sender.
func limitSenders(examples []Example) (kept []Example) {
	texts, senders := map[string]bool{}, map[string]int{}
	for _, x := range examples {
		if !texts[string(x.Text)] && senders[x.Sender] < mostOfSender {
			texts[string(x.Text)] = true
			senders[x.Sender]++
			kept = append(kept, x)
		}
	}
	return kept
}

// chooseTexts returns what the trainer gets: the examples with their common pieces, each as often as it counts. Spam in a
// language that the model does not know is left out, or it would learn that the language is spam.
func chooseTexts(examples []Example, languages *Model) (texts []learning.Text) {
	common := findCommonPieces(examples)
	for _, x := range examples {
		if x.Spam && !languages.Knows(x.Text) {
			continue
		}
		times := 1
		if x.Language != "" {
			times = writtenWeight
		}
		text := learning.Text{Spam: x.Spam}
		for at := range max(0, len(x.Text)-3) {
			if index, is := common[[4]byte(x.Text[at:])]; is {
				text.Pieces = append(text.Pieces, index)
			}
		}
		slices.Sort(text.Pieces)
		text.Pieces = slices.Compact(text.Pieces)
		texts = append(texts, slices.Repeat([]learning.Text{text}, times)...)
	}
	return texts
}

// findCommonPieces returns the pieces that leastSenders have, with the indexes of their weights.
func findCommonPieces(examples []Example) map[[4]byte]uint16 {
	var h learning.PieceHasher
	senders, common := map[[4]byte][]string{}, map[[4]byte]uint16{}
	for _, x := range examples {
		for at := range max(0, len(x.Text)-3) {
			piece := [4]byte(x.Text[at:])
			if have := senders[piece]; len(have) < leastSenders && !slices.Contains(have, x.Sender) {
				senders[piece] = append(have, x.Sender)
				if len(have)+1 == leastSenders {
					common[piece] = h.Hash(piece[:])[0]
				}
			}
		}
	}
	return common
}
