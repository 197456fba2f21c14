package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sluice/config"
)

// A command must not go to whichever process has the default address.
func TestUnreadableFileNamesNoAdminAddress(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "broken.yaml")
	writeFile(t, broken, "admin: {address: [\n")
	wrong := filepath.Join(t.TempDir(), "wrong.yaml")
	writeFile(t, wrong, "admin: {address: nonsense}\n")
	for _, file := range []string{broken, wrong, broken + ".missing"} {
		if address, err := (adminFlags{Config: file}).address(&app{}); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %q, %v", file, address, err)
		}
	}
}

// Reading the tenants would report the faults that they have here.
func TestAdminAddressIsFoundWithoutTenants(t *testing.T) {
	folder := t.TempDir()
	writeFile(t, filepath.Join(folder, "all.yaml"), "routes: [\n")
	const top = "hostname: mx.test\nlisteners: [{address: \"127.0.0.1:25\"}]\ntenants: [{unknown: 1}]\n"
	for _, c := range []struct{ admin, variable, want, fault string }{
		{admin: "", want: "127.0.0.1:8025"},
		{admin: `admin: {address: ":9000"}`, want: "127.0.0.1:9000"},
		{admin: `admin: {address: ":9000"}`, variable: "SLUICE_ADMIN__ADDRESS=[::]:9001", want: "[::1]:9001"},
		{admin: `admin: {address: nonsense}`, fault: `"address"`},
		{admin: `admin: {adress: ":9000"}`, fault: `"adress"`},
		{admin: `admin: {address: ":25"}`, fault: `"smtp" listens on 127.0.0.1:25 already`},
	} {
		file := filepath.Join(t.TempDir(), "sluice.yaml")
		writeFile(t, file, fmt.Sprintf("%stenant_folders: [%q]\n%s\n", top, folder, c.admin))
		got, err := adminFlags{Config: file}.address(&app{environ: []string{"SLUICE_ROUTES__0__TLS=may", c.variable}})
		if got != c.want {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
		if found, _ := errors.AsType[config.Problems](err); c.fault != "" && (len(found) != 1 || !strings.Contains(found[0].Text, c.fault)) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
