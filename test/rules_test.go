package test_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/tools/go/packages"

	"sluice/test/smtptest"
)

// The rules in this file hold for the whole program. Each failure message includes the reason for the
// rule.

// syntax loads every package of the module with its types, but not its tests. That compiles them all.
var syntax = sync.OnceValues(func() ([]*packages.Package, error) {
	return packages.Load(&packages.Config{Mode: packages.LoadSyntax | packages.NeedName}, "./...")
})

// load returns the packages with the paths, or else every package of the module, without their tests.
func load(t *testing.T, mode packages.LoadMode, paths ...string) []*packages.Package {
	t.Helper()
	smtptest.Long(t)
	var pkgs []*packages.Package
	var err error
	switch config := (&packages.Config{Mode: mode | packages.NeedName}); {
	case paths != nil:
		pkgs, err = packages.Load(config, paths...)
	case mode == packages.LoadSyntax:
		pkgs, err = syntax()
	default:
		pkgs, err = packages.Load(config, "./...")
	}
	if err != nil {
		t.Fatalf("load packages: %v", err)
	}
	for _, p := range pkgs {
		for _, e := range p.Errors {
			t.Fatalf("load %s: %v", p.PkgPath, e)
		}
	}
	return pkgs
}

// folder returns the path of a package below the module, or "." for the module itself.
func folder(p *packages.Package) string {
	return strings.TrimPrefix(cmp.Or(strings.TrimPrefix(p.PkgPath, "sluice"), "/."), "/")
}

// layers has, for each package, those that it must not import, not even through others. A name that ends
// in "/..." includes the packages below it.
var layers = []struct{ packages, never, reason string }{
	{"stream", "cluster cluster/store/...", "a session reaches all of these through interfaces"},
	{"stream/judge", "stream/upstream stream/retry", "a judge knows no destination, and no earlier attempt"},
	{"stream/retry", "stream/upstream stream/judge", "notes know no destination, and decide nothing"},
	{"quarantine/vault", "stream/... policy filter/...", "the vault knows no sessions and no rights"},
	{"console/...", "stream config", "its Site gives it the settings in force"},
	{"daemon/assemble", "daemon/site console", "commands check a file without a running proxy"},
	{"daemon/site", "daemon", "the site is handed what it needs"},
}

func TestLayers(t *testing.T) {
	all := load(t, packages.NeedImports|packages.NeedDeps)
	for _, layer := range layers {
		for pattern := range strings.FieldsSeq(layer.packages + " " + layer.never) {
			if !slices.ContainsFunc(all, func(p *packages.Package) bool { return matches(p, pattern) }) {
				t.Errorf("there is no package %s, so its rule forbids nothing", pattern)
			}
		}
		for _, p := range all {
			if !matches(p, layer.packages) {
				continue
			}
			if way := findImport(p, layer.never, map[*packages.Package]bool{}); way != "" {
				t.Errorf("%s; %s", way, layer.reason)
			}
		}
	}
}

// consoleParts has, for each package below console/internal, the others that it may import besides web.
var consoleParts = [][2]string{
	{"web", ""}, {"imports", ""}, {"signin", ""}, {"overview", ""}, {"help", ""}, {"reports", ""}, {"heldmail", "reports"},
	{"settings", "imports reports heldmail"}, {"tenants", "imports heldmail settings"}, {"mail", "reports heldmail"}, {"status", "overview mail"},
}

func TestLayersOfTheConsole(t *testing.T) {
	const top, reason = "console/internal/", "what subjects share belongs in web, or in a package with a noun's name"
	all := load(t, packages.NeedImports|packages.NeedDeps)
	parts := slices.DeleteFunc(all, func(p *packages.Package) bool { return !strings.HasPrefix(folder(p), top) })
	if len(parts) != len(consoleParts) {
		t.Errorf("%s has %d packages, and consoleParts %d rows", top, len(parts), len(consoleParts))
	}
	for _, p := range parts {
		i := slices.IndexFunc(consoleParts, func(row [2]string) bool { return top+row[0] == folder(p) })
		if i < 0 {
			t.Errorf("%s has no row in consoleParts", folder(p))
			continue
		}
		for _, imported := range p.Imports {
			if name, is := strings.CutPrefix(folder(imported), top); is && name != "web" && !slices.Contains(strings.Fields(consoleParts[i][1]), name) {
				t.Errorf("%s imports %s; %s", folder(p), name, reason)
			}
		}
	}
}

