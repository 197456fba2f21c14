package plugin

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"sluice/filter"
)

const (
	abiVersion = 1
	// maxFrame is the largest content of a frame that a module sends: 64 KiB.
	maxFrame = 64 << 10
	// maxFrames is the largest number of frames that a module sends before its end or its hello: 1,000.
	maxFrames = 1000
	// maxName is the longest name of a module, a rule or a topic: 64 octets. Names appear in replies and labels.
	maxName = 64
	// maxRules is the largest number of rules of a module: 200. Each can become a label in metrics.
	maxRules = 200
	// maxScore bounds the score of a rule in both directions: 1,000, far above any threshold.
	maxScore = 1000
	// maxRuleText is the longest description of a rule: 500 octets, a few sentences.
	maxRuleText = 500
)

// What a module can do wrong. The texts are labels in metrics.
var (
	errExit     = errors.New("exit")     // the module has ended, or closed a pipe
	errDeadline = errors.New("deadline") // it did not read or answer in time
	errFrame    = errors.New("frame")    // a frame is malformed, too large, or sent out of turn
	errFlood    = errors.New("flood")    // more than maxFrames
	errRule     = errors.New("rule")     // a finding of a rule that the hello did not declare
)

// Why a message can go unchecked by no fault of a worker. These are labels, too.
var (
	errBusy   = errors.New("busy")   // no worker became free in time
	errMemory = errors.New("memory") // there is no room for its events
)

var faults = []error{errExit, errDeadline, errFrame, errFlood, errRule, errBusy, errMemory}

// appendHead appends the line that comes before n octets of content.
func appendHead(dst []byte, kind string, n int) []byte {
	dst = append(append(dst, kind...), ' ')
	return append(strconv.AppendInt(dst, int64(n), 10), '\n')
}

func appendFrame(dst []byte, kind string, content []byte) []byte {
	return append(appendHead(dst, kind, len(content)), content...)
}

// encode returns v as JSON. It leaves "&" and "<" as they are, for modules that search octets.
func encode(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(err) // all values are our own structs
	}
	return b.Bytes()[:b.Len()-1]
}

// readHead reads the line that begins a frame of at most limit octets.
func readHead(r *bufio.Reader, limit int) (kind string, n int, err error) {
	line, err := r.ReadSlice('\n')
	if err == bufio.ErrBufferFull {
		return "", 0, fmt.Errorf("%w: want KIND LENGTH, got a line without an end", errFrame)
	}
	if err != nil {
		return "", 0, err
	}
	kind, digits, _ := strings.Cut(string(line[:len(line)-1]), " ")
	size, err := strconv.ParseUint(digits, 10, 31)
	if kind == "" || err != nil {
		return "", 0, fmt.Errorf("%w: want KIND LENGTH, got %.40q", errFrame, line)
	}
	if int(size) > limit {
		return "", 0, fmt.Errorf("%w: %.40q has %d bytes, more than %d", errFrame, kind, size, limit)
	}
	return kind, int(size), nil
}

func readFrame(r *bufio.Reader, limit int) (kind string, content []byte, err error) {
	kind, n, err := readHead(r, limit)
	if err != nil {
		return "", nil, err
	}
	content = make([]byte, n)
	_, err = io.ReadFull(r, content)
	return kind, content, err
}

