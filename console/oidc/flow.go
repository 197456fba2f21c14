package oidc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// A Reason says why nobody was signed in, as far as the person needs to know.
type Reason int

const (
	Unavailable Reason = iota // the issuer does not answer, or does not accept the client
	Denied                    // the person or the issuer has said no, or the code is used up
	Invalid                   // the answer is not this issuer's, or not for this client or attempt
	Unverified                // the account has no address that can be believed
)

// An Error is any error of an Issuer. Its text is for operators.
type Error struct {
	Reason Reason
	text   string
}

func (e *Error) Error() string { return e.text }

// addressLike matches what could be an address in a text of the issuer.
var addressLike = regexp.MustCompile(`[^\s"]+@[^\s"]+`)

func refuse(why Reason, format string, args ...any) error {
	return &Error{why, fmt.Sprintf("%.400s", addressLike.ReplaceAllString(fmt.Sprintf(format, args...), "[address]"))}
}

// An Attempt has the secrets of one sign-in. The browser must keep them where it cannot read or change them.
type Attempt struct {
	State    string `json:"s"`
	Nonce    string `json:"n"`
	Verifier string `json:"p"` // of PKCE (RFC 7636)
}

// Begin returns a new Attempt and the URL to which the browser goes. The issuer sends it back to the URL back.
// hint is the address that the person has typed.
func (i *Issuer) Begin(ctx context.Context, back, hint string) (a Attempt, onward string, err error) {
	d, err := i.discover(ctx)
	if err != nil {
		return Attempt{}, "", err
	}
	a = Attempt{rand.Text(), rand.Text(), oauth2.GenerateVerifier()}
	return a, i.oauth(d, back).AuthCodeURL(a.State, gooidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier), oauth2.SetAuthURLParam("login_hint", hint)), nil
}

func (i *Issuer) oauth(d *discovery, back string) *oauth2.Config {
	scopes := []string{gooidc.ScopeOpenID, gooidc.ScopeEmail}
	if i.source.claim() != defaultClaim {
		scopes = append(scopes, gooidc.ScopeProfile) // it has preferred_username and upn
	}
	return &oauth2.Config{ClientID: i.source.ClientID, ClientSecret: i.source.ClientSecret, Endpoint: d.endpoint, RedirectURL: back, Scopes: scopes}
}

// Finish returns the account of the person whose browser has come back with a query.
func (i *Issuer) Finish(ctx context.Context, back string, a Attempt, query url.Values) (Account, error) {
	d, err := i.discover(ctx)
	switch {
	case err != nil:
		return Account{}, err
	case query.Get("state") != a.State:
		return Account{}, refuse(Invalid, "the state is that of another attempt")
	case query.Has("error"):
		return Account{}, refuse(Denied, "the identity provider answers %s", errorCode(query.Get("error")))
	case (d.sendsIss || query.Has("iss")) && query.Get("iss") != i.source.Issuer: // its code must not reach this one
		return Account{}, refuse(Invalid, "the browser comes back from another identity provider")
	case query.Get("code") == "":
		return Account{}, refuse(Invalid, "the browser comes back without a code")
	case !i.codes.take(i.now(), maxFailedCodes):
		return Account{}, refuse(Unavailable, "%d codes have failed within a minute, so this one was not sent to the identity provider", maxFailedCodes)
	}
	ctx, cancel := context.WithTimeout(gooidc.ClientContext(context.WithoutCancel(ctx), i.client), answerTime)
	defer cancel()
	account, err := i.redeem(ctx, d, back, a, query.Get("code"))
	if err == nil {
		i.codes.giveBack()
	}
	if e, _ := errors.AsType[*Error](err); e == nil || e.Reason == Unavailable || e.Reason == Invalid { // the others concern one person
		i.mu.Lock()
		i.signsIn = outcome{i.now(), err}
		i.mu.Unlock()
	}
	return account, err
}

// errorCode returns an issuer's word for an error, unless it is anything else (RFC 6749 section 5.2).
func errorCode(code string) string {
	if code == "" || len(code) > 40 || strings.Trim(code, "abcdefghijklmnopqrstuvwxyz_") != "" {
		return "with an unknown error"
	}
	return code
}

func (i *Issuer) redeem(ctx context.Context, d *discovery, back string, a Attempt, code string) (Account, error) {
	tokens, err := i.oauth(d, back).Exchange(ctx, code, oauth2.VerifierOption(a.Verifier))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		switch refusal.ErrorCode {
		case "invalid_grant", "invalid_request": // anybody can send a wrong code
			return Account{}, refuse(Denied, "the token endpoint answers %s", refusal.ErrorCode)
		case "invalid_client", "unauthorized_client":
			return Account{}, refuse(Unavailable, "the token endpoint answers %s: check client_id and client_secret", refusal.ErrorCode)
		}
		return Account{}, refuse(Unavailable, "the token endpoint answers %s (HTTP status %d)", errorCode(refusal.ErrorCode), refusal.Response.StatusCode)
	} else if err != nil {
		return Account{}, refuse(Unavailable, "token endpoint: %v", err)
	}
	raw, _ := tokens.Extra("id_token").(string)
	token, err := d.Verifier(&gooidc.Config{ClientID: i.source.ClientID, Now: i.now}).Verify(ctx, raw)
	if err != nil {
		return Account{}, refuse(Invalid, "ID token: %v", err)
	}
	var signed claims
	if err := token.Claims(&signed); err != nil {
		return Account{}, refuse(Invalid, "ID token: %v", err)
	}
	switch party := signed.text("azp"); {
	case token.Nonce != a.Nonce:
		return Account{}, refuse(Invalid, "ID token: its nonce is that of another attempt")
	case (party != "" || len(token.Audience) > 1) && party != i.source.ClientID:
		return Account{}, refuse(Invalid, "ID token: it was issued to another client (azp)")
	case token.Subject == "":
		return Account{}, refuse(Invalid, "ID token: it has no sub")
	case signed.text(i.source.claim()) != "" || d.UserInfoEndpoint() == "":
		return i.source.accountOf(signed, signed)
	}
	var asked claims
	info, err := d.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err == nil {
		err = info.Claims(&asked)
	}
	if err != nil {
		return Account{}, refuse(Unavailable, "UserInfo: %v", err)
	}
	if info.Subject != token.Subject { // OpenID Connect Core section 5.3.2
		return Account{}, refuse(Invalid, "UserInfo: its sub is not that of the ID token")
	}
	return i.source.accountOf(signed, asked)
}
