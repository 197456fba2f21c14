package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/console/backend"
	"sluice/console/oidc"
	"sluice/mail/wire"
	"sluice/quarantine/vault"
	"sluice/test/oidctest"
	"sluice/test/proxytest"
)

// A trailReader has the lines of a world's trail, in which "ann@school.test" stands as "#ann".
type trailReader struct {
	t    testing.TB
	out  proxytest.LogBuffer
	read int
}

func (w *world) followTrail() *trailReader {
	r := &trailReader{t: w.t}
	privacy := audit.Privacy{Level: "pseudonym", ClientIP: "full", AppendAddress: func(b []byte, p wire.Path) []byte { return append(b, "#"+p.Local()...) }}
	w.setSite(fixedTrail{w.Site, audit.New(audit.Config{Out: &r.out, Format: "json", Now: w.now, Privacy: func() audit.Privacy { return privacy }})})
	return r
}

type fixedTrail struct {
	backend.Site
	trail *audit.Trail
}

func (f fixedTrail) Trail() *audit.Trail { return f.trail }

// next returns the new lines, each as its values with "|" between them.
func (r *trailReader) next() (all []string) {
	fresh := r.out.String()[r.read:]
	r.read += len(fresh)
	for line := range strings.Lines(fresh) {
		var fields map[string]any
		if json.Unmarshal([]byte(line), &fields) != nil || strings.Contains(line, "@") || fields["peer"] != "192.0.2.1:1234" {
			r.t.Errorf("a line is %s", line)
		}
		var values []string
		for _, key := range []string{"msg", "who", "role", "tenant", "way", "owner", "kind", "name", "before", "after", "id", "ok", "entries"} {
			if value, has := fields[key]; has {
				values = append(values, fmt.Sprint(value))
			}
		}
		all = append(all, strings.Join(values, "|"))
	}
	return all
}

func (r *trailReader) want(lines ...string) {
	r.t.Helper()
	if got := r.next(); !slices.Equal(got, lines) {
		r.t.Errorf("the trail has %q, want %q", got, lines)
	}
}

func TestEveryChangeByEveryWayIsOneLine(t *testing.T) {
	w, browsers, link := newGateWorld(t)
	trail := w.followTrail()
	for _, c := range trials {
		for way, try := range ways {
			for _, letter := range "ot" {
				w.begin()
				if try(browsers[letter], c, link) == nil {
					continue
				}
				w.pass(time.Minute) // not for each way, or the sessions would end
				lines := trail.next()
				record, _ := w.book.Get(c.owner, c.kind, c.name)
				saved := slices.DeleteFunc(slices.Clone(lines), func(l string) bool {
					return !strings.Contains(l, "|"+c.kind+"|") || !strings.HasSuffix(l, "|true") || strings.HasSuffix(l, "||true")
				})
				switch made := record.Value == c.value; {
				case made && len(saved) != 1, !made && len(saved) > 0:
					t.Errorf("%c by %s: %v: made %t, and the trail has %q", letter, way, c.change(), made, lines)
				case !made && letter == 't' && (way == "JSON" || way == "form") && (len(lines) != 1 || !strings.HasSuffix(lines[0], "|false")):
					t.Errorf("by %s: %v is refused, and the trail has %q", way, c.change(), lines)
				}
			}
		}
	}
}