// matches reports whether p is one of our packages that the patterns name.
func matches(p *packages.Package, patterns string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		top, below := strings.CutSuffix("sluice/"+pattern, "/...")
		return p.PkgPath == top || below && strings.HasPrefix(p.PkgPath, top+"/")
	})
}

// findImport returns a chain of imports from p to a package that the patterns name, or "".
func findImport(p *packages.Package, patterns string, seen map[*packages.Package]bool) string {
	if matches(p, patterns) {
		return folder(p)
	}
	if seen[p] {
		return ""
	}
	seen[p] = true
	for _, imported := range p.Imports {
		if way := findImport(imported, patterns, seen); way != "" {
			return folder(p) + " imports " + way
		}
	}
	return ""
}

func TestWalkNamesWhatIsThere(t *testing.T) {
	const reason = "newcomers follow a message through the code by docs/dev/architecture.md"
	text, err := os.ReadFile("docs/dev/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, walk, _ := strings.Cut(string(text), "## A message's walk\n")
	walk, _, _ = strings.Cut(walk, "\n## ")
	var code strings.Builder
	for _, m := range regexp.MustCompile(`\(\.\./\.\./([a-z/]+\.go)\)`).FindAllStringSubmatch(walk, -1) {
		file, err := os.ReadFile(m[1])
		if err != nil {
			t.Errorf("%v; %s", err, reason)
		}
		code.Write(file)
	}
	names := regexp.MustCompile("`([A-Z]?[a-z][A-Za-z]+)`").FindAllStringSubmatch(walk, -1)
	if len(names) < 10 {
		t.Errorf("found only %v", names)
	}
	for _, m := range names {
		if info, err := os.Stat(m[1]); err == nil && info.IsDir() {
			continue // a package
		}
		if !regexp.MustCompile(`(?m)^(type|func( \(.*\))?) ` + m[1] + `\b`).MatchString(code.String()) {
			t.Errorf("%s is in none of the files to which that section refers; %s", m[1], reason)
		}
	}
}

func TestOnePackageCommentAFolder(t *testing.T) {
	const reason = "the package comment describes the whole package, so there must be exactly one"
	for _, p := range load(t, packages.NeedFiles) {
		var files []string
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			if f.Doc != nil {
				files = append(files, filepath.Base(name))
			}
		}
		if len(files) != 1 {
			t.Errorf("%s has %d package comments %v, want 1; %s", folder(p), len(files), files, reason)
		}
	}
}

// writers are the functions and types that can create, change or open a file for writing, as go/types
// prints them. os.NewFile is not among them, since its descriptor must have been opened before.
var writers = func() map[string]bool {
	names := map[string]bool{}
	for pkg, list := range map[string]string{
		"os": "Create CreateTemp OpenFile WriteFile Mkdir MkdirAll MkdirTemp Rename Link Symlink " +
			"Truncate CopyFS Root OpenRoot OpenInRoot",
		"io/ioutil": "WriteFile TempFile TempDir",
		"syscall": "Open Openat Creat Mkdir Mkdirat Mknod Mknodat Rename Renameat Link Symlink Truncate " +
			"Syscall Syscall6 RawSyscall RawSyscall6",
		"golang.org/x/sys/unix": "Open Openat Openat2 OpenByHandleAt Creat Mkdir Mkdirat Mknod Mknodat " +
			"Rename Renameat Renameat2 Link Linkat Symlink Symlinkat Truncate " +
			"Syscall Syscall6 RawSyscall RawSyscall6",
	} {
		for name := range strings.FieldsSeq(list) {
			names[pkg+"."+name] = true
		}
	}
	for _, method := range []string{
		// These methods write large content to temporary files.
		"(*net/http.Request).ParseMultipartForm",
		"(*net/http.Request).FormFile",
		"(*net/http.Request).FormValue",
		"(*net/http.Request).PostFormValue",
		"(*mime/multipart.Reader).ReadForm",
		"(*os.File).Truncate",
	} {
		names[method] = true
	}
	return names
}()

