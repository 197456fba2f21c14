package console

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"sluice/console/internal/web"
	"sluice/internal/tenant/factor"
)

// enrolFormPurpose is that of the hidden field with a new key, and ends with the version of its format.
const enrolFormPurpose = "console enrolment form 1"

// An enrolment is the content of a link that permits one, or of the form of one that has begun.
type enrolment struct {
	Binding string     `json:"b"` // see bindFactor
	Until   int64      `json:"u"` // Unix seconds
	Key     factor.Key `json:"k,omitzero"`
	// Only has the tenants for which a link is made. None: all.
	Only []string `json:"t,omitempty"`
}

func (e enrolment) holds(binding string, now time.Time) bool {
	return e.Binding == binding && now.Unix() < e.Until
}

// A factorPage has the visitor's own second factor, and those that he looks after.
type factorPage struct {
	Own              *factorState // nil: he can have none
	LacksCode        bool
	LacksLink        bool
	Left, WrongCodes int         // see factor.Verifier.Count
	Key              *factor.Key // of an enrolment that has begun
	Enrolment        string      // the same, sealed
	Recovery         []string    // shown once
	Staff            *staffFactors
	Link             enrolLink
	Saved            *web.Note
	Wrong            *web.Failure
}

var (
	errWrongCode    = web.BadInput("code", "This code is wrong. If the app’s codes keep failing, check the phone’s clock.")
	errUsedCode     = web.BadInput("code", "This code has been used. Wait for the app’s next one, or take another recovery code.")
	errNotPermitted = &web.Failure{Status: http.StatusForbidden, Text: "A link by mail is not enough for this."}
)

func (c *signinPages) showFactor(q *web.Call) (any, error) {
	page := new(factorPage)
	if err := c.fillFactorPage(q, page); err != nil {
		return nil, err
	}
	return page, nil
}

func (c *signinPages) fillFactorPage(q *web.Call, page *factorPage) error {
	if err := c.rights.CheckFactors(q); err != nil {
		return err
	}
	page.Own, page.LacksCode, page.Staff = c.findFactorState(q), q.Who.LacksCode, c.listStaffFactors(q.Who)
	if page.LacksLink = q.Who.LacksLink; page.Own != nil && page.Own.Enrolled() && !page.LacksCode {
		page.Left, page.WrongCodes = c.site.Factors().Count(page.Own.authenticator)
	}
	return nil
}

// changeFactor takes the forms about the visitor's own second factor.
func (c *signinPages) changeFactor(q *web.Call) (any, error) {
	err := c.rights.CheckFactors(q)
	if err != nil {
		return nil, err
	}
	do, page := q.Form("do"), new(factorPage)
	if do != "code" && c.site.Factors().CatchUp(q.Context()) != nil { // another pod may have saved one, or the setting
		return nil, web.ErrUnchecked
	}
	switch own := c.findFactorState(q); {
	case own == nil:
		return nil, web.ErrNotFound
	case do == "code" && own.Enrolled() && c.rights.IsCarriedTooFar(own.authenticator, q.Who.Mailbox):
		err = web.Conflict("", "Your second factor was set up under an earlier address, and your present roles need a new one.")
	case do == "code":
		signsIn := q.Who.LacksCode
		if page.Saved, err = c.takeCode(q); err == nil && signsIn && page.Saved == nil {
			return web.Redirect("/"), nil
		}
	case do == "begin" && own.MayEnrol():
		err = c.beginEnrolment(q, own, page)
	case do == "enrol" && own.MayEnrol():
		err = c.finishEnrolment(q, own, page)
	case do == "remove" && own.MayRemove():
		if err = c.gate.SaveAuthenticator(q, q.Who.Mailbox, ""); err == nil {
			page.Saved = &web.Note{Head: "Your second factor is removed"}
			c.renewSession(q, "")
		}
	default:
		err = errNotPermitted
	}
	return c.answerFactor(q, page, err)
}

