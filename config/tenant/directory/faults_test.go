package directory

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"sluice/test/smtptest"
)

func hosts(all ...string) func(context.Context, string) ([]netip.Addr, error) {
	return func(context.Context, string) (ips []netip.Addr, _ error) {
		for _, text := range all {
			ips = append(ips, netip.MustParseAddr(text))
		}
		return ips, nil
	}
}

// A reply is a scripted server's answer to one search.
type reply struct {
	net.Conn
	id   int64
	page int // from 0, of all searches on the connection
}

// scripted returns a Dialer for a server in memory that accepts any bind, and answers each search by f.
func scripted(f func(reply)) Dialer {
	settings := smtptest.TheCA().ServerConfig("dc.test")
	return func(context.Context, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go func() {
			defer theirs.Close()
			for a := (reply{Conn: tls.Server(theirs, settings)}); ; {
				request, err := ber.ReadPacket(a)
				if err != nil {
					return
				}
				if a.id = request.Children[0].Value.(int64); request.Children[1].Tag == ldap.ApplicationBindRequest {
					a.send(result(ldap.ApplicationBindResponse, 0))
					continue
				}
				f(a)
				a.page++
			}
		}()
		return ours, nil
	}
}

func packet(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
	for _, child := range children {
		p.AppendChild(child)
	}
	return p
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func result(tag ber.Tag, code int) *ber.Packet {
	return packet(ber.ClassApplication, tag, ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text("about secret@school.test"))
}

func (a reply) send(parts ...*ber.Packet) bool {
	id := ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagInteger, a.id, "")
	_, err := a.Write(packet(ber.ClassUniversal, ber.TagSequence, append([]*ber.Packet{id}, parts...)...).Bytes())
	return err == nil
}

// entry sends the entry cn=NAME with the address NAME@school.test, and further names and values of attributes.
func (a reply) entry(name string, more ...string) bool {
	attributes := packet(ber.ClassUniversal, ber.TagSequence)
	for more = append(more, "mail", name+"@school.test"); len(more) > 0; more = more[2:] {
		attributes.AppendChild(packet(ber.ClassUniversal, ber.TagSequence, text(more[0]), packet(ber.ClassUniversal, ber.TagSet, text(more[1]))))
	}
	return a.send(packet(ber.ClassApplication, ldap.ApplicationSearchResultEntry, text("cn="+name), attributes))
}

// end ends a page. With a cookie, another follows.
func (a reply) end(cookie string) {
	a.send(result(ldap.ApplicationSearchResultDone, 0), packet(ber.ClassContext, 0, (&ldap.ControlPaging{Cookie: []byte(cookie)}).Encode()))
}

func TestFaultsDiscardTheReading(t *testing.T) {
	smtptest.Long(t)
	for want, fault := range map[string]func(reply){
		"closed the connection": func(a reply) { a.Conn.(*tls.Conn).NetConn().Close() },
		"cut off":               func(a reply) { a.Close() },
		"is not LDAP":           func(a reply) { _, _ = io.WriteString(a, "\x30\x02\x04\x05hello") },
		"or is not LDAP":        func(a reply) { a.send(result(ldap.ApplicationSearchResultDone, 0)) }, // it has forgotten the pages
		`"Busy" (51)`:           func(a reply) { a.send(result(ldap.ApplicationSearchResultDone, ldap.LDAPResultBusy)) },
		"no answer within 30 s": func(reply) {},
		"more than 2 minutes":   func(a reply) { time.Sleep(answerTime - time.Second); a.end("more") },
		"does not end":          func(a reply) { a.end("more") },
		"more addresses":        func(a reply) { a.entry("tom", "proxyAddresses;range=0-1499", "smtp:t@school.test"); a.end("") },
		"more than 32 MiB": func(a reply) {
			for a.entry("tom", "photo", strings.Repeat("x", 1<<20)) {
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			smtptest.Bubble(t, func(t *testing.T) {
				r, err := sourceAt("ldaps://dc.test").Read(t.Context(), scripted(func(a reply) {
					if a.entry("ann"); a.page == 0 {
						a.end("more")
					} else {
						fault(a)
					}
				}), school)
				if r != nil || !strings.Contains(fmt.Sprint(err), want) || strings.Contains(fmt.Sprint(err), "secret") {
					t.Errorf("%v, %v", r, err)
				}
				time.Sleep(answerTime) // the server ends
			})
		})
	}
}

// Active Directory sends the members of large groups in ranges, and empty pages, and an entry that changes twice.
func TestHabitsOfActiveDirectory(t *testing.T) {
	r, err := sourceAt("ldaps://dc.test").Read(t.Context(), scripted(func(a reply) {
		switch a.page {
		case 0:
			a.entry("ann", "proxyAddresses", "smtp:a.smith@school.test")
			a.entry("staff", "member;range=0-1499", "cn=ann")
			a.entry("board", "member", "cn=staff", "member", "cn=ann")
			a.entry("sales", "member;range=0-*", "CN=Ann")
			a.end("more")
		case 1:
			a.end("more")
		default:
			a.entry("ann", "proxyAddresses", "smtp:a.smith@school.test")
			a.end("")
		}
	}), school)
	if err != nil {
		t.Fatal(err)
	}
	if got := show(r.Mailboxes); got != "ann a.smith, board, sales >ann, staff" {
		t.Error(got)
	}
}
