package site

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

func TestSaveNamesLowerLevelsWithTheirOwnValue(t *testing.T) {
	const spam, digest = "/settings/tenant:x?section=spam", "/settings/tenant:x?section=digest"
	withAdmin(t, func(l *life, it string, _ *int) {
		written := `{name: x, mailboxes: {bea@a.test: {subject_mark: "[b]", language: de}}, attachments: {ban: {extensions: [iso]}}, `
		l.pods[0].reload(l.load(strings.Replace(l.writeFile(), "{name: x, ", written, 1)))
		for _, request := range []string{
			`b.test {"thresholds": {"tag": 5}}`, `kim@a.test {"sensitivity": "relaxed", "digest": {"at": ["07:00"]}}`,
			`tenant:y {"thresholds": {"tag": 5}}`, `bob@y.test {"subject_mark": "[y]"}`, `jo@a.test {"thresholds": {"reject": 30}}`,
			`lea@a.test {"language": "it"}`, `eve@y.test {"language": "it", "sensitivity": "strict"}`,
		} {
			l.must(operatorToken, "PATCH /settings/"+request, nil)
		}
		want := func(key, path, form, names string) {
			t.Helper()
			fields, _ := url.ParseQuery(form)
			page := l.browse(key, path, fields)
			l.wantWords(page, "Saved for")
			if m := regexp.MustCompile(`which comes first: (.*)\.</p>|\z`).FindStringSubmatch(page); m[1] != names {
				t.Errorf("%s names %q, want %q", form, m[1], names)
			}
		}
		want(it, spam, "tag=4", "b.test")
		want(it, "/settings/a.test?section=spam", "tag=3", "")
		want(it, spam, "subject_mark=[x]", beaAt)
		want(it, "/settings/tenant:x/advanced", "sensitivity=strict", kim)
		want(it, digest, "digest=09:00", kim)
		want(it, digest, "language=fr", beaAt+", lea@a.test")
		link, _ := l.anyPod().console.SignInLink("operator", "")
		want(l.anyPod().open(link), "/rules/tenant:", "setting=attachments&default=true&ban.extensions=img", "x")

		l.must(it, editX+`{"add": ["jo@a.test"]}`, nil)
		l.wantWords(l.rename(it, "jo@a.test", "joy@a.test"), "Renamed")
		want(it, spam, "reject=21", "joy@a.test")

		for i := range 9 {
			l.must(it, fmt.Sprintf(`PATCH /settings/u%d@a.test {"thresholds": {"reject": 30}}`, i), nil)
		}
		want(it, spam, "reject=20", "joy@a.test, u0@a.test, u1@a.test, u2@a.test, u3@a.test, …")
	})
}

func TestThresholdsInTheWayAreNamed(t *testing.T) {
	withAdmin(t, func(l *life, it string, _ *int) {
		for _, owner := range []string{"b.test", kim} {
			l.must(it, "PATCH /settings/"+owner+` {"thresholds": {"tag": 2, "reject": 9}}`, nil)
			l.must(it, "PATCH /settings/"+owner+` {"thresholds": {"tag": null}}`, nil)
			l.wantWords(l.browse(it, "/settings/tenant:x?section=spam", url.Values{"tag": {"9.5"}}), "Below thresholds.tag, together with the own thresholds of "+owner+".")
			l.must(it, "PATCH /settings/"+owner+` {"thresholds": null}`, nil)
		}
	})
}
