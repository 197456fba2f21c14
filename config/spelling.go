package config

import (
	"slices"
	"strings"
)

// This file has the other spellings that are understood: earlier names of settings, and what
// programs that read YAML 1.1 make of our words.

// renamed maps old paths of settings to the present ones. Both are a section at the top level and
// a key in it.
var renamed = map[string]string{"timeouts.dns": "dns.timeout"}

// moveRenamed moves the settings in tree that have an old name to their present place.
func (d *decoder) moveRenamed(tree *node) {
	for old, now := range renamed {
		oldSection, oldKey, _ := strings.Cut(old, ".")
		section, key, _ := strings.Cut(now, ".")
		from := tree.child(oldSection)
		if from.child(oldKey) == nil {
			continue
		}
		to := tree.child(section)
		isSet := to.child(key) != nil
		for _, p := range from.pairs {
			if p.key != oldKey {
				continue
			}
			d.warnRenamed(p.at, old, isSet)
			if isSet {
				continue
			}
			if to == nil {
				to = &node{at: p.at, kind: mapping}
				tree.pairs = append(tree.pairs, pair{section, p.at, to})
			}
			to.pairs = append(to.pairs, pair{key, p.at, p.value})
		}
		from.pairs = slices.DeleteFunc(from.pairs, func(p pair) bool { return p.key == oldKey })
	}
}

// child returns the value of a key in n, or nil. n may be nil, or no map.
func (n *node) child(key string) *node {
	if n == nil {
		return nil
	}
	if i := slices.IndexFunc(n.pairs, func(p pair) bool { return p.key == key }); i >= 0 {
		return n.pairs[i].value
	}
	return nil
}

// presentKeys returns the present name of a setting in a variable or flag. use is false if it has
// an old name, and the same source has already set it by the present one.
func (d *decoder) presentKeys(keys []string, at Position) (_ []string, use bool) {
	old := strings.Join(keys, ".")
	now := renamed[old]
	if now == "" {
		return keys, true
	}
	source, _, _ := strings.Cut(at.File, " ") // "environment" or "flag"
	before, _ := d.where.get(now)
	isSet := before != at && before.Line == 0 && strings.HasPrefix(before.File, source+" ")
	d.warnRenamed(at, old, isSet)
	return strings.Split(now, "."), !isSet
}

func (d *decoder) warnRenamed(at Position, old string, isSet bool) {
	if isSet {
		d.problems.warnf(at, "%q is called %q now, which is set too and wins", old, renamed[old])
	} else {
		d.problems.warnf(at, "%q is called %q now", old, renamed[old])
	}
}

// truthWords has the words that YAML 1.1 reads as true and false.
//
// QUIRK: Helm and Ansible read YAML 1.1. They write "greylist: off" as "greylist: false", and
// "{off: true}" as `{"false": true}`.
var truthWords = map[string][]string{"true": {"on", "yes", "y"}, "false": {"off", "no", "n"}}

// restoreWord returns the one of words that YAML 1.1 has turned into text, or else text.
func restoreWord(text string, words []string) string {
	for _, word := range truthWords[text] {
		if slices.Contains(words, word) && !slices.Contains(words, text) {
			return word
		}
	}
	return text
}

// quoteTruth is the advice for true or false in the place of free text, where nobody can tell which
// word was meant.
const quoteTruth = "put it into quotes: Helm and others turn on, off, yes and no into true and false"
