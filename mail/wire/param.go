package wire

import "slices"

// A paramRule describes one parameter of MAIL or RCPT. set gets the
// parameter's value, or nil if value is false.
type paramRule[T any] struct {
	keyword string
	needs   Extensions // if not offered, the parameter is checked and dropped
	value   bool       // the parameter has a value
	set     func(t *T, value []byte, offered Extensions) error
}

// setParams applies rules to every "KEYWORD" or "KEYWORD=value" in b (RFC 5321 section
// 4.1.2, esmtp-param). A parameter that comes twice is an error.
func setParams[T any](t *T, rules []paramRule[T], b []byte, offered Extensions) error {
	var seen uint
	for b = skipBlank(b); len(b) > 0; {
		end := 0
		for end < len(b) && (isAlnum(b[end]) || b[end] == '-') {
			end++
		}
		keyword := b[:end]
		if end == 0 || keyword[0] == '-' {
			return ErrSyntax
		}
		var value []byte
		value, b = cutBlank(b[end:])
		switch {
		case len(value) == 0:
			value = nil
		case value[0] != '=':
			return ErrSyntax
		case len(value) == 1:
			return ErrParamValue
		default:
			value = value[1:]
		}
		i := slices.IndexFunc(rules, func(r paramRule[T]) bool { return foldEqual(keyword, r.keyword) })
		switch {
		case i < 0:
			return ErrParameter
		case seen&(1<<i) != 0:
			return ErrParamTwice
		case rules[i].value != (value != nil):
			return ErrParamValue
		}
		seen |= 1 << i
		to := t
		if !offered.Has(rules[i].needs) {
			to = new(T)
		}
		if err := rules[i].set(to, value, offered); err != nil {
			return err
		}
	}
	return nil
}
