package cli

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sluice/config"
	"sluice/test/proxytest"
	"sluice/test/smtptest"
)

// eachSetting calls f with the keys that lead to each setting below t, and its type. "0" stands for the first item of
// a list.
func eachSetting(t reflect.Type, keys []string, f func(keys []string, t reflect.Type)) {
	below := func(key string) []string { return append(slices.Clone(keys), key) }
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if len(keys) > 0 {
		f(keys, t)
	}
	switch t.Kind() {
	case reflect.Slice:
		if t.Elem().Kind() != reflect.Uint8 && t != reflect.TypeFor[config.EngineAddresses]() {
			eachSetting(t.Elem(), below("0"), f)
		}
	case reflect.Map:
		f(below(plantedKey), t)
		eachSetting(t.Elem(), below("ann@y.test"), f)
	case reflect.Struct:
		fields := slices.DeleteFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.Tag.Get("key") == "" })
		if len(fields) > 0 {
			f(below(plantedKey), t)
		}
		for _, field := range fields {
			eachSetting(field.Type, below(field.Tag.Get("key")), f)
		}
	}
}

// plantedKey, as the last of some keys, says that the secret is written in the place of a key.
const plantedKey = "?"

// withValue returns parsed JSON in which the setting at keys has a value.
func withValue(in any, keys []string, value string) any {
	switch section, _ := in.(map[string]any); {
	case len(keys) == 0:
		return value
	case keys[0] == "0":
		list, _ := in.([]any)
		if len(list) == 0 {
			list = []any{nil}
		}
		list[0] = withValue(list[0], keys[1:], value)
		return list
	case section == nil:
		return withValue(map[string]any{}, keys, value)
	case keys[0] == plantedKey:
		section[value] = "x"
		return section
	default:
		section[keys[0]] = withValue(section[keys[0]], keys[1:], value)
		return section
	}
}

// listSurroundings returns a good configuration as JSON, under "", and what it gets in addition for the settings below
// a path. Many checks run only if the other settings are good.
func listSurroundings(t *testing.T, dir string) map[string]string {
	ca, cert, key := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "cert.pem"), filepath.Join(dir, "tls.key")
	authority := smtptest.NewCA()
	pair := authority.Certificate("mx.y.test")
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, ca, string(authority.PEM()))
	writeFile(t, cert, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]})))
	writeFile(t, key, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
	files := fmt.Sprintf(`"cert": %q, "key": %q`, cert, key)
	const (
		secret = `"a secret that is long enough for all settings"`
		route  = `"servers": [{"address": "127.0.0.1:9"}]`
		stores = `"console": {"secret": ` + secret + `}, "stores": [{"name": "s", "url": "https://127.0.0.1:9", "bucket": "mail", "access_key": "a", "secret_key": "b"}]`
		relay  = `"relay": {"routes": [{"domains": ["*"], ` + route + `}], `
	)
	return map[string]string{
		"":                `"hostname": "mx.y.test", "listeners": [{"address": "127.0.0.1:0"}], "routes": [{"domains": ["y.test"], ` + route + `}]`,
		"listeners":       `"listeners": [{"address": "127.0.0.1:0", "tls": {` + files + `, "certs": [{` + files + `}]}}]`,
		"routes":          `"routes": [{"domains": ["y.test"], ` + route + `, "auth": {"username": "u", "password": "p"}, "client_cert": {` + files + `}}]`,
		"relay":           relay + `"clients": [{"name": "office", "networks": ["127.0.0.1"]}]}`,
		"relay.dkim":      relay + fmt.Sprintf(`"dkim": [{"domain": "y.test", "selector": "s", "key": %q}]}`, key),
		"relay.encrypt":   relay + fmt.Sprintf(`"encrypt": [{"to": "z.test", "key": %q}]}`, cert),
		"tenants":         `"tenants": [{"name": "school", "domains": ["y.test"]}]`,
		"console":         `"console": {"address": "127.0.0.1:0", "tls": {` + files + `}, "tokens": [{"name": "portal", "token": ` + secret + `}]}`,
		"stores":          stores,
		"vault":           stores,
		"provision":       stores,
		"cluster":         `"cluster": {"secret": ` + secret + `, "redis": "rediss://127.0.0.1:9", "redis_client_cert": {` + files + `}}`,
		"ldap":            `"ldap": {"url": "ldaps://127.0.0.1:9", "base": "dc=test", "bind": "cn=reader", "password": "p"}`,
		"oidc":            `"oidc": {"issuer": "https://127.0.0.1:9", "client_id": "c", "client_secret": "s"}`,
		"antivirus":       `"antivirus": {"engines": [{"name": "e", "type": "rspamd", "address": "127.0.0.1:9", "tls": true}]}`,
		"modules":         fmt.Sprintf(`"modules": [{"name": "own", "command": [%q]}]`, filepath.Join(dir, "absent")),
		"llm":             `"llm": {"url": "https://127.0.0.1:9/v1", "model": "m", "key": "k"}`,
		"dns_lists":       `"dns_lists": [{"name": "list", "zone": "list.test", "score": 1}]`,
		"link_lists":      `"link_lists": [{"url": "https://127.0.0.1:9/list"}]`,
		"user_rules":      `"user_rules": [{"name": "own", "when": "true", "score": 1}]`,
		"protected_names": `"protected_names": [{"name": "Ann Lee"}]`,
		"allow":           `"allow": [{"sender": "z.test", "rules": ["literal.gtube"]}]`,

		"antivirus.engines.0.url": `"antivirus": {"engines": [{"name": "e", "type": "icap"}]}`,
	}
}

