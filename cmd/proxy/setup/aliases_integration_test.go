//go:build integration

package setup

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"sluice/test/smtptest"
)

// System users have a.test and b.test. At y.test, ann and bea are other people.
const (
	virtualTable = `v1@y.test ann
v2@b.test ann
v3@b.test bea
bea@a.test cleo@y.test
v4@y.test desk@y.test
desk dora@y.test
v5@b.test ann@localhost
v6@y.test eva+shop@z.test
eva@z.test eva@z.test
@z.test ann@y.test
v7@y.test ann@y.test
V7@y.test bea@y.test
v8@y.test s1@a.test
`
	systemTable = "s1: ann\ns2: v7@y.test\ns3: bea\ns4: ann, bea\ns4: ann\ns5: s1\ns6: ann@localhost\nfay: fay\ns7: fay\ns8: bea@a.test\nowner-s8: ann\n"
)

// startAliasingPostfix returns a Postfix that only logs where mail ends, and what setup reads of it.
func startAliasingPostfix(t *testing.T, origin string) (*smtptest.Postfix, *postfix) {
	h := ThisHost()
	server := smtptest.StartPostfix(t, smtptest.PostfixOptions{
		Settings: map[string]string{
			"myorigin": origin, "myhostname": "mx.y.test", "mydestination": "a.test, b.test, $myhostname, localhost", "recipient_delimiter": "+",
			"virtual_mailbox_domains": "y.test, z.test", "virtual_alias_maps": "hash:$config_directory/virtual", "alias_maps": "hash:$config_directory/aliases",
			"virtual_transport": "discard:virtual", "mailbox_transport": "discard:system", "default_transport": "discard:far",
		},
		Prepare: func(folder string) {
			h.Run = func(ctx context.Context, _ *syscall.Credential, program string, args ...string) (string, error) {
				out, err := exec.CommandContext(ctx, smtptest.NeedPeer(t, program), append([]string{"-c", folder}, args...)...).Output()
				return string(out), err
			}
			master, _ := os.ReadFile(folder + "/master.cf") // without it Postfix does not start
			for name, text := range map[string]string{
				"virtual": virtualTable, "aliases": systemTable, "mailname": "Y.test \nb.test\n", "master.cf": string(master) + "local unix - n n - - local\n",
			} {
				if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			for program, name := range map[string]string{"postmap": "/virtual", "postalias": "/aliases"} {
				if _, err := h.Run(t.Context(), nil, program, "hash:"+folder+name); err != nil {
					t.Fatal(program, err)
				}
			}
		},
	})
	return server, readPostfix(t.Context(), h)
}

var delivery = regexp.MustCompile(`discard\[.* to=<(([^+@]+)[^@]*@([^>]+))>, (?:orig_to=<([^>]+)>)?.*status=sent \((\w+)\)`)

func TestAliasesEndWherePostfixDelivers(t *testing.T) {
	t.Parallel()
	for name, origin := range map[string]string{
		"host": "$myhostname", "local": "A.test", "virtual": "$mydomain", "file": "$config_directory/mailname", "far": "far.test", "localhost": "localhost",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server, read := startAliasingPostfix(t, origin)
			aliases := (&Plan{isBehind: true, postfix: read, domains: read.domains}).listAliases()
			if (aliases["s1@b.test"] == "") != (name == "far") || aliases["s2@a.test"] == "" || aliases["v5@b.test"] == "" {
				t.Errorf("taken: %v", aliases)
			}
			c, sent := smtptest.Dial(t, server.Addr), map[string]bool{}
			c.Hello()
			for alias, mailbox := range aliases {
				sent[alias], sent[mailbox] = true, true
			}
			for to := range sent {
				c.Envelope("a@x.test", to)
				c.Data("Subject: Hello\r\n\r\n")
			}
			c.Quit()
			server.AwaitQuiet()
			people := map[string]string{}
			smtptest.Await(t, smtptest.Patience, "all deliveries in the log", func() bool {
				clear(people)
				for _, m := range delivery.FindAllStringSubmatch(strings.ToLower(server.Log()), -1) {
					to, user, domain, original, transport := m[1], m[2], m[3], m[4], m[5]
					if transport == "system" {
						domain = transport
					}
					people[cmp.Or(original, to)] += user + "@" + domain + " "
				}
				return len(people) >= len(sent)
			})
			for alias, mailbox := range aliases {
				if people[alias] == "" || people[alias] != people[mailbox] {
					t.Errorf("%s goes to %q, but %s to %q", alias, people[alias], mailbox, people[mailbox])
				}
			}
		})
	}
}
