package config

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"sluice/policy"
)

// A Given is the value of one key that came as JSON, not from the file.
type Given struct {
	Edit     func(*policy.Level) // for a key of a level
	Spool    *policy.Spool       // for spool
	Networks []netip.Prefix      // for client
}

// ReadGiven reads the value of a key, with the checks that it would get in l. key is one of a level other than its
// lists, or may, seal_to, spool, or client for an entry of relay.clients. No file is read for it. The position of a
// problem has the path in the JSON as its File. Whether the value fits the levels around it is up to package policy.
func (l *File) ReadGiven(key string, value []byte) (Given, Problems) {
	s := &File{decoder: newDecoder(), modules: l.modules, isGiven: true}
	s.Routes, s.Vault, s.Listeners, s.Relay.Routes, s.DNSLists, s.Level = l.Routes, l.Vault, l.Listeners, l.Relay.Routes, l.DNSLists, l.Level
	s.Modules = l.Modules
	s.read = func(string) ([]byte, error) { return nil, fs.ErrPermission }
	var parsed any
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber()
	if d.Decode(&parsed) != nil {
		s.problems.errorf(Position{File: key}, "%q is not JSON", key)
		return Given{}, s.finish()
	}
	n := s.nodeOf(parsed, key)
	var g Given
	switch key {
	case "spool":
		g.Spool = s.givenSpool(n)
	case "client":
		g.Networks = s.givenClient(n)
	default:
		g.Edit = s.givenKey(key, n)
	}
	return g, s.finish()
}

// ReadChecked is ReadGiven for a value that has passed it before. It does not depend on any file.
func ReadChecked(key string, value []byte, m *Modules) Given {
	g, _ := (&File{modules: m}).ReadGiven(key, value) // its routes and its vault are unknown here
	return g
}

// nodeOf returns parsed JSON as a node.
func (l *File) nodeOf(value any, path string) *node {
	n := &node{at: Position{File: path}}
	switch v := value.(type) {
	case string:
		n.kind, n.text = quotable, v
		if strings.Contains(v, "${file:") {
			n.kind, n.text = broken, ""
			l.problems.errorf(n.at, "only the configuration file can name files")
		}
	case json.Number:
		n.kind, n.text = number, string(v)
	case bool:
		n.kind, n.text = truth, fmt.Sprint(v)
	case []any:
		n.kind = list
		for i, item := range v {
			n.items = append(n.items, l.nodeOf(item, fmt.Sprintf("%s[%d]", path, i)))
		}
	case map[string]any:
		n.kind = mapping
		for _, key := range slices.Sorted(maps.Keys(v)) {
			below := l.nodeOf(v[key], join(path, key))
			n.pairs = append(n.pairs, pair{key, below.at, below})
		}
	}
	return n
}

func (l *File) givenKey(key string, n *node) func(*policy.Level) {
	var t Tenant
	v := reflect.ValueOf(&t).Elem()
	setDefaults(v)
	f, problem := l.find(v.Type(), "", key)
	if problem != "" || key == "allow" || key == "block" { // their entries can name files
		l.problems.errorf(n.at, "%s", cmp.Or(problem, "lists are not set in this way"))
		return nil
	}
	l.value(n, v.FieldByIndex(f.Index), f.Tag, key)
	if key == "seal_to" && !l.HasVault() {
		l.Errorf(key, "%q %s", key, needsVault)
	}
	l.UserRules, l.Outgoing.UserRules = slices.Concat(l.UserRules, t.UserRules), slices.Concat(l.Outgoing.UserRules, t.Outgoing.UserRules)
	for i := range t.Groups {
		l.UserRules = slices.Concat(l.UserRules, t.Groups[i].UserRules)
		if strings.Contains(t.Groups[i].Contact, "@") {
			l.Errorf(itemPath(key, i)+".contact", "an address here takes mail from everybody, so only the configuration file can set one")
		}
	}
	lists := &listReader{File: l, known: map[string]*policy.List{}}
	set := reflect.ValueOf(l.withGroups(l.level(&t.Level, "", lists), t.Groups, "", lists)).FieldByName(f.Name)
	if !set.IsValid() {
		return nil
	}
	return func(to *policy.Level) { reflect.ValueOf(to).Elem().FieldByName(f.Name).Set(set) }
}

func (l *File) givenSpool(n *node) *policy.Spool {
	if n.kind == truth && n.text == "false" {
		return nil
	}
	if n.kind == truth {
		n.kind = mapping
	}
	r := Route{Name: policy.TenantOwner, Domains: []string{"*"}}
	v := reflect.ValueOf(&r.Spool).Elem()
	setDefaults(v)
	l.value(n, v, "", "route.spool")
	return l.spool(&r, "route")
}

func (l *File) givenClient(n *node) []netip.Prefix {
	const path = "relay.clients[0]"
	var c RelayClient
	l.value(n, reflect.ValueOf(&c).Elem(), "", path)
	if len(l.problems) > 0 {
		return nil
	}
	l.checkRelayClient(&c, path)
	_, err := policy.New(policy.Settings{Relay: policy.RelaySettings{Clients: []policy.RelayClient{{Name: c.Name, Networks: c.Networks, Password: string(c.Password)}}}})
	l.Report("", err)
	return c.Networks
}
