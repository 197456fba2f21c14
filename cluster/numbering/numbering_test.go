package numbering

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"testing"
)

// numbers returns every constant of numbering.go, so that a new one cannot be left out of the tests.
func numbers(t *testing.T) map[string]string {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "numbering.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check("numbering", files, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, name := range p.Scope().Names() {
		all[name] = p.Scope().Lookup(name).(*types.Const).Val().String()
	}
	return all
}

func TestNoNumberIsUsedTwice(t *testing.T) {
	ending := regexp.MustCompile(`(Register|Call)$`)
	users := map[string]string{}
	for name, number := range numbers(t) {
		if n, err := strconv.ParseUint(number, 10, 8); err != nil || n == 0 {
			t.Errorf("%s is %s, want 1 to 255", name, number)
		}
		sort := ending.FindString(name)
		if sort == "" {
			t.Errorf("%s ends neither in Register nor in Call", name)
		}
		if other := users[sort+number]; other != "" {
			t.Errorf("%s and %s are both %s", name, other, number)
		}
		users[sort+number] = name
	}
}

func TestReleasedNumbersStay(t *testing.T) {
	all := numbers(t)
	for name, want := range map[string]int{
		"ReplyRegister": 1, "DetourRegister": 2, "TurnRegister": 3, "CopyRegister": 4, "ListRegister": 16, "VoteRegister": 17, "ToldRegister": 48,
		"SearchCall": 32, "WhatIfCall": 33, "RoomCall": 34, "TakeCall": 35, "RecordsCall": 40, "DigestsCall": 41, "ShardsCall": 42, "StatusCall": 56,
	} {
		if all[name] != fmt.Sprint(want) {
			t.Errorf("%s is %q, but released pods use %d", name, all[name], want)
		}
	}
}
