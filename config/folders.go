package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// foldersKey names folders whose files have further tenants and routes.
const foldersKey = "tenant_folders"

// addFolders appends the tenants and routes of the files in tenant_folders to those in tree. Their
// nodes keep the name of their file, so errors are reported there.
func (l *File) addFolders(tree *node) {
	folders := tree.child(foldersKey)
	if folders == nil {
		return
	}
	for _, folder := range folders.items { // the decoder reports other forms
		if folder.kind != quotable {
			continue
		}
		entries, err := os.ReadDir(folder.text)
		if err != nil {
			l.problems.errorf(folder.at, "%q: %v", foldersKey, err)
		}
		for _, entry := range entries {
			// Kubernetes keeps the real files of a ConfigMap under names that begin with dots.
			if name := entry.Name(); name[0] != '.' && (strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml")) {
				l.addFile(tree, filepath.Join(folder.text, name))
			}
		}
	}
}

func (l *File) addFile(tree *node, name string) {
	text, err := Source{File: name}.text()
	if err != nil {
		l.problems.errorf(Position{File: name}, "%v", err)
		return
	}
	more := treeOf(name, text, &l.problems)
	if more == nil {
		return
	}
	if more.kind != mapping {
		l.problems.errorf(more.at, `want a map with "tenants" and "routes", got %s`, more.kind)
	}
	for _, p := range more.pairs {
		i := slices.IndexFunc(tree.pairs, func(q pair) bool { return q.key == p.key })
		switch {
		case p.key != "tenants" && p.key != "routes":
			l.problems.errorf(p.at, `unknown key %q; a file in %s has only "tenants" and "routes"`, p.key, foldersKey)
		case p.value.kind != list:
			l.problems.errorf(p.at, "%q: want a list, got %s", p.key, p.value.kind)
		case i < 0:
			tree.pairs = append(tree.pairs, p)
		default:
			all := *tree.pairs[i].value // an alias may share the node
			all.items = slices.Concat(all.items, p.value.items)
			tree.pairs[i].value = &all
		}
	}
}

// checkFolders reports folders that a variable or a flag names. They are read before those are.
func (l *File) checkFolders() {
	if len(l.TenantFolders) > 0 && l.at(foldersKey).Line == 0 {
		l.Errorf(foldersKey, "%q can only be set in the file", foldersKey)
	}
}
