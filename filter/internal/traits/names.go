package traits

import (
	_ "embed"
	"slices"
	"strings"
)

// A NameKind says what the name in From tells of the sender.
type NameKind uint8

// The kinds of names.
const (
	FittingName  NameKind = iota // it fits the domain, or is a periodical's
	PersonalName                 // it fits only the local part, or there is none
	RoleName                     // it is only a department's, such as Billing Team
	ForeignName                  // it fits no part of the address
	BrandName                    // it is that of a known company, whose domain this is not
)

//go:embed names.txt
var nameRows string

// listByWord has the list of names.txt in which a word is.
var listByWord = func() map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(nameRows) {
		if row := strings.Fields(line); len(row) > 0 && row[0] != "#" {
			for _, word := range row[1:] {
				all[word] = row[0]
			}
		}
	}
	return all
}()

// ClassifyWords returns the kind of a name as far as its words show it, and else ForeignName.
func ClassifyWords(words []string) NameKind {
	count := map[string]int{}
	for _, word := range words[slices.Index(words, "from")+1:] { // as in "Kim from Apple"
		if strings.Trim(word, "0123456789&") != "" {
			count[listByWord[word]]++
		}
	}
	switch {
	case count["press"] > 0:
		return FittingName
	case count[""]+count["nickname"] > 0:
		return ForeignName
	case count["brand"]+count["namesake"] > 0:
		return BrandName
	}
	return RoleName
}

// IsRole reports whether a word of a name is that of a department.
func IsRole(word string) bool { return listByWord[word] == "role" }

// IsNickname reports whether a word is the short form of a given name, such as Bob.
func IsNickname(word string) bool { return listByWord[word] == "nickname" }

// IsNamesake reports whether a word is the name of both a company and people, such as Chase.
func IsNamesake(word string) bool { return listByWord[word] == "namesake" }

// LeadsToStranger reports whether a link leads to a site that is neither the sender's, the reader's, a known
// company's nor a billing service.
func (s *Sum) LeadsToStranger() bool {
	return slices.ContainsFunc(s.ways.others, func(l Link) bool {
		return !l.Decoy && listByWord[l.Domain] != "billing" && !s.ways.isCompany(l)
	})
}
