package assemble

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"sluice/config"
	"sluice/filter"
	"sluice/filter/linklist"
	"sluice/mail/dnsname"
	"sluice/policy"
)

const (
	// mostLinkLists is the largest number of link lists: 16, since each link is looked up in each.
	mostLinkLists = 16
	// mostLinkEntries is the largest max_entries: 20 million, more than a list of the largest size can have.
	mostLinkEntries = 20_000_000
	// politePause is how often public lists let themselves be asked: every 5 minutes.
	politePause = 5 * time.Minute
)

// checkLinkLists sets l.LinkListSettings.
func (l *Loaded) checkLinkLists() {
	if len(l.LinkLists) > mostLinkLists {
		l.Errorf("link_lists", "more than %d lists", mostLinkLists)
	}
	for i, c := range l.LinkLists {
		path := fmt.Sprintf("link_lists[%d]", i)
		u := l.readLinkListURL(path, c.Preset, string(c.URL))
		if u == nil {
			continue
		}
		s := linklist.Settings{
			Name: cmp.Or(c.Name, l.nameLinkList(cmp.Or(c.Preset, dnsname.Fold(u.Hostname()), "file"))), URL: u, Every: c.Every, StaleAfter: c.StaleAfter,
			MostEntries: c.MaxEntries, MayShrink: c.MayShrink, RedirectHosts: foldHosts(c.RedirectHosts), Except: foldHosts(c.Except),
		}
		switch {
		case strings.Trim(c.Name, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "":
			l.Errorf(path+".name", `"name" may have only a-z, 0-9, ., _ and -`)
		case l.hasLinkList(s.Name):
			l.Errorf(path+".name", "another list has the name %q", s.Name)
		case slices.ContainsFunc(l.LinkListSettings, func(other linklist.Settings) bool { return other.URL.String() == u.String() }):
			l.Errorf(path, "another list has the same url")
		case s.MostEntries > mostLinkEntries:
			l.Errorf(path+".max_entries", `"max_entries": more than %d`, mostLinkEntries)
		}
		if ip, _ := netip.ParseAddr(u.Hostname()); u.Scheme != "file" && u.Hostname() != "localhost" && !ip.IsLoopback() && !ip.IsPrivate() {
			if u.Scheme == "http" {
				l.Warnf(path+".url", "without https, anybody on the way can change this list and read a key in its url")
			}
			if s.Every < politePause && !l.Faulty(path+".every") {
				l.Warnf(path+".every", "public lists block clients that ask more often than every %s", config.FormatDuration(politePause))
			}
		}
		l.LinkListSettings = append(l.LinkListSettings, s)
	}
}

// readLinkListURL returns the URL of the list at path, or reports why it has none.
func (l *Loaded) readLinkListURL(path, preset, text string) *url.URL {
	if preset != "" {
		at := slices.IndexFunc(linklist.Presets, func(p linklist.Preset) bool { return p.Name == preset })
		if at < 0 {
			var names []string
			for _, p := range linklist.Presets {
				names = append(names, p.Name)
			}
			l.Errorf(path+".preset", `"preset": want %s, got %q; other lists are named by url`, strings.Join(names, " or "), preset)
			return nil
		}
		text = cmp.Or(text, linklist.Presets[at].URL)
	}
	u, err := linklist.ParseURL(text)
	switch {
	case err == nil, l.Faulty(path + ".url"), l.Faulty(path + ".preset"):
	case text == "":
		l.Errorf(path, `a list needs "url" or "preset"`)
	default:
		l.Errorf(path+".url", `"url": %v`, err)
	}
	return u
}

// nameLinkList returns base, with a number if an earlier list has that name.
func (l *Loaded) nameLinkList(base string) string {
	name := base
	for n := 2; l.hasLinkList(name); n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	return name
}

func (l *Loaded) hasLinkList(name string) bool {
	return slices.ContainsFunc(l.LinkListSettings, func(s linklist.Settings) bool { return s.Name == name })
}

func foldHosts(hosts []config.HostName) (names []string) {
	for _, host := range hosts {
		names = append(names, dnsname.Fold(strings.TrimSuffix(string(host), ".")))
	}
	return names
}

// ReadLinkLists reads each link list once, for a command. Statuses of the result says how that went.
func (l *Loaded) ReadLinkLists(ctx context.Context) *linklist.Set {
	lists := new(linklist.Set)
	lists.Follow(ctx, l.LinkListSettings)
	lists.Stop()
	return lists
}

func (b *builder) buildLinkLists() []filter.Entry {
	if b.ListedLinks == nil || len(b.LinkListSettings) == 0 {
		return nil
	}
	inForce, ownHost := b.PolicyInForce, dnsname.Fold(string(b.Hostname))
	if inForce == nil {
		inForce = func() *policy.Snapshot { return b.Policy }
	}
	isOwn := func(tenant, domain string) bool {
		holder, ours := inForce().HolderOf(domain)
		return ours && holder == tenant || domain == ownHost
	}
	return []filter.Entry{{Module: linklist.Module{Lists: b.ListedLinks, Sites: b.KnownSites, IsOwn: isOwn}}}
}