// answerFactor returns the page after a form, with what went wrong.
func (c *signinPages) answerFactor(q *web.Call, page *factorPage, failed error) (any, error) {
	if err := c.fillFactorPage(q, page); err != nil {
		return nil, err
	}
	if failed == nil {
		return page, nil
	}
	page.Wrong = c.log.FailureOf(failed)
	return page, page.Wrong
}

// takeCode gives the session its roles for a right code. For a recovery code it returns advice.
func (c *signinPages) takeCode(q *web.Call) (*web.Note, error) {
	id, isRecovery, err := c.site.Factors().Verify(q.Context(), q.Who.Mailbox, q.Form("code"), c.setup.Now())
	if err != nil {
		c.log.NoSignIn(q.RemoteAddr, q.Who.Mailbox, web.ByCode, true)
		return nil, explainCode(err)
	}
	if c.renewSession(q, id); !isRecovery {
		c.log.SignIn(q, q.Who, web.ByCode)
		return nil, nil
	}
	c.log.SignIn(q, q.Who, web.ByRecovery)
	return &web.Note{Head: "You are signed in, and this recovery code is spent", Text: "If your phone is lost, set up a new app now."}, nil
}

// explainCode returns what to show for an error of factor.Verifier.Verify.
func explainCode(err error) error {
	switch locked, isLocked := errors.AsType[factor.Locked](err); {
	case isLocked:
		wait := fmt.Sprintf("%d min", (locked.Wait+time.Minute-1)/time.Minute)
		if locked.Wait > 2*time.Hour {
			wait = fmt.Sprintf("%d hours", (locked.Wait+time.Hour-1)/time.Hour)
		}
		return &web.Failure{Status: http.StatusTooManyRequests, Text: "Too many wrong codes. Try again in " + wait + ". If they were not yours, change your mailbox’s password."}
	case errors.Is(err, factor.ErrBusy):
		return &web.Failure{Status: http.StatusTooManyRequests, Text: "Another code is being checked. Try again."}
	case errors.Is(err, factor.ErrWrong):
		return errWrongCode
	case errors.Is(err, factor.ErrUsed):
		return errUsedCode
	}
	return web.ErrUnchecked
}

// renewSession notes in the cookie for which authenticator the visitor has just shown a code. The session gets no longer.
func (c *signinPages) renewSession(q *web.Call, id string) {
	session := q.Who.Session
	session.Factor, session.CodeAt = id, c.setup.Now().Unix()
	c.sessions.SetSealed(q, "session", web.SessionPurpose, session, time.Unix(session.Until, 0).Sub(c.setup.Now()))
	if who := c.sessions.Holder(session); who != nil {
		q.Who = who
	}
}

// beginEnrolment puts a new key on the page. Nothing is stored until a code shows that an app has it.
func (c *signinPages) beginEnrolment(q *web.Call, own *factorState, page *factorPage) error {
	_, host, _ := strings.Cut(c.sessions.URL(), "://")
	key, err := factor.NewKey(host, q.Who.Mailbox)
	if err == nil {
		page.Key, page.Enrolment = &key, c.sessions.SealJSON(enrolFormPurpose, enrolment{Binding: own.binding, Until: c.setup.Now().Add(time.Hour).Unix(), Key: key})
	}
	return err
}

func (c *signinPages) finishEnrolment(q *web.Call, own *factorState, page *factorPage) error {
	var begun enrolment
	if !c.sessions.OpenJSON(enrolFormPurpose, q.Form("enrolment"), &begun) || !begun.holds(own.binding, c.setup.Now()) {
		return web.Conflict("", "This form is too old, or has been sent before. Nothing was changed.")
	}
	page.Key, page.Enrolment = &begun.Key, q.Form("enrolment")
	a, recovery, err := factor.Enrol(q.Who.Mailbox, begun.Key.Secret, q.Form("code"), c.setup.Now())
	if err != nil {
		return errWrongCode
	}
	a.Keepers, a.Lacks = own.keepers, own.lacks
	if err := c.gate.SaveAuthenticator(q, q.Who.Mailbox, a.Text()); err != nil {
		return err
	}
	page.Key, page.Recovery = nil, recovery
	c.renewSession(q, a.ID)
	c.log.SignIn(q, q.Who, web.ByCode)
	return nil
}