func TestTrailOfChanges(t *testing.T) {
	w := newSignOnWorld(t)
	it, ops := w.as("user", "it@school.test"), w.stranger()
	ops.token = "r00t"
	trail := w.followTrail()
	patch := func(v *visitor, body string) { v.send("PATCH", "/settings/tenant:school", body) }
	const by = "change|#it|school|tenant:school|"
	patch(it, `{"thresholds": {"reject": 50}}`)
	patch(it, `{"thresholds": {"reject": 50}}`)
	patch(it, `{"thresholds": {"reject": 60}}`)
	patch(it, `{"thresholds": {"reject": "x"}}`)
	trail.want(by+"threshold|reject||50|true", by+"threshold|reject|50|60|true")

	aliases := map[string]string{}
	for i := range 21 {
		aliases[fmt.Sprint("a", i, "@school.test")] = ann
	}
	many, _ := json.Marshal(aliases)
	patch(it, `{"admins": ["tom@school.test"], "aliases": `+string(many)+`}`)
	trail.want(by+"alias||||true|21", by+"admin|#tom||yes|true")

	s := w.file["school"]
	s.CA = strings.Repeat(s.CA, 15) // several records
	patch(it, `{"oidc": `+s.Text()+`}`)
	patch(ops, `{"oidc": `+s.Text()+`}`)
	s.Required = oidc.Staff
	patch(ops, `{"oidc": `+s.Text()+`}`)
	trail.want(by+"oidc||||false", "change|root|school|tenant:school|oidc|||(hidden)|true", "change|root|school|tenant:school|oidc||(hidden)|(hidden)|true")

	it.send("POST", "/mailboxes/tenant:school", `{"add": [{"address": "new@school.test", "role": "helpdesk", "addresses": ["old@school.test"]}]}`)
	trail.want(by+"mailboxes|#new||helpdesk|true", by+"mailboxes|#old||#new|true")

	w.book.fails = settings.ErrNotSaved
	patch(it, `{"thresholds": {"reject": 70}}`)
	trail.want()
}

func TestTrailOfSignIns(t *testing.T) {
	w := newSignOnWorld(t)
	trail := w.followTrail()
	const it = "it@school.test"
	w.signOn(it, "school")
	w.byMail(it)
	w.as("helpdesk", "clinic")
	trail.want("sign_in|#it|admin|school|issuer|true", "sign_in|#it|admin|school|mail|true", "sign_in|sluice console|helpdesk|clinic|host|true")
	w.require("school", oidc.Staff)
	w.byPortal(t, it)
	trail.want("change|root|school|#it|sign_in|#it||yes|true", "sign_in|#it|user|school|portal|true")
	v := w.stranger()
	v.get(w.approve(v, "/login", ann, "school", oidctest.Claims{"email": "dr@clinic.test"}))
	trail.want("sign_in|#dr||clinic|issuer|false")
	w.require("school", oidc.Everybody)
	for i := range 50 {
		v.press("/login", "address", fmt.Sprint("guess", i, "@school.test"), "by", "mail")
		v.get("/oidc?state=none")
		v.get("/login/forged")
		v.send("PATCH", "/settings/tenant:school", "{}")
	}
	trail.want("sign_in|#guess0||school|mail|false")
}

func TestTrailOfAccess(t *testing.T) {
	w := newStocked(t)
	id := w.put(vault.Copy, ann, "Dismissal")
	it, hers := w.as("user", "it@school.test"), w.as("user", ann)
	trail := w.followTrail()
	for _, v := range []*visitor{hers, it} {
		for _, path := range []string{"/copies/" + id + "?", "/copies/" + id + "?", "/copies/" + id + "/message?", "/copies?q=lighthouse&"} {
			v.wantStatus(http.StatusOK, path+"rcpt="+ann)
		}
		v.send("POST", "/copies/restore", `{"rcpt": "`+ann+`", "ids": ["`+id+`"]}`)
	}
	it.send("DELETE", "/vault/"+ann, "")
	const by = "access|#it|school|#ann|"
	trail.want(by+"read|"+id, by+"read|"+id, by+"download|"+id, by+"search|", by+"restore|"+id, by+"erase|", "change|#it|school|#ann|sign_out|#ann||yes|true")
}

func TestTrailOfRefusedAccess(t *testing.T) {
	w := newWorld(t)
	it := w.as("user", "it@school.test")
	trail := w.followTrail()
	for path, kind := range map[string]string{"": "read", "/message": "download"} {
		if r := it.send("GET", "/quarantine/1"+path+"?rcpt=bob@clinic.test", ""); r.Code != 404 {
			t.Errorf("%s: %d", kind, r.Code)
		}
		trail.want("access|#it|clinic|#bob|" + kind + "||false")
	}
}
