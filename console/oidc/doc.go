// Package oidc asks an OpenID Connect issuer for the address of the person at a browser.
//
//	Begin -> the browser goes to the issuer, and comes back with a code -> Finish -> an address
//
// source.go has an issuer's settings, issuers.go finds and remembers issuers, flow.go has the code flow,
// mixup.go keeps one issuer's codes from another, claims.go decides whether an address can be believed,
// transport.go bounds each request, and quota.go their number.
//
// The package keeps nothing between Begin and Finish, so different pods can run them. It knows no cookies,
// domains or roles. No error contains an address, a token or the client's secret.
package oidc
