package cli

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"sluice/daemon/assemble"
	"sluice/test/smtptest"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^ *```(\\w*)\n(.*?)^ *```")
	// Elsewhere in a line, "sluice" is the name of a unit, a user or a release of the chart.
	invocation = regexp.MustCompile(`(?m)(?:^ *(?:\$ )?|[|;&] +|\$\(|-- |sudo |bin/)(?:sluice|go run \./cmd/proxy) +([a-z-][^|;&#)\n]*)`)
	quoted     = regexp.MustCompile(`"[^"$\n]*"|'[^'\n]*'`)
	longFlag   = regexp.MustCompile(`(?:^|[ \[])--([a-z][a-z0-9-]*)`)
	settingKey = regexp.MustCompile(`^([a-z][a-z0-9_]*(?:\.[a-z][a-z0-9_]*)*)(: |$)`)
	fileOrHost = regexp.MustCompile(`\.(conf|json|yaml|txt|pem|crt|eml|test)$`)
)

// foreignNames are flags and settings of other programs, and of modules, that the manual names.
var foreignNames = strings.Fields(`
	force_actions --atomic --force-conflicts --max-children --no-hooks --reuse-key --rollback-on-failure --timeout
	dns_sd_configs lmtp_line_length_limit milter_headers reject_sender_login_mismatch relay_clientcerts remove_headers rules.name
	sieve_pipe_bin_dir smtp_line_length_limit smtp_rcpt_timeout smtp_tls_policy_maps soft_bounce vsz_limit whitelist_from_rcvd
`)

// removedNames are those of earlier releases, which only the upgrade notes and the changelog may have.
var removedNames = strings.Fields(`timeouts.dns sluice_guard_refused_total
	sluice_detours_remembered_total sluice_detours_refused_total sluice_detours_evicted_total`)

// readCode returns a page's blocks of code and its spans in backticks, each command on one line.
func readCode(t *testing.T, path string) (blocks, spans []string) {
	text := page(t, path)
	for _, m := range codeBlock.FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, strings.ReplaceAll(m[2], "\\\n", " "))
	}
	for _, m := range inBackticks.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		spans = append(spans, strings.Join(strings.Fields(m[1]), " "))
	}
	return blocks, spans
}