// readUntil reads a module's frames up to one of the kind last, and returns its content. each gets the others.
func readUntil(r *bufio.Reader, last string, each func(kind string, content []byte) error) ([]byte, error) {
	for range maxFrames + 1 {
		kind, content, err := readFrame(r, maxFrame)
		if err != nil || kind == last {
			return content, err
		}
		if err := each(kind, content); err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: more than %d frames before %s", errFlood, maxFrames, last)
}

// IsName reports whether s can be the name of a module, a rule or a topic.
func IsName(s string) bool {
	return s != "" && len(s) <= maxName && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// A hello is what a module has declared.
type hello struct {
	subscribe []string     // sorted
	rules     filter.Rules // with the module's name before theirs
}

func (h *hello) wants(kind string) bool { return slices.Contains(h.subscribe, kind) }

// encodeHello returns our hello to a module.
func encodeHello(s *Settings) []byte {
	values := s.Values
	if values == nil {
		values = map[string]string{} // not null
	}
	return appendFrame(nil, "hello", encode(struct {
		ABI      int               `json:"abi"`
		Name     string            `json:"name"`
		Settings map[string]string `json:"settings"`
	}{abiVersion, s.Name, values}))
}

// parseHello checks the hello of a module.
func parseHello(module string, content []byte) (*hello, error) {
	var given struct {
		ABI       int
		Subscribe []string
		Rules     []struct {
			Name, Text string
			Score      float64
		}
	}
	if err := json.Unmarshal(content, &given); err != nil {
		return nil, fmt.Errorf("its hello is not the JSON of ABI %d: %w", abiVersion, err)
	}
	if given.ABI != abiVersion {
		return nil, fmt.Errorf("its hello has abi %d; this version of Sluice has %d", given.ABI, abiVersion)
	}
	if len(given.Rules) > maxRules {
		return nil, fmt.Errorf("it declares more than %d rules", maxRules)
	}
	slices.Sort(given.Subscribe)
	h := &hello{subscribe: slices.Compact(given.Subscribe)}
	for _, r := range given.Rules {
		problem := ""
		switch {
		case !IsName(r.Name):
			problem = fmt.Sprintf("want a name of at most %d of a-z, 0-9, - and _", maxName)
		case r.Name == ruleFailed || r.Name == ruleSize:
			problem = "Sluice gives this rule to every module"
		case h.find(module+"."+r.Name) >= 0:
			problem = "it is declared twice"
		case math.Abs(r.Score) > maxScore:
			problem = fmt.Sprintf("want a score between -%d and %[1]d", maxScore)
		case len(r.Text) > maxRuleText || strings.ContainsFunc(r.Text, unicode.IsControl):
			problem = fmt.Sprintf("want a text of one line and at most %d bytes", maxRuleText)
		}
		if problem != "" {
			return nil, fmt.Errorf("rule %.70q: %s", r.Name, problem)
		}
		if r.Text == "" {
			r.Text = "A rule of the module " + module + "."
		}
		h.rules = append(h.rules, filter.Rule{Name: module + "." + r.Name, Score: r.Score, Text: r.Text})
	}
	return h, nil
}

// find returns the index of a rule, or -1.
func (h *hello) find(name string) int {
	return slices.IndexFunc(h.rules, func(r filter.Rule) bool { return r.Name == name })
}

// An event is what one module tells later ones.
type event struct {
	Topic string          `json:"topic"`
	Value json.RawMessage `json:"value"`
}

// An answer is what a module has sent about one message.
type answer struct {
	rules  []int // indexes in hello.rules, each once
	events []event
}

// take adds a frame to the answer of a module.
func (a *answer) take(module string, h *hello, kind string, content []byte) error {
	switch kind {
	case "finding":
		var f struct{ Rule string }
		if err := json.Unmarshal(content, &f); err != nil {
			return fmt.Errorf("%w: finding: %v", errFrame, err)
		}
		i := h.find(module + "." + f.Rule)
		if i < 0 {
			return fmt.Errorf("%w: %.70q is not in its hello", errRule, f.Rule)
		}
		if !slices.Contains(a.rules, i) {
			a.rules = append(a.rules, i)
		}
	case "event":
		var e event
		if err := json.Unmarshal(content, &e); err != nil {
			return fmt.Errorf("%w: event: %v", errFrame, err)
		}
		if !IsName(e.Topic) {
			return fmt.Errorf("%w: event: %.70q is no topic", errFrame, e.Topic)
		}
		e.Topic = module + "." + e.Topic
		a.events = append(a.events, e)
	}
	return nil
}