// A key and a secret go into each setting, in each way. The other kinds go into the first setting of each type, and into
// the first text of each name.
func TestNoSettingQuotesASecret(t *testing.T) {
	smtptest.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	surroundings, all := listSurroundings(t, dir), proxytest.ListPlanted()
	for i, p := range all {
		writeFile(t, filepath.Join(dir, fmt.Sprint(i)), p.Text)
	}
	write := func(keys []string, value string) string {
		text := surroundings[""]
		for i := range keys {
			if more := surroundings[strings.Join(keys[:i+1], ".")]; more != "" {
				text += ", " + more // of equal keys the last counts
			}
		}
		var parsed any
		if err := json.Unmarshal([]byte("{"+text+"}"), &parsed); err != nil {
			t.Fatal(err)
		}
		if value != "" {
			parsed = withValue(parsed, keys, value)
		}
		out, _ := json.MarshalIndent(parsed, "", " ") // it was JSON
		return string(out)
	}
	settings, refused, dumped := 0, 0, 0
	seen := map[string]int{}
	eachSetting(reflect.TypeFor[config.Config](), nil, func(keys []string, of reflect.Type) {
		settings++
		alike := of.String()
		if of.Kind() == reflect.String {
			alike += strings.Join(keys[max(0, len(keys)-2):], ".")
		} else if of.Kind() == reflect.Struct {
			alike += keys[len(keys)-1]
		}
		seen[alike]++
		path, isKey := strings.Join(keys, "."), keys[len(keys)-1] == plantedKey
		variable := "SLUICE__" + strings.ToUpper(strings.Join(keys, "__"))
		for i, p := range all {
			if seen[alike] > 1 && p.Name != "PEM" && p.Name != "hex" {
				continue
			}
			file := filepath.Join(dir, fmt.Sprint(i))
			// The commands are called without parsing a command line, which would take most of the time.
			try := func(way, value string, dumps bool, environ, flags []string) {
				var out strings.Builder
				conf := write(keys, value)
				a := &app{ctx: t.Context(), stdin: strings.NewReader(conf), stdout: &out, stderr: &out, environ: environ}
				err := (&checkConfigCommand{File: "-", configFlags: configFlags{flags}}).Run(a)
				if err != nil {
					refused++
				} else if dumps {
					dumped++
					a.stdin = strings.NewReader(conf)
					err = (&dumpCommand{Config: "-", configFlags: configFlags{flags}}).Run(a)
				}
				p.Check(t, path+", "+way, fmt.Sprint(&out, err))
			}
			if !p.OnlyByOrigin {
				try("pasted", p.Text, !p.LikeName, nil, nil)
			}
			if isKey {
				continue
			}
			try("${file:…}", "${file:"+file+"}", true, nil, nil)
			if keys[len(keys)-1] == "0" {
				try("file:", "file:"+file, true, nil, nil)
			}
			if slices.Contains(keys, "ann@y.test") { // only the file can set what is in a map
				continue
			}
			try("a variable", "", !p.OnlyByOrigin, []string{variable + "=" + p.Text}, nil)
			try("_FILE", "", true, []string{variable + "_FILE=" + file}, nil)
			if !p.OnlyByOrigin {
				try("--set", "", !p.LikeName, nil, []string{path + "=" + p.Text})
			}
		}
	})
	t.Logf("%d settings; %d files were refused, %d dumped", settings, refused, dumped)
	if settings < 300 || refused == 0 || dumped == 0 {
		t.Error("these are too few")
	}
}
