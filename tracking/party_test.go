package tracking

import (
	"slices"
	"testing"
	"time"

	"sluice/test/smtptest"
)

func TestAliasesWidenOnlyTheSearchTerm(t *testing.T) {
	const ann = "ann@school.test"
	c := clock{at: noon}
	logs, _ := pods(Config{Now: c.now}, "pod-1", "pod-2")
	for _, name := range []string{"ann", "lee", "left", "tom"} {
		logs[1].ring.Add(&Outcome{ID: name, Time: noon, Tenant: "school", From: "pat@x.test", Verdict: "delivered", To: []Recipient{{Address: name + "@school.test", Code: 250}}})
	}
	logs[0].ring.config.TenureOf = func(owner string) *Tenure {
		return map[string]*Tenure{"left@school.test": {"school", noon.Add(time.Hour)}}[owner]
	}
	aliasesOf := func(address string) []string {
		return map[string][]string{ann: {"lee@school.test", "left@school.test"}}[address]
	}
	for _, c := range []struct {
		q    Query
		want []string
	}{
		{Query{Owners: everybody, Rcpt: ann}, []string{"lee", "ann"}},
		{Query{Owners: everybody, Addresses: []string{"pat@x.test", ann}}, []string{"lee", "ann"}},
		{Query{Owners: everybody, From: ann}, nil},
		{Query{Owners: []string{ann}, Rcpt: ann}, []string{"ann"}},
		{Query{Owners: []string{"tenant:clinic", "tom@school.test"}, Rcpt: ann}, nil},
	} {
		c.q.AliasesOf = aliasesOf
		found, err := logs[0].Search(t.Context(), c.q)
		var got []string
		for _, o := range found.Mail {
			got = append(got, o.ID)
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%+v finds %q, want %q: %v", c.q, got, c.want, err)
		}
	}
}

func TestListsBeginWithTheHistory(t *testing.T) {
	smtptest.Bubble(t, func(t *testing.T) {
		used := newDepot("eu")
		all := manyDays(used)
		for d, want := range map[*depot]time.Time{newDepot("new"): noon, used: all[len(all)-1].Time} {
			r, err := podOn(runningFrom(noon), d).Search(t.Context(), Query{Owners: everybody, Rcpt: "nobody@school.test", Attempts: true})
			if err != nil || !r.Since.Equal(want) {
				t.Errorf("since %v, want %v: %v", r.Since, want, err)
			}
		}
	})
}
