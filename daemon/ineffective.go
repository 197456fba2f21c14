package daemon

import (
	"fmt"
	"strings"

	"sluice/config/ineffective"
	"sluice/daemon/process"
	"sluice/daemon/site"
	"sluice/policy"
	"sluice/policy/problem"
)

// listIneffective returns the settings that are not in force in this pod.
func listIneffective(here *site.Site, sockets []*process.Socket, isAsked bool) (all []ineffective.Setting) {
	state := here.State()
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
			Owner: policy.Everybody, Key: key, Path: key, IsIdle: true,
			Reason: "systemd's socket for " + served + " is served in its place; write that address, or change or disable the socket unit and restart",
		})
	}
	return append(all, here.ListAllIneffective(isAsked)...)
}

// mostAdvised is how many settings that are not in force the status names: 10.
const mostAdvised = 10

// reportIneffective puts the list into the status.
func reportIneffective(here *site.Site, sockets []*process.Socket, r *report) {
	for _, note := range here.Config().Locate(listIneffective(here, sockets, !r.isTimed), nil, mostAdvised) {
		text, isIdle := strings.CutPrefix(note.Text, ineffective.IdlePrefix)
		name, reason, hasReason := strings.Cut(strings.TrimPrefix(text, ineffective.NotePrefix), ": ")
		remedy := `"sluice reload" lists them.`
		if hasReason {
			remedy = fmt.Sprintf("%s: %s.", note.At, reason)
		}
		if isIdle {
			r.say(problem.SettingIneffective, note.Text, remedy, "Not in force: %s", name)
		} else {
			r.say(problem.SettingDoubtful, note.Text, remedy, "Check %s", name)
		}
	}
}
