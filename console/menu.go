package console

import "slices"

// A menuItem is an option of a select element.
type menuItem struct {
	Value, Words string
	Here         bool
}

// choose returns a copy of a menu in which the items with some values are selected.
func choose(menu []menuItem, values ...string) []menuItem {
	menu = slices.Clone(menu)
	for i := range menu {
		menu[i].Here = slices.Contains(values, menu[i].Value)
	}
	return menu
}

// wordsFor returns what a menu calls a value, or else the value.
func wordsFor(menu []menuItem, value string) string {
	if i := slices.IndexFunc(menu, func(m menuItem) bool { return m.Value == value }); i >= 0 {
		return menu[i].Words
	}
	return value
}

// TLSMenu returns the modes. That of the form is selected, or else the saved one.
func (v *view) TLSMenu(saved string) []menuItem {
	if v.call.PostForm.Has("tls") && v.call.form("do") != "reset" {
		saved = v.call.form("tls")
	}
	return choose([]menuItem{
		{Words: "Not set here"}, {Value: "verify", Words: "Required, with a valid certificate"},
		{Value: "may", Words: "If the server offers it"}, {Value: "none", Words: "Never"},
	}, saved)
}

// A field is the form field of a setting that is one text.
type field struct{ Name, Word, Hint, Value, Wrong string }
