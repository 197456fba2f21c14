package cli

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"sluice/config"
	"sluice/filter"
	"sluice/policy"
	"sluice/stream"
	"sluice/test/released"
)

var releaseCommit = flag.String("release", "", "write the present names to testdata/released/`COMMIT`/names.txt")

// names is a set of lines such as "flag run --config".
type names map[string]bool

func (n names) add(words ...string) { n[strings.Join(words, " ")] = true }

func TestReleasedNamesStay(t *testing.T) {
	n := names{}
	n.addReferences(t)
	n.addCommands(kong.Must(&commands{}).Model.Node, "")
	n.addOutputs(t)
	if *releaseCommit != "" {
		writeFile(t, released.Release(*releaseCommit).Path(t, "names.txt"), strings.Join(slices.Sorted(maps.Keys(n)), "\n")+"\n")
	}
	n.wantAllOf(t, released.Previous)
}

func (n names) wantAllOf(t *testing.T, r released.Release) {
	want := strings.Split(strings.TrimSpace(r.Read(t, "names.txt")), "\n")
	if len(want) < 1000 {
		t.Fatalf("only %d names", len(want))
	}
	upgrading := released.First.Read(t, "../../UPGRADING.md")
	for _, name := range want {
		if word := strings.Fields(name)[1]; !n[name] && !strings.Contains(upgrading, "`"+word+"`") {
			t.Errorf("%s no longer holds, and UPGRADING.md does not name `%s`", name, word)
		}
	}
}

var inBackticks = regexp.MustCompile("`([^`]+)`")

// addReferences adds what the program's reference pages have: keys, metrics and rules.
func (n names) addReferences(t *testing.T) {
	eachRow := func(f func(section, name string, cells []string), args ...string) {
		_, page, _ := command(t, "", args...)
		section := ""
		for line := range strings.Lines(page) {
			if strings.HasPrefix(line, "## ") {
				section = ""
				if m := inBackticks.FindStringSubmatch(line); m != nil {
					section = m[1] + "."
				}
			}
			if strings.HasPrefix(line, "| `") {
				cells := strings.Split(line, " | ")
				f(section, strings.Trim(cells[0], "| `"), cells[1:])
			}
		}
	}
	eachRow(func(section, name string, cells []string) {
		n.add("key", section+name)
		for _, word := range inBackticks.FindAllStringSubmatch(cells[0], -1) {
			n.add("key", section+name, word[1])
		}
		if value := inBackticks.FindStringSubmatch(cells[1]); value != nil {
			n.add("default", section+name, value[1])
		}
	}, "config", "reference")
	eachRow(func(_, name string, cells []string) {
		n.add("metric", name, cells[0])
		for label := range strings.FieldsSeq(strings.ReplaceAll(cells[1], ",", "")) {
			n.add("label", name, label)
		}
	}, "metrics")
	eachRow(func(_, name string, _ []string) { n.add("rule", name) }, "rules")
}

// addCommands adds the commands below a node, with their aliases and flags.
func (n names) addCommands(node *kong.Node, path string) {
	for _, c := range node.Children {
		for _, name := range append([]string{c.Name}, c.Aliases...) {
			n.add("command", path+name)
			for _, f := range slices.Concat(c.AllFlags(false)...) {
				for _, long := range append([]string{f.Name}, f.Aliases...) {
					n.add("flag", path+name, "--"+long)
				}
				if f.Short != 0 {
					n.add("flag", path+name, "-"+string(f.Short))
				}
			}
			delete(n, "flag "+path+name+" --help")
			delete(n, "flag "+path+name+" -h")
			n.addCommands(c, path+name+" ")
		}
	}
}

