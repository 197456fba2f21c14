package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/txtar"
)

// A module is compiled code.
type module struct {
	api      *apidiff.Module // the packages that other modules can import
	compiled types.Importer  // all its packages, and those that they import
}

// loadModule compiles the module in folder. The importer is the standard library's, because that always
// understands the compiler with which it came.
func loadModule(folder string) (*module, error) {
	list := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Name,Export,DepOnly,Module", "./...")
	list.Dir, list.Stderr = folder, os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("compile %s: %w", folder, err)
	}
	exports := map[string]string{}
	m := &module{api: &apidiff.Module{}}
	m.compiled = importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, errors.New("the module no longer uses this package")
		}
		return os.Open(exports[path])
	})
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
		var p struct {
			ImportPath, Name, Export string
			DepOnly                  bool
			Module                   struct{ Path string }
		}
		if err := packages.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the list of packages: %w", err)
		}
		exports[p.ImportPath] = p.Export
		if p.DepOnly || p.Name == "main" || p.Export == "" || isInternal(p.ImportPath) {
			continue
		}
		pkg, err := m.compiled.Import(p.ImportPath)
		if err != nil {
			return nil, err
		}
		m.api.Path, m.api.Packages = p.Module.Path, append(m.api.Packages, pkg)
	}
	return m, nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// parseDeclarations returns the API that declareModule wrote. Types of other modules are those that m uses, and so
// are those that have become aliases: it returns their changes apart.
func (m *module) parseDeclarations(text []byte) (*apidiff.Module, []apidiff.Change, error) {
	d := &declarations{files: map[string][]byte{}, checked: map[string]*types.Package{}, others: m.compiled}
	files := txtar.Parse(text).Files
	if len(files) == 0 {
		return nil, nil, errors.New("it declares no package")
	}
	for _, f := range files {
		d.files[f.Name] = f.Data
	}
	api := &apidiff.Module{Path: m.api.Path}
	for _, f := range files {
		pkg, err := d.Import(f.Name)
		if err != nil {
			return nil, nil, err
		}
		api.Packages = append(api.Packages, pkg)
	}
	return api, d.changes, nil
}

// moved has the present paths of the internal packages whose types the API of 3b7d52a5 mentions. No other module
// can import them, so their paths break nothing. The names of the types are still compared.
var moved = map[string]string{
	"sluice/internal/brand":       "sluice/internal/ui/brand",
	"sluice/internal/mailboxes":   "sluice/internal/tenant/mailboxes",
	"sluice/internal/vaultaccess": "sluice/internal/vault/vaultaccess",
}

// declarations is an importer that prefers the kept declarations to compiled code.
type declarations struct {
	files   map[string][]byte // by import path
	checked map[string]*types.Package
	others  types.Importer
	changes []apidiff.Change // of the types that have become aliases
}

func (d *declarations) Import(path string) (*types.Package, error) {
	if d.files[path] == nil {
		return d.others.Import(cmp.Or(moved[path], path))
	}
	if pkg := d.checked[path]; pkg != nil {
		return pkg, nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, d.files[path], parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	now, _ := d.others.Import(path) // apidiff reports a package that is gone
	pkg, gone := types.NewPackage(path, file.Name.Name), findMoved(file, now)
	for name, t := range gone {
		pkg.Scope().Insert(types.NewTypeName(token.NoPos, pkg, name, t))
	}
	d.checked[path] = pkg
	if err := types.NewChecker(&types.Config{Importer: d, IgnoreFuncBodies: true}, positions, pkg, nil).Files([]*ast.File{withoutTypes(file, gone)}); err != nil {
		return nil, err
	}
	changes, err := d.compareMoved(positions, file, gone)
	d.changes = append(d.changes, changes...)
	return pkg, err
}
