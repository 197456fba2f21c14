// Command api fails if the exported Go API has changed in a way that breaks code written for a released
// version. "make api" runs it.
//
// The released API is kept as Go declarations with empty bodies. Unlike a commit they are in every copy of
// the source, and unlike the compiler's export data every later Go reads them.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

func main() {
	write := flag.Bool("write", false, "write the module's API to FILE, at a release")
	flag.Parse()
	var err error
	switch {
	case *write && flag.NArg() == 2:
		err = record(flag.Arg(0), flag.Arg(1))
	case !*write && flag.NArg() >= 2:
		err = check(flag.Arg(0), flag.Args()[1:]...)
	default:
		fmt.Fprintln(os.Stderr, "usage: api MODULE-FOLDER FILE...\n       api -write MODULE-FOLDER FILE")
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		os.Exit(1)
	}
}

// check returns an error that lists the incompatible changes from the API in each file to the module in folder.
func check(folder string, files ...string) error {
	now, err := loadModule(folder)
	if err != nil {
		return err
	}
	var all []error
	for _, file := range files {
		all = append(all, compare(file, now))
	}
	return errors.Join(all...)
}

func compare(file string, now *module) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	released, ofAliases, err := now.parseDeclarations(text)
	if err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	changes := append(apidiff.ModuleChanges(released, now.api).Changes, ofAliases...)
	if broken := slices.DeleteFunc(changes, func(c apidiff.Change) bool { return c.Compatible }); len(broken) > 0 {
		return fmt.Errorf("these changes break code written for the version in %s:%s\n"+
			"Keep the old name and signature, and add a new function or an optional interface", file, listChanges(broken))
	}
	return nil
}

// record writes the API of the module in folder to file. It fails if apidiff can tell the declarations
// from the module, since check would then miss changes or invent them.
func record(folder, file string) error {
	now, err := loadModule(folder)
	if err != nil {
		return err
	}
	text, err := declareModule(now.api)
	if err != nil {
		return err
	}
	read, ofAliases, err := now.parseDeclarations(text)
	if err != nil {
		return fmt.Errorf("read the new declarations: %w", err)
	}
	if changes := append(apidiff.ModuleChanges(read, now.api).Changes, ofAliases...); len(changes) > 0 {
		return fmt.Errorf("the new declarations differ from the module:%s", listChanges(changes))
	}
	return os.WriteFile(file, text, 0o644)
}

func listChanges(changes []apidiff.Change) string {
	slices.SortFunc(changes, func(a, b apidiff.Change) int { return strings.Compare(a.Message, b.Message) })
	var list strings.Builder
	for _, c := range changes {
		list.WriteString("\n\t" + c.Message)
	}
	return list.String()
}
