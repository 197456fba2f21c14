package settings

import (
	"time"

	"sluice/console/internal/web"
	"sluice/internal/tenant/group"
	"sluice/policy"
	"sluice/tracking"
)

// A comparison shows what other thresholds would have done with the mail of the last days.
type comparison struct {
	Since    time.Time             `json:"since"`
	Messages int                   `json:"messages"`
	Before   map[policy.Action]int `json:"before"` // messages by action
	After    map[policy.Action]int `json:"after"`
	Changed  []difference          `json:"changed"`          // the newest messages with another action
	Silent   []string              `json:"silent,omitempty"` // pods that did not answer: their mail is not counted
}

// A difference is one message that would have got another action.
type difference tracking.Change

func (c *Pages) whatIf(q *web.Call) (any, error) {
	var in struct {
		Owner      string            `json:"owner"`
		Thresholds policy.Thresholds `json:"thresholds"`
	}
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	owner, err := c.rights.Owner(q.Who, in.Owner)
	if err != nil {
		return nil, err
	}
	if c.rights.Over(q.Who, owner) < web.Admin {
		return nil, web.ErrForbidden
	}
	return c.compare(q, owner, in.Thresholds)
}

func (c *Pages) compare(q *web.Call, owner string, t policy.Thresholds) (*comparison, error) {
	if group.IsOwner(owner) {
		return nil, web.BadInput("thresholds", "Past mail is not recorded by group, so this cannot be tried out.")
	}
	t = web.Overlay(c.setup.InForce(owner).Thresholds, t)
	if err := inOrder(t); err != nil {
		return nil, err
	}
	found := c.Mail.WhatIf(q.Context(), owner, t)
	with := &comparison{found.Since, found.Messages, found.Before, found.After, make([]difference, len(found.Changed)), nil}
	for _, p := range found.Pods {
		if !p.OK {
			with.Silent = append(with.Silent, p.Name)
		}
	}
	for i, d := range found.Changed {
		with.Changed[i] = difference(d)
	}
	return with, nil
}
