package ineffective

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"sluice/policy"
)

const (
	isOverridden       = "the file's value is overridden in the console or by the API; reset it there, or write the same in the file"
	isPartlyOverridden = "some or all of " + isOverridden
)

// mergedKeys are those of which people can override one part, while the file's other parts go on counting.
var mergedKeys = []string{"aliases", "allow", "attachments", "block", "brand", "groups", "leak.words", "may", "protected_names", "user_rules"}

// checkOverrides lists the file's values for which people have saved others.
func (l *level) checkOverrides() {
	if l.written == nil || l.Saved == nil {
		return
	}
	now := l.own
	if _, ok := l.mailbox(); ok { // its user's choices are in no level
		chosen := l.Policy.InForce(l.owner)
		now = new(*now)
		now.Sensitivity, now.Digest = chosen.Sensitivity, &chosen.Digest
	}
	keys := l.Saved.ListOverridden(l.owner, l.isWritten)
	if now != l.written {
		keys = append(keys, listChanged("", reflect.ValueOf(*l.written), reflect.ValueOf(*now))...)
	}
	for _, key := range keys {
		// Setup writes these two, and "Switch protection on" is the intended way to end them.
		isProtection := l.owner == policy.Everybody && (key == "shadow" || key == "outgoing.shadow")
		if !l.isWritten(key) || isProtection {
			continue
		}
		if slices.Contains(mergedKeys, strings.TrimPrefix(key, outgoingPrefix)) {
			l.add(key, isPartlyOverridden)
		} else {
			l.add(key, isOverridden).IsIdle = true
		}
		l.overridden = append(l.overridden, key)
	}
}

// listChanged returns the keys at or below key whose written value is not, or not all, in the present one.
func listChanged(key string, written, now reflect.Value) (keys []string) {
	if !now.IsValid() {
		now = reflect.Zero(written.Type())
	}
	if reflect.DeepEqual(written.Interface(), now.Interface()) {
		return nil
	}
	switch was := written.Interface().(type) {
	case *policy.Opaque:
		if is := now.Interface().(*policy.Opaque); was != nil && is != nil && was.Name == is.Name {
			return nil
		}
	case *policy.Digest, *policy.OutgoingLevel:
		if !written.IsNil() {
			return listChanged(key, written.Elem(), now.Elem())
		}
		return nil
	}
	switch written.Kind() {
	case reflect.Struct:
		for field, value := range written.Fields() {
			other := now.FieldByIndex(field.Index)
			// People only add to what is banned, which can be long.
			if field.Name != "Banned" && !(value.IsZero() && other.IsZero()) {
				keys = append(keys, listChanged(nameKey(key, field.Name), value, other)...)
			}
		}
		return keys
	case reflect.Map:
		for name, value := range written.Seq2() {
			keys = append(keys, listChanged(key+"["+name.String()+"]", value, now.MapIndex(name))...)
		}
		return keys
	case reflect.Slice:
		isAddedTo := key != "digest.at"
		if isAddedTo && hasAll(now, written) {
			return nil
		}
	}
	return []string{key}
}

// hasAll reports whether a list has each of some items.
func hasAll(list, items reflect.Value) bool {
	var left []any
	for _, item := range list.Seq2() {
		left = append(left, item.Interface())
	}
	for _, item := range items.Seq2() {
		i := slices.IndexFunc(left, func(other any) bool { return reflect.DeepEqual(other, item.Interface()) })
		if i < 0 {
			return false
		}
		left = slices.Delete(left, i, i+1)
	}
	return true
}

var (
	wordBreak = regexp.MustCompile(`([a-z])([A-Z])`)
	// sectionKeys has the keys that the file puts into a section, where a policy.Level does not.
	sectionKeys = map[string]string{
		"outgoing.reject":          "outgoing.thresholds.reject",
		"outgoing.suspend_unknown": "outgoing.suspend.unknown",
		"outgoing.suspend_refused": "outgoing.suspend.refused",
		"outgoing.leak_cards":      "outgoing.leak.cards",
		"outgoing.leak_ibans":      "outgoing.leak.ibans",
		"outgoing.leak_words":      "outgoing.leak.words",
	}
)

// nameKey returns the file's key for a field of a policy.Level, or of a section in it.
func nameKey(section, field string) string {
	key := strings.TrimPrefix(section+"."+strings.ToLower(wordBreak.ReplaceAllString(field, "${1}_$2")), ".")
	return cmp.Or(sectionKeys[key], key)
}