// addOutputs adds the fields of the log, of what commands print as JSON, and of the API.
func (n names) addOutputs(t *testing.T) {
	const s = time.Second
	to := path(t, "ann@school.test")
	n.addFields(t, "log", lineOf(t, config.Privacy{Level: "full", ClientIP: "full"}, &stream.Record{
		Session: "A", ID: "A.1", Config: "c", Time: time.Unix(1, 0), Peer: netip.MustParseAddrPort("192.0.2.1:1"), Helo: "h", TLS: "TLS1.3",
		From: to, Recipients: []stream.RecordRecipient{{To: to, Code: 250, Verdict: stream.Rejected, Rule: "list.block", TLS: "dane"}}, Size: 1,
		Verdict: stream.Deferred, Stage: "end", Rule: "smtp.split", Score: 1, Threshold: 1, Tagged: true, Shadow: policy.Reject,
		Findings: []policy.Finding{
			{Module: "attachment", Rule: "attachment.banned", Score: 1, Detail: "d", Place: "1", File: "a.exe"},
			{Module: "fuzzy", Rule: "fuzzy.campaign", Detail: "9f00aae0a740a893"},
			{Module: "list", Rule: policy.RuleForgiven, Detail: "links.address"},
			{Module: "links", Rule: "links.failed", Class: policy.Unscannable},
		},
		Engines: []filter.EngineVote{{Name: "av", Result: "infected", Detail: "d", Took: s}},
		Code:    451, Enhanced: "4.5.3", Tenant: "t", Route: "r", Upstream: "192.0.2.2:25", Reply: "250 queued as 4F5G6H",
		Detour: stream.DetourNoted, Relay: "r", Signed: true, Duplicate: true, Uncertain: true, Connect: s, Scan: s, Server: s, Own: s, Total: s,
	}))

	_, gtube, _ := command(t, "", "gtube")
	_, out, _ := command(t, "Subject: a\r\n\r\n"+gtube, "scan", "--json", "-")
	n.addFields(t, "scan", out)
	_, out, _ = command(t, "x: 1\n", "check-config", "--json", "-")
	n.addFields(t, "check-config", out)

	h := startHost(t, config.Source{File: released.First.Path(t, "sluice.yaml")})
	h.Ask("POST /-/lists?list=block&entry=spam.test&for=1h")
	for _, route := range []string{"/-/cluster", "/-/lists", "/-/explain?subject=a.test"} {
		name, _, _ := strings.Cut(route, "?")
		n.addFields(t, name, h.Ask("GET "+route))
	}
	header, _, _ := strings.Cut(h.Ask("GET /-/api/v1/usage?format=csv"), "\n")
	for i, column := range strings.Split(strings.TrimSpace(header), ",") {
		n.add("column usage", fmt.Sprint(i+1), column)
	}
	var api map[string]any
	if err := json.Unmarshal([]byte(h.Ask("GET /api/v1/openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	for route, methods := range api["paths"].(map[string]any) {
		for method, operation := range methods.(map[string]any) {
			n.addSchema(api, "api "+strings.ToUpper(method)+" "+route+" ", operation)
		}
	}
	for name, schema := range api["components"].(map[string]any)["schemas"].(map[string]any) {
		n.addSchema(api, "api "+name+" ", schema)
	}
}

// addFields adds the path and type of each value in the first JSON document of text.
func (n names) addFields(t *testing.T, source, text string) {
	var add func(at string, value any)
	add = func(at string, value any) {
		switch v := value.(type) {
		case map[string]any:
			for key, inner := range v {
				add(at+"."+key, inner)
			}
		case []any:
			for _, inner := range v {
				add(at+"[]", inner)
			}
		case string, bool, float64:
			n.add("field", source, at, fmt.Sprintf("%T", v))
		}
	}
	var value any
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&value); err != nil {
		t.Fatalf("%s: %v: %s", source, err, text)
	}
	add("", value)
}

// addSchema adds the properties and query parameters in a part of the OpenAPI document.
func (n names) addSchema(api map[string]any, at string, part any) {
	switch v := part.(type) {
	case []any:
		for _, inner := range v {
			n.addSchema(api, at, inner)
		}
	case map[string]any:
		if ref, _ := v["$ref"].(string); ref != "" { // a field stays if its schema only gets a name
			kind, name, _ := strings.Cut(strings.TrimPrefix(ref, "#/components/"), "/")
			n.addSchema(api, at, api["components"].(map[string]any)[kind].(map[string]any)[name])
		}
		if v["in"] == "query" {
			n.add(fmt.Sprint(at, "?", v["name"]))
		}
		for key, inner := range v {
			properties, is := inner.(map[string]any)
			if key != "properties" || !is {
				n.addSchema(api, at, inner)
				continue
			}
			for name, schema := range properties {
				n.add(at + "." + name)
				n.addSchema(api, at+"."+name, schema)
			}
		}
	}
}
