package daemon

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster/store/storemark"
	"sluice/config/settings"
	"sluice/config/tenant/audit"
	"sluice/policy/problem"
)

func formatMinute(t time.Time) string { return t.UTC().Format("2 January 15:04 UTC") }

// reportDoubts adds what the pod does not believe of its clock and its stores.
func (st *storeStatus) reportDoubts(r *report) {
	const (
		confirmClock  = `If it is wrong, correct it: nothing else is needed. If it is right, run "sluice confirm clock".`
		confirmStores = `run "sluice confirm stores". See docs/backup.md.`
	)
	switch doubt := st.clock.Doubt(); {
	case doubt > 0:
		r.say(problem.ClockJumped, "", "Sluice may also have been off for that long. Meanwhile nothing expires, and mail flows. "+confirmClock, "The clock has jumped ahead by %s", describeSpan(doubt))
	case doubt < 0:
		r.say(problem.ClockJumped, "", "Changes and stored mail are dated by the later time, and mail flows. "+confirmClock, "The clock is behind by %s, compared with the latest time that Sluice has seen", describeSpan(-doubt))
	}
	for _, s := range st.marks.Stores() {
		state := s.State()
		if state.New {
			r.say(problem.StoreNew, s.Name(), `Sluice does not rely on it until the other stores' data has been copied to it. That happens by itself once all stores answer.`,
				"The store %s is new", s.Name())
		}
		if !state.Lost.IsZero() {
			r.say(problem.StoreLost, s.Name(), "It was emptied, or its disk is no longer mounted. Quarantined mail, copies and spooled mail are missing unless another store has them. "+
				"Stop Sluice, and mount the disk or restore a backup. To go on without, "+confirmStores,
				"The store %s has lost its objects, as was noticed at %s", s.Name(), formatMinute(state.Lost))
		}
		if !state.Restored.IsZero() {
			what := "The store " + s.Name() + " was put back from a copy"
			if !state.Copied.IsZero() {
				what += " of about " + formatMinute(state.Copied)
			}
			r.say(problem.StoreRestored, s.Name(), st.describeReturn()+" When you have checked all this, "+confirmStores, "%s", what)
		}
	}
	if stores := st.marks.Stores(); len(stores) > 0 && !stores[0].State().Empty.IsZero() {
		st.reportEmptyStart(r)
	}
}

// reportEmptyStart says what the site lacks because all stores were empty. At what looks like a first start, it does so
// only if mail could wait or reach a language model.
func (st *storeStatus) reportEmptyStart(r *report) {
	var loss, effect string
	switch {
	case st.mayLackTenants():
		loss, effect = "any tenants that were added in the console or by the API are missing", "mail for those tenants waits at its senders meanwhile"
	case st.site.HasModel():
		loss, effect = "it knows of no tenants who have turned the language model off in the console", "the model reads their mail meanwhile"
	case st.expectsData.Load():
		loss, effect = "lists, settings and mail that were stored are missing", "mail is judged without those lists and settings meanwhile"
	default:
		return
	}
	if slices.Contains(st.site.Installation().ShadowInForce, "shadow") {
		loss += `. Protection is off, as the configuration has "shadow: true"`
	}
	r.say(problem.StoreEmpty, "", "That is normal at the first start. Otherwise stop Sluice and mount the disk: "+effect+`. To go on without, run "sluice confirm stores".`,
		"The stores were empty when Sluice started, so %s", loss)
}

// noteStart decides whether the stores should have had data. A first store gets it from the older process, or from older
// pods with another configuration. Pods with the same one have the same stores, so they prove nothing.
func (st *storeStatus) noteStart(takesOver, isSameConfig bool, k *keeper) {
	isSupplied := takesOver || !isSameConfig && k != nil && k.inherited.Load()
	st.expectsData.Store(st.isOldSite && !isSupplied)
}

// firstStartTime is how long after the last edit of the configuration a start may be the first with its stores: 1 hour.
const firstStartTime = time.Hour

