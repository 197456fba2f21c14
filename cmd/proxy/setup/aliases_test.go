package setup

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestSetupTakesTheAliasesOfOnePerson(t *testing.T) {
	h := newHost(t)
	if _, err := fmt.Sscanf(h.server, "127.0.0.1:%d", &h.PostfixPort); err != nil {
		t.Fatal(err)
	}
	h.installPostfix(h.server + " inet n - y - - smtpd -o " + trustSluice + "\n")
	h.taken = nil
	h.outputs["postconf -x"] += "alias_maps = hash:/a, nis:mail.aliases\n"
	h.outputs["postmap -s hash:/v"] += "boss@y.test\tlee\nmoved\tann@y.test\n@other.test\tann@y.test\nown@other.test\town@other.test\nvia@y.test\town@other.test\n"
	h.outputs["postalias -s hash:/a"] = strings.ReplaceAll("@: @\nann.lee: ann\nlee: Ann.Lee\nmoved: cleo\nold: moved\nteam: ann,cleo\nall: team\npostmaster: root\n"+
		"rt: |/bin/rt\nnull: /dev/null\nlist: :include:/l\nfar: x@far.test\nnear: far\na: b\nb: a\ncleo: cleo\n", ": ", ":\t")
	h.mustSetup(Answers{Domains: []string{"y.test"}, Store: storeNothing}, true, "")
	want := map[string]string{
		"info@y.test": "ann@y.test", "boss@y.test": "ann@mx.y.test", "via@y.test": "own@other.test", "moved@mx.y.test": "ann@y.test",
		"ann.lee@mx.y.test": "ann@mx.y.test", "lee@mx.y.test": "ann@mx.y.test", "old@mx.y.test": "cleo@mx.y.test",
	}
	if got := h.load(); !maps.Equal(got.Aliases, want) || !got.AliasesAtServer {
		t.Errorf("aliases %v, at the server: %t", got.Aliases, got.AliasesAtServer)
	}
	wantWords(t, h.readReport(), "7 imported, each for one mailbox")
}

func TestSetupTakesNoAliasesBesideATableInLDAP(t *testing.T) {
	h := newHost(t)
	h.installPostfix("")
	h.outputs["postconf -x"] += "alias_maps = ldap:/l\n"
	wantWords(t, h.mustSetup(Answers{Domains: []string{"y.test"}, Store: storeNothing}, false, ""), "none imported")
}
