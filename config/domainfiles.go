package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"sluice/policy"
)

func namesFile(item string) bool { return strings.HasPrefix(item, listFile) }

// A domainReader reads the files among the domains of routes.
type domainReader struct {
	*File
	// holders has, for each domain so far, the path of the list whose file has it, or "" if a route names it itself.
	holders map[string]string
}

// expandDomainFiles replaces each file among the domains of routes by the domains in it.
func (l *File) expandDomainFiles() {
	hasFile := func(r Route) bool { return slices.ContainsFunc(r.Domains, namesFile) }
	if !slices.ContainsFunc(l.Routes, hasFile) {
		return
	}
	d := domainReader{l, map[string]string{}}
	for i := range l.Routes {
		for _, text := range l.Routes[i].Domains {
			if domain, err := parseListedDomain(text); err == nil {
				d.holders[domain] = ""
			}
		}
	}
	l.unexpanded = map[string][]string{}
	for i := range l.Routes {
		if hasFile(l.Routes[i]) {
			d.expandRoute(&l.Routes[i], itemPath("routes", i)+".domains")
		}
	}
}

// expandRoute puts the domains of a route's files behind its own. So its name, under which mail is spooled, does not
// change with a file.
func (d domainReader) expandRoute(r *Route, path string) {
	var own, read []string
	var ownAt, readAt []Position
	for _, item := range itemsOf(r.Domains, path) {
		if name, isFile := strings.CutPrefix(item.text, listFile); isFile {
			for _, domain := range d.readDomains(name, item.at) {
				read, readAt = append(read, domain), append(readAt, d.at(item.at))
			}
		} else {
			own, ownAt = append(own, item.text), append(ownAt, d.at(item.at))
		}
	}
	if len(own) == 0 {
		r.Name = nameOf(r)
	}
	d.unexpanded[path], r.Domains = r.Domains, append(own, read...)
	for i, at := range append(ownAt, readAt...) {
		d.where.set(itemPath(path, i), at)
	}
}

// readDomains returns those domains of the file at path that no route has yet.
func (d domainReader) readDomains(name, path string) (found []string) {
	list, isEmpty := parentPath(path), true
	d.readLines(func(line string) error {
		isEmpty = false
		domain, err := parseListedDomain(line)
		switch holder, isHeld := d.holders[domain]; {
		case err != nil:
			return err
		case holder != "" && holder != list:
			return fmt.Errorf("a file of the route at %s has this domain too", d.at(holder))
		case isHeld:
			return nil
		}
		d.holders[domain], found = list, append(found, domain)
		if !strings.ContainsAny(domain[1:], ".:") && domain != "localhost" {
			return entryDoubt("a name without a dot is taken as a domain; remove it if it is a heading")
		}
		return nil
	}, name, path)
	if isEmpty && !d.Faulty(path) {
		d.Errorf(path, "%s has no domain; if an export has failed, mail for its domains would not arrive", name)
	}
	return found
}

// parseListedDomain returns "y.test" or ".y.test" in the form in which policy compares it.
func parseListedDomain(text string) (string, error) {
	if text == "*" {
		return "", errors.New(`"*" would take mail for every domain, and cannot stand in a file`)
	}
	if strings.ContainsAny(text, " \t,;|\"") {
		return "", errors.New("want one domain on each line, without quotes or further columns")
	}
	parent, isBelow := strings.CutPrefix(text, ".")
	domain, err := policy.NormalDomain(parent)
	if isBelow {
		domain = "." + domain
	}
	return domain, err
}