// isConfigOld reports whether the configuration file is too old for a first start. Sluice writes nothing outside its
// stores, so there is no other sign of an earlier one.
func isConfigOld(path string, now time.Time) bool {
	info, err := os.Stat(path)
	return err == nil && now.Sub(info.ModTime()) > firstStartTime
}

// isRestored reports whether a store was put back from a copy, and no operator has confirmed it yet.
func (st *storeStatus) isRestored() bool { return st.marks.HasComeBack(time.Time{}) }

func describeSpan(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%.0f days", d.Hours()/24)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	}
	return fmt.Sprintf("%.0f minutes", d.Minutes())
}

// mayLackTenants reports whether the site provisions tenants, and has none.
func (st *storeStatus) mayLackTenants() bool {
	if !st.site.Provisions() {
		return false
	}
	for range st.site.Book().All(settings.Tenant) {
		return false
	}
	return true
}

// mostNamed is how many tokens, or relay clients, a line of the status page names: 10.
const mostNamed = 10

// describeReturn says what a restored store has brought back.
func (st *storeStatus) describeReturn() string {
	text := "What was changed since then is undone: new tenants are gone, and erased mail and removed rights are back. Make those changes again."
	for _, kind := range []struct{ name, title string }{{settings.Token, "Tokens"}, {settings.Client, "Relay clients"}} {
		var names []string
		for r := range st.site.Book().All(kind.name) {
			names = append(names, strings.TrimPrefix(r.Owner, "tenant:")+"/"+r.Name)
		}
		slices.Sort(names)
		if len(names) > mostNamed {
			names = append(names[:mostNamed], fmt.Sprintf("and %d more", len(names)-mostNamed))
		}
		if len(names) > 0 {
			text += " " + kind.title + " in force: " + strings.Join(names, ", ") + "."
		}
	}
	if st.site.HasModel() {
		text += " The language model is not asked, as a tenant may have turned it off."
	}
	if st.shelving != nil {
		if n := st.shelving.spool.Status().Withheld; n > 0 {
			text += fmt.Sprintf(" Spooled messages that were restored: %d. They may have been delivered already, so they wait until you confirm.", n)
		}
	}
	return text
}

func (st *storeStatus) writeDoubtGauges(w io.Writer) {
	metrics.WriteGaugeFloat64(w, "sluice_clock_jump_seconds", st.clock.Doubt().Round(time.Second).Seconds())
	for _, s := range st.marks.Stores() {
		state := s.State()
		for _, doubt := range []struct {
			reason string
			holds  bool
		}{{"empty", !state.Empty.IsZero()}, {"lost", !state.Lost.IsZero()}, {"new", state.New}, {"restored", !state.Restored.IsZero()}} {
			writeFlag(w, fmt.Sprintf("sluice_store_in_doubt{store=%q,reason=%q}", s.Name(), doubt.reason), doubt.holds)
		}
	}
}

// serveConfirm takes an operator's word that the clock is right, or that the stores are as they should be.
func (st *storeStatus) serveConfirm(w http.ResponseWriter, r *http.Request) {
	confirm, said, doubted := st.marks.ConfirmClock, "The clock is confirmed: it is "+formatMinute(st.clock.Machine())+". What has expired by now is deleted.", st.clock.Doubt() != 0
	what := r.URL.Query().Get("what")
	switch what {
	case "clock":
	case "stores":
		confirm, said = st.marks.ConfirmStores, "The stores are confirmed. Their spooled mail is delivered."
		doubted = slices.ContainsFunc(st.marks.Stores(), func(s *storemark.Store) bool {
			state := s.State()
			return state != storemark.State{New: state.New}
		})
	default:
		answer(w, http.StatusBadRequest, "want what=clock or what=stores")
		return
	}
	if !doubted {
		answer(w, http.StatusOK, "This pod has nothing of the "+what+" to confirm.")
		return
	}
	err := confirm(r.Context())
	logCommand(st.site, r, audit.Change{Kind: "confirm", Name: what})
	if err != nil {
		answer(w, http.StatusServiceUnavailable, "not all stores have taken it, so it may be asked again: "+err.Error())
		return
	}
	answer(w, http.StatusOK, said)
}
