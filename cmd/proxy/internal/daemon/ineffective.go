package daemon

import (
	"fmt"
	"strings"
	"sync/atomic"

	"sluice/cmd/proxy/internal/process"
	"sluice/cmd/proxy/internal/site"
	"sluice/config"
	"sluice/internal/problem"
	"sluice/internal/problem/ineffective"
	"sluice/policy"
)

// listIneffective returns the settings that are not in force in this pod.
func listIneffective(here *site.Site, state *site.State, sockets []*process.Socket) (all []ineffective.Setting) {
	for i, wanted := range listSockets(state.Config) {
		served := process.FindOtherAddress(sockets, wanted.Name, wanted.Address)
		if served == "" {
			continue
		}
		key := wanted.Name + ".address"
		if i < len(state.Config.Listeners) {
			key = fmt.Sprintf("listeners[%d].address", i)
		}
		all = append(all, ineffective.Setting{
			Owner: policy.Everybody, Key: key, Path: key,
			Reason: "systemd's socket for " + served + " is served in its place; write that address, or change or disable the socket unit and restart",
		})
	}
	return append(all, here.Review(state).List()...)
}

// mostAdvised is how many settings that are not in force the status names: 10.
const mostAdvised = 10

// ineffectiveAdvice puts the list into the status. To make it takes time for each tenant, so reports that nobody
// has asked for keep it while the State is the same.
type ineffectiveAdvice struct{ last atomic.Pointer[advisedState] }

type advisedState struct {
	state *site.State
	notes config.Problems
}

func (a *ineffectiveAdvice) report(here *site.Site, sockets []*process.Socket, r *report) {
	last, state := a.last.Load(), here.State()
	if last == nil || last.state != state || !r.isTimed {
		last = &advisedState{state, state.Config.Locate(listIneffective(here, state, sockets), nil, mostAdvised)}
		a.last.Store(last)
	}
	for _, note := range last.notes {
		r.say(problem.ConfigAdvice, note.Text, `"sluice reload" prints the list. See docs/reference/policy.md#settings-that-are-not-in-force.`,
			"%s%s (%s)", strings.ToUpper(note.Text[:1]), note.Text[1:], note.At)
	}
}
