package main

import (
	"time"

	"sluice/console"
)

// pluginProblems returns the modules that fail, for the status page.
func (l *loaded) pluginProblems(now time.Time) (all []console.Problem) {
	for _, p := range l.built.Plugins.Problems(now) {
		all = append(all, console.Problem{
			What: p.What, Soon: !p.Down,
			Remedy: "Mail that it could not check is treated as its on_failure says. \"sluice scan --config\" with such a message shows the module's own errors.",
		})
	}
	return all
}
