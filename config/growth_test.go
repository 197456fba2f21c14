package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sluice/policy"
)

// manyTenants returns the lists of a file with n tenants, each with a route.
func manyTenants(n int, indent string) string {
	var routes, tenants strings.Builder
	for i := range n {
		fmt.Fprintf(&routes, "%s- domains: [t%d.test]\n%[1]s  servers: *mx\n\n# next\n", indent, i)
		fmt.Fprintf(&tenants, "%s- name: t%d\n%[1]s  contact: |\n%[1]s    - not an item\n%[1]s  domains:\n%[1]s  - t%[2]d.test\n", indent, i)
	}
	first := indent + "- {name: first, servers: &mx [\"127.0.0.1:25\"]}\n"
	return "routes: # all\n" + first + routes.String() + "hostname: mx.test\ntenants:\n" + tenants.String() + "shadow: true\n"
}

func TestPiecesGiveTheSameTree(t *testing.T) {
	for _, text := range []string{
		manyTenants(9, ""), manyTenants(9, "  "), strings.ReplaceAll(manyTenants(9, "  "), "\n", "\r\n"),
		strings.Replace(manyTenants(9, "  "), "[t7.test]", "[*.t7.test]", 1),
		strings.Replace(manyTenants(9, "  "), "name: t7", "name: “t7”", 1),
		strings.Replace(manyTenants(9, "  "), "name: t7", "name: t7: x", 1),
	} {
		var whole, parts Problems
		want := treeInPieces("f", text, len(text), &whole)
		if got := treeInPieces("f", text, 1, &parts); !reflect.DeepEqual(got, want) || !reflect.DeepEqual(parts, whole) {
			t.Errorf("the trees differ, or the problems %v and %v, for\n%s", parts, whole, text)
		}
		if n := len(slices.Collect(piecesOf(text, 1))); n != 48 {
			t.Errorf("%d pieces", n)
		}
	}
}

func TestOnlyAliasesAreLimited(t *testing.T) {
	var ps Problems
	if treeOf("f", []byte("block:\n"+strings.Repeat("- a\n", maxAliased+1)), &ps); len(ps) > 0 {
		t.Error(ps)
	}
	bomb := "a0: &a0 [x, x, x, x, x, x, x, x, x]\n"
	for i := range 30 {
		bomb += fmt.Sprintf("a%d: &a%[1]d [%s]\n", i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 8)+"x")
	}
	if treeOf("f", []byte(bomb), &ps); len(ps) != 1 || !strings.Contains(ps[0].Text, "aliases") {
		t.Errorf("problems: %v", ps)
	}
}

func TestTenantFolders(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("b.yaml", "tenants: [{name: b}]\nroutes: [{domains: [b.test], tenant: b, servers: [{address: \"127.0.0.1:25\"}]}]\n")
	write("a.yml", "tenants: [{name: a}]\n")
	write(".hidden.yaml", "tenants: [{name: hidden}]\n")
	write("notes.txt", "not YAML: [")
	source := goodConfig(t, fmt.Sprintf("tenant_folders: [%q]\n", folder))
	load := func() (*File, Problems) {
		return Load(source, &Modules{Attachments: func(*Attachments) (*policy.Opaque, error) { return nil, nil }})
	}
	f, ps := load()
	if errs, _ := ps.Split(); len(errs) > 0 {
		t.Fatal(errs)
	}
	if dump := f.Dump(false); fmt.Sprint(f.Policy.Tenants()) != "[a b]" || f.Policy.TenantOf("b.test") != "b" || strings.Contains(dump, foldersKey) {
		t.Errorf("tenants %v of\n%s", f.Policy.Tenants(), dump)
	}
	write("a.yml", "tenants: [{name: a, shadow: true}]\n")
	if changed, _ := load(); changed.Hash == f.Hash {
		t.Error("the hash does not cover the folder")
	}
	write("c.yaml", "shadow: true\ntenants:\n  - name: a\n")
	_, ps = load()
	for _, want := range []string{`c.yaml:1:1: unknown key "shadow"`, `c.yaml:3:11: "name": another tenant has this name`} {
		if !strings.Contains(ps.Error(), want) {
			t.Errorf("want %s in\n%v", want, ps)
		}
	}
}

func BenchmarkLoadTenants(b *testing.B) {
	var routes, tenants strings.Builder
	for i := range 20_000 {
		fmt.Fprintf(&routes, "  - domains: [t%d.test]\n    tenant: t%[1]d\n    servers: [{address: \"127.0.0.1:26\"}]\n", i)
		fmt.Fprintf(&tenants, "  - name: t%d\n    admins: [it@t%[1]d.test]\n", i)
	}
	source := Source{File: filepath.Join(b.TempDir(), "sluice.yaml")}
	text := "hostname: mx.test\nlisteners: [{address: \"127.0.0.1:0\"}]\nroutes:\n" + routes.String() + "tenants:\n" + tenants.String()
	if err := os.WriteFile(source.File, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, ps := Load(source, &Modules{Attachments: func(*Attachments) (*policy.Opaque, error) { return nil, nil }}); len(ps) > 0 {
			b.Fatal(ps[0])
		}
	}
}
