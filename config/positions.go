package config

import (
	"slices"
	"strings"
)

// positions has the Position of each path that was written. Those within a tenant or route are kept with
// that item and without pointers: one map for a million paths takes seconds to fill and to collect.
// The zero value is empty.
type positions struct {
	items       [2][][]spot         // of tenants and of routes, by index
	others      map[string]Position // also the paths for which their item has no room
	below, file numbered
}

// A spot is a path below an item, such as ".servers[0]", and its Position.
type spot struct{ below, file, line, column int32 }

const (
	maxSpots = 64 // of one item, which are searched one by one
	deleted  = -1 // as spot.below
)

// numbered gives numbers to texts.
type numbered struct {
	numbers map[string]int32
	texts   []string
}

func (n *numbered) add(text string) int32 {
	number, ok := n.numbers[text]
	if !ok {
		if n.numbers == nil {
			n.numbers = map[string]int32{}
		}
		number, text = int32(len(n.texts)), strings.Clone(text)
		n.numbers[text], n.texts = number, append(n.texts, text)
	}
	return number
}

// splitItem divides a path such as "routes[2].tls". list is the index in positions.items, or -1 for other paths.
func splitItem(path string) (list, index int, below string) {
	rest, ok := strings.CutPrefix(path, "tenants[")
	if !ok {
		if rest, ok = strings.CutPrefix(path, "routes["); !ok {
			return -1, 0, ""
		}
		list = 1
	}
	n := 0
	for ; n < len(rest) && n < 8 && '0' <= rest[n] && rest[n] <= '9'; n++ {
		index = index*10 + int(rest[n]-'0')
	}
	if n == 0 || n == len(rest) || rest[n] != ']' || n > 1 && rest[0] == '0' {
		return -1, 0, ""
	}
	return list, index, rest[n+1:]
}

// find returns the spot of a path, or nil. inOthers is true if the path can only be in p.others.
func (p *positions) find(path string) (s *spot, inOthers bool) {
	list, index, below := splitItem(path)
	if list < 0 || index >= len(p.items[list]) {
		return nil, list < 0
	}
	spots := p.items[list][index]
	if number, ok := p.below.numbers[below]; ok {
		if i := slices.IndexFunc(spots, func(s spot) bool { return s.below == number }); i >= 0 {
			return &spots[i], false
		}
	}
	return nil, len(spots) == maxSpots
}

func (p *positions) get(path string) (at Position, ok bool) {
	if s, inOthers := p.find(path); s != nil {
		return Position{p.file.texts[s.file], int(s.line), int(s.column)}, true
	} else if inOthers {
		at, ok = p.others[path]
	}
	return at, ok
}

func (p *positions) set(path string, at Position) {
	s, inOthers := p.find(path)
	if inOthers {
		if p.others == nil {
			p.others = map[string]Position{}
		}
		p.others[path] = at
		return
	}
	list, index, below := splitItem(path)
	next := spot{p.below.add(below), p.file.add(at.File), int32(at.Line), int32(at.Column)}
	if s != nil {
		*s = next
		return
	}
	for len(p.items[list]) <= index {
		p.items[list] = append(p.items[list], make([]spot, 0, 8))
	}
	p.items[list][index] = append(p.items[list][index], next)
}

func (p *positions) delete(path string) {
	if s, _ := p.find(path); s != nil {
		s.below = deleted
	}
	delete(p.others, path)
}
