package tenants

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"sluice/config/settings"
	"sluice/config/tenant/mailboxes"
	"sluice/console/internal/web"
	"sluice/policy"
	"sluice/policy/tenure"
)

// questionLimit is the number of questions that are shown. Others are found by an address.
const questionLimit = 200

// A questionPage asks who has a mailbox, where a tenant's list cannot tell.
type questionPage struct {
	Questions []tenure.Question `json:"questions"`
	Open      int               `json:"open"` // in the whole list
	More      bool              `json:"more"`

	Owner     string       `json:"-"`
	MayAnswer bool         `json:"-"`
	Returns   int          `json:"-"` // the open ones about the same address, which can be answered at once
	Latest    time.Time    `json:"-"` // of these
	Saved     *web.Note    `json:"-"`
	Wrong     *web.Failure `json:"-"`
}

// An answerRequest gives one answer to some questions: those with these IDs, or all open ones about the same address
// that were asked Until a time.
type answerRequest struct {
	Answer string    `json:"answer"`
	IDs    []string  `json:"ids"`
	Until  time.Time `json:"until"`
}

// An answerResult says what an answerRequest has done.
type answerResult struct {
	Answered int `json:"answered"`
	// Factors has the mailboxes of other people that still have a second factor.
	Factors []string `json:"factors"`
}

var errLiftsFactor = &web.Failure{Status: http.StatusForbidden, Text: "This would leave a role without its second factor, so it takes somebody with a higher role."}

func (c *Pages) listQuestions(tenant string) []tenure.Question {
	return slices.DeleteFunc(c.backend.ListQuestions(true), func(q tenure.Question) bool { return q.Tenant != tenant })
}

func isOpenReturn(q tenure.Question) bool { return q.Answer == "" && q.Earlier == q.Mailbox }

func (c *Pages) showQuestions(q *web.Call) (any, error) {
	list, owner, err := c.listOf(q)
	if err != nil {
		return nil, err
	}
	return c.pageOfQuestions(q, list.Tenant, owner), nil
}

func (c *Pages) pageOfQuestions(q *web.Call, tenant, owner string) *questionPage {
	page := &questionPage{
		Questions: []tenure.Question{}, Owner: owner,
		MayAnswer: c.rights.Over(q.Who, owner) >= web.Admin,
	}
	search := strings.ToLower(q.Search())
	for _, one := range c.listQuestions(tenant) {
		if one.Answer == "" {
			page.Open++
		}
		if isOpenReturn(one) {
			page.Returns++
			if one.Since.After(page.Latest) {
				page.Latest = one.Since
			}
		}
		switch {
		case !strings.Contains(one.Mailbox, search) && !strings.Contains(one.Earlier, search):
		case len(page.Questions) == questionLimit:
			page.More = true
		default:
			page.Questions = append(page.Questions, one)
		}
	}
	return page
}

// answerQuestions takes an answer, or its correction. Like passing mail on, that is for all admins: where a directory
// keeps the list, they need not have the right to change it.
func (c *Pages) answerQuestions(q *web.Call) (any, error) {
	list, owner, err := c.listOf(q)
	if err != nil {
		return nil, err
	} else if c.rights.Over(q.Who, owner) < web.Admin {
		return nil, web.ErrForbidden
	}
	in := answerRequest{Answer: q.Form("answer"), IDs: q.PostForm["id"]}
	in.Until, _ = time.Parse(time.RFC3339Nano, q.Form("until")) // without it, nothing is named
	if err := q.Input(&in); err != nil {
		return nil, err
	}
	done, err := c.saveAnswers(q, list.Tenant, in)
	if q.JSON {
		return done, err
	}
	page := c.pageOfQuestions(q, list.Tenant, owner)
	if err != nil {
		page.Wrong = c.log.FailureOf(err)
		return page, page.Wrong
	}
	saved := web.Note{Head: "The answer is saved"}
	if len(done.Factors) > 0 {
		saved.Text = "The second factor of " + web.Plain(done.Factors[0]) + " stays. If it is the earlier person’s, somebody with a higher role has to remove it."
	}
	page.Saved = c.gate.Saved(q, saved)
	return page, nil
}

func (c *Pages) saveAnswers(q *web.Call, tenant string, in answerRequest) (*answerResult, error) {
	chosen, err := in.choose(c.listQuestions(tenant))
	if err != nil {
		return nil, err
	}
	known, plan, done := c.rights.WithMemo(), &mailboxes.Plan{Tenant: tenant}, &answerResult{Factors: []string{}}
	appoints := c.rights.May(q.Who, policy.TenantOwner+tenant, web.PeopleRight)
	for _, one := range chosen {
		a := mailboxes.Answer{Question: one, Given: in.Answer, MayAppoint: appoints}
		if in.Answer == tenure.Other {
			a.MayRemoveFactor = known.LooksAfterFactor(q.Who, known.PersonAt(one.Mailbox))
			if !a.MayRemoveFactor && one.Earlier != one.Mailbox && known.AwaitsFactor(tenant, one.Mailbox) {
				return nil, errLiftsFactor
			}
		}
		plan.Answers = append(plan.Answers, a)
	}
	plan.Roles = c.backend.Roles()
	if err := c.gate.SaveEdit(q, []settings.Change{{Owner: policy.TenantOwner + tenant, Kind: tenure.PassedOn}}, &web.ListEdit{Plan: plan}); err != nil {
		return nil, err
	}
	for _, one := range chosen {
		done.Answered++
		if in.Answer == tenure.Other && c.rights.FindFactor(one.Mailbox) != nil {
			done.Factors = append(done.Factors, one.Mailbox)
		}
	}
	return done, nil
}

// choose returns those of a tenant's questions that r is about.
func (r answerRequest) choose(all []tenure.Question) (chosen []tenure.Question, _ error) {
	switch {
	case r.Answer != tenure.Same && r.Answer != tenure.Other:
		return nil, web.BadInput("answer", "This must be same or other.")
	case (len(r.IDs) == 0) == r.Until.IsZero():
		return nil, web.BadInput("ids", "Give either the ids of questions, or until.")
	}
	wanted := map[string]bool{}
	for _, id := range r.IDs {
		wanted[id] = true
	}
	for _, q := range all {
		if wanted[q.ID] || isOpenReturn(q) && !q.Since.After(r.Until) {
			chosen = append(chosen, q)
		}
	}
	if len(chosen) < len(wanted) {
		return nil, web.Conflict("ids", "There is no such question, or its mailbox has changed hands again. Nothing was changed.")
	}
	return chosen, nil
}