// mayWrite are the folders with code that is not part of the running program, and the store that is a folder.
// setup writes the configuration and its keys, and sees no mail; TestLayers keeps it out of the running proxy.
const mayWrite = "bench/... cmd/proxy/setup test/proxytest test/smtptest cluster/store/internal/folder"

func TestNoCallCanWriteAFile(t *testing.T) {
	const reason = "no content and no address of a message may reach a disk (I6), so the program opens no files for writing"
	var paths []string // chosen first, since loading a package's types compiles it
	for _, p := range load(t, packages.NeedName) {
		if !matches(p, mayWrite) {
			paths = append(paths, p.PkgPath)
		}
	}
	for _, p := range load(t, packages.LoadSyntax, paths...) {
		harmless := rawOnDescriptors(p.Syntax, p.TypesInfo)
		for _, use := range writes(p.TypesInfo.Uses) {
			if harmless[use.id] {
				continue
			}
			t.Errorf("%s: %s; %s", p.Fset.Position(use.id.Pos()), use.name, reason)
		}
	}
}

// maySeal are the folders with code that calls seal.Keys.Seal: package sealed, and those that seal what is no object in a
// store, which are packets, the value of a register, receipts and links.
var maySeal = []string{"cluster/store/sealed", "cluster", "filter/abuse", "tracking/flow", "daemon/notice", "filter/reports", "cluster/seal"}

func TestOnlySealedSealsObjects(t *testing.T) {
	smtptest.Slow(t)
	const reason = "an object that its table lacks is lost when the secret changes: add a row to kinds, and use sealed.Objects"
	for _, p := range load(t, packages.LoadSyntax) {
		seals := false
		for _, object := range p.TypesInfo.Uses {
			f, is := object.(*types.Func)
			seals = seals || is && f.FullName() == "(sluice/cluster/seal.Keys).Seal"
		}
		if may := slices.Contains(maySeal, folder(p)); seals && !may {
			t.Errorf("%s calls seal.Keys.Seal; %s", folder(p), reason)
		} else if may && !seals {
			t.Errorf("%s seals nothing, so maySeal need not have it", folder(p))
		}
	}
}

func TestNoSwitchOverActions(t *testing.T) {
	smtptest.Slow(t)
	const reason = "it would silently lack a new action: add a column to the table in policy/action.go instead"
	for _, p := range load(t, packages.LoadSyntax) {
		for _, f := range p.Syntax {
			ast.Inspect(f, func(n ast.Node) bool {
				if s, is := n.(*ast.SwitchStmt); is && s.Tag != nil && p.TypesInfo.TypeOf(s.Tag).String() == "sluice/policy.Action" {
					t.Errorf("%s: a switch over actions; %s", p.Fset.Position(s.Pos()), reason)
				}
				return true
			})
		}
	}
}

// rawOnDescriptors returns the raw system calls that only use an open descriptor. Their number must be
// a constant.
func rawOnDescriptors(files []*ast.File, info *types.Info) map[*ast.Ident]bool {
	found := map[*ast.Ident]bool{}
	for _, f := range files {
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) == 0 {
				return true
			}
			fun, ok := call.Fun.(*ast.SelectorExpr)
			if !ok || !strings.HasPrefix(fun.Sel.Name, "RawSyscall") {
				return true
			}
			if number, ok := call.Args[0].(*ast.SelectorExpr); ok {
				_, constant := info.Uses[number.Sel].(*types.Const)
				found[fun.Sel] = constant && slices.Contains([]string{"SYS_READ", "SYS_RECVFROM", "SYS_SENDTO", "SYS_SENDMSG", "SYS_GETSOCKOPT"}, number.Sel.Name)
			}
			return true
		})
	}
	return found
}

// A use is a place in the code that uses one of the writers.
type use struct {
	id   *ast.Ident
	name string
}

// writes returns all uses of the writers, including those that do not call them.
func writes(uses map[*ast.Ident]types.Object) []use {
	var found []use
	for id, object := range uses {
		name := ""
		switch o := object.(type) {
		case *types.Func:
			name = o.FullName()
		case *types.TypeName:
			if o.Pkg() != nil {
				name = o.Pkg().Path() + "." + o.Name()
			}
		}
		if writers[name] {
			found = append(found, use{id, name})
		}
	}
	slices.SortFunc(found, func(a, b use) int { return cmp.Compare(a.id.Pos(), b.id.Pos()) })
	return found
}
