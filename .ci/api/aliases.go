package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// A released type may move to an internal package, if an alias of the same name stays. apidiff would take it for another
// type, and never look into it. So the rest of the API is compared as if it had always been there, and the type by itself.

// findHidden returns the type behind such an alias, or nil if object, which may be nil, is none.
func findHidden(object types.Object) *types.Named {
	if alias, is := object.(*types.TypeName); is {
		if t, is := types.Unalias(alias.Type()).(*types.Named); is && t.Obj().Name() == alias.Name() && isInternal(t.Obj().Pkg().Path()) {
			return t
		}
	}
	return nil
}

// isHomeOfAliases reports whether pkg is below the file's package, and has types for which that has such aliases. They
// are written as the file's own, so that later versions are compared with their fields and methods.
func (f *file) isHomeOfAliases(pkg *types.Package) bool {
	return strings.HasPrefix(pkg.Path(), f.pkg.Path()+"/internal/") && slices.ContainsFunc(f.pkg.Scope().Names(), func(name string) bool {
		t := findHidden(f.pkg.Scope().Lookup(name))
		return t != nil && t.Obj().Pkg() == pkg
	})
}

// findMoved returns the types of a file that now, which may be nil, has only as such aliases.
func findMoved(file *ast.File, now *types.Package) map[string]*types.Named {
	found := map[string]*types.Named{}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, is := n.(*ast.TypeSpec); is && now != nil && spec.Name.IsExported() && !spec.Assign.IsValid() {
			if t := findHidden(now.Scope().Lookup(spec.Name.Name)); t != nil {
				found[spec.Name.Name] = t
			}
		}
		return true
	})
	return found
}

// withoutTypes returns a file without some types and their methods.
func withoutTypes(file *ast.File, gone map[string]*types.Named) *ast.File {
	rest := *file
	rest.Decls = slices.DeleteFunc(slices.Clone(file.Decls), func(d ast.Decl) bool {
		if f, is := d.(*ast.FuncDecl); is {
			return f.Recv != nil && gone[firstName(types.ExprString(f.Recv.List[0].Type))] != nil
		}
		g := d.(*ast.GenDecl)
		return g.Tok == token.TYPE && gone[g.Specs[0].(*ast.TypeSpec).Name.Name] != nil // declareModule writes no groups
	})
	return &rest
}

// compareMoved returns the changes to the types that have left a file.
func (d *declarations) compareMoved(positions *token.FileSet, file *ast.File, gone map[string]*types.Named) (all []apidiff.Change, _ error) {
	compared := map[*types.Package]bool{}
	for _, t := range gone {
		home := t.Obj().Pkg()
		if compared[home] {
			continue
		}
		compared[home] = true
		now, err := d.others.Import(home.Path()) // an importer of it has only a part
		if err != nil {
			return nil, err
		}
		released, err := (&types.Config{Importer: d, IgnoreFuncBodies: true}).Check(home.Path(), positions, []*ast.File{file}, nil)
		if err != nil {
			return nil, err
		}
		for _, c := range apidiff.Changes(released, now).Changes {
			if t := gone[firstName(c.Message)]; t != nil && t.Obj().Pkg() == home {
				all = append(all, c)
			}
		}
	}
	return all, nil
}

// firstName returns T for "T", "*T[P]" and "(*T).Method: removed".
func firstName(text string) string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("(*)[].:, ", r) })[0]
}
