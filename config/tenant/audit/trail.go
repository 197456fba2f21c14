package audit

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"time"
)

// Config has what a Trail needs. All fields are required.
type Config struct {
	// Out gets all lines of one event in one Write, and must not wait.
	Out io.Writer
	// Format and Program are the settings log.format and log.syslog_name.
	Format, Program string
	// Privacy returns the settings in force.
	Privacy func() Privacy
	Now     func() time.Time
}

// A Trail writes the lines. A nil Trail writes none.
type Trail struct {
	Config
	pod      string
	refusals refusals
}

// New returns a Trail.
func New(c Config) *Trail {
	pod, err := os.Hostname()
	if err != nil {
		pod = "localhost"
	}
	return &Trail{Config: c, pod: pod}
}

// A SignIn is the beginning of a session, or its refusal.
type SignIn struct {
	Role, Tenant, Way string
	OK                bool
	// Claimed is true if nothing proves who the Actor is.
	Claimed bool
}

// An Access is a visit to another's mail.
type Access struct{ Tenant, Owner, Kind, ID string }

// SignIn writes a line sign_in.
func (t *Trail) SignIn(by Actor, s SignIn) {
	if t == nil {
		return
	}
	fields := []any{"role", s.Role, "tenant", s.Tenant, "way", s.Way, "ok", s.OK}
	if s.OK {
		t.write("sign_in", by, fields)
		return
	}
	client := by.Who
	if s.Claimed {
		peer, _ := netip.ParseAddrPort(by.Peer)
		client = peer.Addr().String()
	}
	t.writeRefusal("sign_in", s.Way, client, by, fields)
}

// Access writes a line access.
func (t *Trail) Access(by Actor, a Access) {
	if t != nil {
		t.write("access", by, []any{"tenant", a.Tenant, "owner", a.Owner, "kind", a.Kind, "id", a.ID})
	}
}

// RefusedAccess writes a line access for mail that the actor may not read.
func (t *Trail) RefusedAccess(by Actor, a Access) {
	if t != nil {
		t.writeRefusal("access", "", by.Who+" "+a.Kind, by, []any{"tenant", a.Tenant, "owner", a.Owner, "kind", a.Kind, "id", a.ID, "ok", false})
	}
}

// Changed writes a line change for each of the changes that were saved together.
func (t *Trail) Changed(by Actor, changes ...Change) {
	if t == nil || len(changes) == 0 {
		return
	}
	lines := make([][]any, len(changes))
	for i, c := range changes {
		lines[i] = c.fields(true)
	}
	t.write("change", by, lines...)
}

// Refused writes a line change for a change that the actor may not make.
func (t *Trail) Refused(by Actor, c Change) {
	if t != nil {
		t.writeRefusal("change", "", by.Who+" "+by.Account+" "+c.Kind, by, c.fields(false))
	}
}

func (t *Trail) writeRefusal(msg, way, client string, by Actor, fields []any) {
	skipped, ok := t.refusals.admit(msg+way, client, t.Now())
	if skipped > 0 {
		fields = append(fields, "skipped", skipped)
	}
	if ok {
		t.write(msg, by, fields)
	}
}

// write writes lines, each given as keys and values.
func (t *Trail) write(msg string, by Actor, lines ...[]any) {
	var out bytes.Buffer
	now, privacy := t.Now(), t.Privacy()
	handler, at, prefix := slog.Handler(slog.NewTextHandler(&out, nil)), now, ""
	switch t.Format {
	case "json":
		handler = slog.NewJSONHandler(&out, nil)
	case "postfix":
		handler, at = slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: dropLevel}), time.Time{}
		prefix = fmt.Sprintf("%s %s %s/console[%d]: ", now.Format(time.Stamp), t.pod, t.Program, os.Getpid())
	}
	for _, fields := range lines {
		fields = slices.Concat([]any{"who", by.Who}, fields)
		if by.Account != "" {
			fields = append(fields, "account", by.Account)
		}
		for i := 1; i < len(fields); i += 2 {
			if text, is := fields[i].(string); is {
				fields[i] = privacy.clean(text)
			}
		}
		r := slog.NewRecord(at, slog.LevelInfo, msg, 0)
		r.Add(fields...)
		if peer := privacy.formatPeer(by.Peer); peer != "" {
			r.Add("peer", peer)
		}
		r.Add("pod", t.pod)
		out.WriteString(prefix)
		_ = handler.Handle(context.Background(), r) // a buffer takes all
	}
	_, _ = t.Out.Write(out.Bytes()) // Out counts what it loses
}

func dropLevel(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.LevelKey {
		return slog.Attr{}
	}
	return a
}
