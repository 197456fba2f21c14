package site

import (
	"testing"

	"sluice/cluster"
	"sluice/config/settings"
	"sluice/daemon/assemble"
	"sluice/test/proxytest"
)

func TestAuthorsOfOlderRecords(t *testing.T) {
	conf, _ := assemble.Load(proxytest.GoodConfig(t, `aliases: {it@y.test: ann@y.test}
console:
  operators: [IT@y.test, root@y.test]
  tokens:
    - {name: root, token: operator-0123456789, role: operator}
    - {name: head, token: admin-0123456789, role: admin}
`))
	isOperator := Open(settings.Config{Pods: cluster.New(cluster.Config{})}, nil).operatorIn(conf)
	for who, want := range map[string]bool{
		"root": true, "root@y.test": true, "ann@y.test": true, CommandName: true, LinkName: true, "head": false, "bob@y.test": false, "gone": false,
	} {
		if isOperator(who) != want {
			t.Errorf("%s: want %v", who, want)
		}
	}
}