// readSources returns the files that make up the program and its packages, by their paths.
func readSources(t *testing.T) map[string]string {
	sources := map[string]string{}
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", "testdata", "testkit"}, d.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go") && slices.Contains([]string{".go", ".html", ".json", ".yaml", ".txt", ".tpl"}, filepath.Ext(path)):
			sources[path] = page(t, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

// A block with routes, and a host name or listeners, is meant to be copied as a whole file.
func isWholeConfiguration(text string) bool {
	has := func(key string) bool { return strings.Contains("\n"+text, "\n"+key+":") }
	return has("routes") && (has("hostname") || has("listeners"))
}

func TestWholeConfigurationsInPages(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	var found []string
	for _, path := range pages(t) {
		blocks, _ := readCode(t, path)
		for _, text := range blocks {
			if !isWholeConfiguration(text) {
				continue
			}
			found = append(found, filepath.Base(path))
			if code, out, errs := command(t, provideFiles(t, text), "check-config", "--strict", "-"); code != ExitDone || strings.Contains(out, "not in force") || strings.Contains(out, "note: check ") {
				t.Errorf("%s: exit %d\n%s%s\n%s", path, code, out, errs, text)
			}
		}
	}
	if len(found) < 6 || !slices.Contains(found, "migrate.md") {
		t.Errorf("found only those of %v", found)
	}
}

// Pasting an example whose key is in setup's file is an error, so the key's line says how to merge it.
func TestExamplesSayWhereTheyGo(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	written, found := page(t, "../setup/sluice.yaml.tmpl"), 0
	topKey := regexp.MustCompile(`(?m)^([a-z_]+:).*`)
	for _, path := range pages(t) {
		if folder := filepath.Base(filepath.Dir(path)); folder != "docs" && folder != "mail-servers" {
			continue
		}
		for _, block := range codeBlock.FindAllStringSubmatch(page(t, path), -1) {
			if block[1] != "yaml" || isWholeConfiguration(block[2]) {
				continue
			}
			for _, m := range topKey.FindAllStringSubmatch(block[2], -1) {
				found++
				if strings.Contains(written, "\n"+m[1]) && !strings.Contains(m[0], "setup's") {
					t.Errorf(`%s: %q needs "# replace setup's line" or "# add to setup's section"`, path, m[0])
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d", found)
	}
}

func TestHowItWorksShowsARealScan(t *testing.T) {
	blocks, _ := readCode(t, "../../../docs/how-it-works.md")
	typed, shown, _ := strings.Cut(blocks[2], "\n")
	args := strings.Fields(strings.TrimPrefix(typed, "$ sluice "))
	t.Chdir(t.TempDir())
	writeFile(t, args[len(args)-1], blocks[1])
	_, out, errs := command(t, "", args...)
	if !slices.Equal(strings.Fields(errs+out), strings.Fields(shown)) { // the page wraps long lines
		t.Errorf("%s prints:\n%s%s", typed, errs, out)
	}
}

var printedKeys sync.Map // by command

// printKey returns what "sluice COMMAND key" printed at its first call, as an RSA key takes long to make.
func printKey(t *testing.T, name string) string {
	key, ok := printedKeys.Load(name)
	if !ok {
		_, key, _ = command(t, "", name, "key")
		printedKeys.Store(name, key)
	}
	return key.(string)
}

// provideFiles makes the files that a configuration names, as a reader would have, and returns it with their paths.
func provideFiles(t *testing.T, text string) string {
	dir := t.TempDir()
	cert, key := makeCertificate(t, dir, "host", "*.example.test", time.Now().AddDate(0, 2, 0))
	text = regexp.MustCompile(`/(etc/sluice|run/secrets)/[\w./-]+`).ReplaceAllStringFunc(text, func(path string) string {
		name := filepath.Base(path)
		content := "3f1c9a7e5b2d48603f1c9a7e5b2d4860" + name
		switch name {
		case "fullchain.pem", "cert.pem":
			return cert
		case "privkey.pem", "key.pem":
			return key
		case "vault.key", "tls.key", "dkim.key":
			content = printKey(t, strings.TrimSuffix(name, ".key"))
		case "pmg.private":
			content = printKey(t, "dkim")
		case "allow.txt", "block.txt":
			content = name + ".test\n"
		}
		writeFile(t, filepath.Join(dir, name), content)
		return filepath.Join(dir, name)
	})
	return strings.ReplaceAll(text, "/var/lib/sluice", t.TempDir())
}

func TestCommandsInPages(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	root, found := newParser().Model.Node, 0
	for _, path := range pages(t) {
		blocks, spans := readCode(t, path)
		for _, m := range invocation.FindAllStringSubmatch(quoted.ReplaceAllString(strings.Join(slices.Concat(blocks, spans), "\n"), "TEXT"), -1) {
			found++
			c := root
			for _, word := range strings.Fields(m[1]) {
				if i := slices.IndexFunc(c.Children, func(n *kong.Node) bool { return n.Name == word }); i >= 0 {
					c = c.Children[i]
					continue
				}
				if len(c.Children) > 0 && word[0] >= 'a' && word[0] <= 'z' {
					t.Errorf("%s: sluice %s: there is no command %q", path, m[1], word)
				}
				break
			}
			for _, f := range longFlag.FindAllStringSubmatch(m[1], -1) {
				if !takesFlag(c, f[1]) {
					t.Errorf("%s: sluice %s: there is no flag --%s", path, m[1], f[1])
				}
			}
		}
		for _, span := range spans {
			if !strings.HasPrefix(span, "--") || filepath.Base(path) == "figures.md" { // its flags are those of bench
				continue
			}
			for _, f := range longFlag.FindAllStringSubmatch(span, -1) {
				if !slices.Contains(foreignNames, "--"+f[1]) && !slices.ContainsFunc(root.Leaves(false), func(c *kong.Node) bool { return takesFlag(c, f[1]) }) {
					t.Errorf("%s: no command has --%s. If another program has, add it to foreignNames", path, f[1])
				}
			}
		}
	}
	if found < 200 {
		t.Errorf("found only %d", found)
	}
}

func takesFlag(c *kong.Node, name string) bool {
	return slices.ContainsFunc(slices.Concat(c.AllFlags(false)...), func(f *kong.Flag) bool { return f.Name == name })
}

// Keys in running text exist; TestSettingsInPages in config has those in blocks. A name with a dot that begins with a section
// is a key or a rule. One with an underscore may also be a metric or a field of JSON, so it only has to occur in the program.
func TestKeysInPages(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	references, keys, sections, words := names{}, names{}, names{}, names{}
	references.addReferences(t)
	for line := range references {
		switch f := strings.Fields(regexp.MustCompile(`\[[^]]*\]`).ReplaceAllString(line, "")); f[0] {
		case "rule", "metric":
			keys.add(f[1])
		case "key": // pages leave out the sections above, as in ldap.url of a tenant
			for key := f[1]; key != ""; {
				keys.add(key)
				var section string
				if section, key, _ = strings.Cut(key, "."); key != "" {
					sections.add(section)
				}
			}
		}
	}
	for _, text := range readSources(t) {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }) {
			words[word] = true
		}
	}
	chart, found := page(t, "../../../deploy/chart/values.yaml"), 0
	for _, path := range pages(t) {
		_, spans := readCode(t, path)
		namesOtherPrograms := strings.Contains(path, "mail-servers/") || filepath.Base(path) == "migrate.md"
		for _, span := range spans {
			m := settingKey.FindStringSubmatch(strings.ReplaceAll(span, "[]", ""))
			if m == nil || slices.Contains(foreignNames, m[1]) {
				continue
			}
			name := m[1]
			section, rest, hasDot := strings.Cut(name, ".")
			switch {
			case keys[name]:
				found++
			case slices.Contains(removedNames, name) && slices.Contains([]string{"UPGRADING.md", "CHANGELOG.md"}, filepath.Base(path)):
			case hasDot && (!sections[section] || fileOrHost.MatchString(name)):
			case hasDot && strings.Contains(chart, "\n"+section+":") && regexp.MustCompile(`(?m)^#? +`+rest+`[: ]`).MatchString(chart):
			case !hasDot && (words[name] || namesOtherPrograms || m[2] == "" && !strings.Contains(name, "_")):
			default:
				t.Errorf("%s: there is no key %s. If another program has it, add it to foreignNames", path, name)
			}
		}
	}
	if found < 1000 {
		t.Errorf("found only %d", found)
	}
}

// Messages of the program, the chart and the packages send people to pages that exist.
func TestPagesInSources(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	reference, found := regexp.MustCompile(`(?:\bdocs/|\bSee (?:docs/)?)((?:[a-z-]+/)?[a-z0-9-]+\.md)(?:#([a-z0-9-]+))?`), 0
	for path, text := range readSources(t) {
		if !strings.Contains(text, ".md") { // far quicker than the expression
			continue
		}
		for _, m := range reference.FindAllStringSubmatch(text, -1) {
			found++
			wantHeading(t, path, m[1], m[2])
		}
	}
	if found < 50 {
		t.Errorf("found only %d", found)
	}
}

// wantHeading checks that a page of the manual exists, and has the anchor unless that is empty.
func wantHeading(t *testing.T, source, name, anchor string) {
	t.Helper()
	if text, err := os.ReadFile("../../../docs/" + name); err != nil {
		t.Errorf("%s: %v", source, err)
	} else if anchor != "" && !slices.Contains(headings(string(text)), anchor) {
		t.Errorf("%s: %s has no heading %s", source, name, anchor)
	}
}

func TestManualNeedsNoSource(t *testing.T) {
	smtptest.Unraced(t, "one goroutine reads documents")
	intoSource := regexp.MustCompile(`\]\((\.\./)+(filter|internal)/[^)]*`)
	for _, path := range pages(t) {
		if link := intoSource.FindString(page(t, path)); link != "" && !strings.Contains(path, "/dev/") {
			t.Errorf("%s: the packages do not install %s", path, link[2:])
		}
	}
}

// A list in the file replaces the default, so a recipe that forgets a network makes that network's mail bounce.
func TestRelayRecipeKeepsExemptNetworks(t *testing.T) {
	defaults, _ := assemble.Load(goodConfig(t, ""))
	for _, path := range []string{"../../../docs/checks.md", "../../../deploy/sluice.yaml"} {
		recipe := regexp.MustCompile(`exempt: \[.*203\.0\.113\.25/32.*`).FindString(page(t, path))
		listed := regexp.MustCompile(`[0-9a-f.:]+/\d+`).FindAllString(recipe, -1)
		for _, network := range defaults.Auth.Exempt {
			if !slices.Contains(listed, network.String()) {
				t.Errorf("%s: %q lacks %s", path, recipe, network)
			}
		}
	}
}

// Mail for an alias domain bounces unless the domain has a route too.
func TestAliasDomainGuideAddsTheDomain(t *testing.T) {
	_, section, _ := strings.Cut(page(t, "../../../docs/mailboxes.md"), "\n## Alias domains\n")
	section, _, _ = strings.Cut(section, "\n#")
	domains := cmp.Or(regexp.MustCompile(`domains: \[.*?\]`).FindString(section), "domains: [shop.test]")
	text := strings.Replace(baseConfig, "domains: [y.test]", domains, 1) + codeBlock.FindStringSubmatch(section)[2]
	if code, out, errs := command(t, text, "check-config", "--strict", "-"); code != ExitDone {
		t.Errorf("exit %d\n%s%s\n%s", code, out, errs, text)
	}
}

// Readers who meet two commands for one act wonder which is right.
func TestOneCommandSwitchesProtectionOn(t *testing.T) {
	edit := regexp.MustCompile(`sed -i[^']*'[^']*shadow: true[^']*'`)
	want := edit.FindString(page(t, "../setup/steps.go"))
	for _, path := range pages(t) {
		if got := edit.FindString(page(t, path)); got != "" && got != want {
			t.Errorf("%s has %s, but setup prints %s", path, got, want)
		}
	}
}
