package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"sluice/cluster"
	"sluice/cluster/persist"
	"sluice/daemon/site"
	"sluice/policy/problem"
)

// redisProblems returns the faults of Redis for the status page.
func (d *pod) redisProblems() (all []problem.Problem) {
	for _, f := range d.RedisFaults() {
		all = append(all, problem.Problem{
			Code: problem.RedisFailing, Subject: f.What, Since: f.Since,
			What: f.What, Remedy: fmt.Sprintf("%s Since %s: %s", f.Remedy, f.Since.UTC().Format("15:04 UTC"), f.Reason),
		})
	}
	return all
}

// redisFailure says why a request to Redis has just failed.
func (d *pod) redisFailure() string {
	if faults := d.RedisFaults(); len(faults) > 0 {
		return fmt.Sprintf("%v: %s", cluster.ErrRedis, faults[0].Reason)
	}
	return cluster.ErrRedis.Error()
}

// pingRedis returns an error if there is a Redis and it does not answer. It is for commands that use
// look-ups of sessions, which go on without an answer.
func (d *pod) pingRedis(ctx context.Context) error {
	_, _, err := d.Lookup(ctx, listRegister, [16]byte{})
	return err
}

// statusFor returns the HTTP status for a command's error: 503 if Redis or the stores have failed, else usual.
func statusFor(err error, usual int) int {
	if errors.Is(err, cluster.ErrRedis) || errors.Is(err, persist.ErrNotSaved) {
		return http.StatusServiceUnavailable
	}
	return usual
}

// missingPodsRemedy says what to do if there are fewer pods than expected.
func missingPodsRemedy(conf site.Config) string {
	if len(conf.Cluster.Peers) == 0 {
		return "The others were killed, or have lost Redis. Start them again; if they are not needed, this ends after 15 minutes."
	}
	return "Find out why the others do not start, or remove their names from cluster.peers."
}
