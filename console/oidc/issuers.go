package oidc

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/oauth2"
)

const (
	// discoveryLife is how long an issuer's description and keys are used: one minute. After that, a
	// withdrawn key no longer counts, and nobody is sent to an issuer that is down.
	discoveryLife = time.Minute
	// retryPause is how long a failed discovery is not repeated: 5 s, as strangers can cause one.
	retryPause = 5 * time.Second
	// failureLife is how long Failures lists a failure if nobody tries again: one hour.
	failureLife = time.Hour
	// maxIssuers is the number of issuers that are remembered: 1,024. Others are discovered again.
	maxIssuers = 1024
)

// Config says where the settings of issuers are. The tenant "" is the top level.
type Config struct {
	// File returns the issuers of the configuration file, by tenant.
	File func() map[string]Source
	// Saved returns the Text of the issuer that an operator has saved for a tenant, or "".
	Saved func(tenant string) string
	// SavedTenants returns up to limit tenants for which Saved returns one.
	SavedTenants func(limit int) []string
	// Now is the clock.
	Now func() time.Time
}

// Issuers are the issuers of an installation.
type Issuers struct {
	Config

	mu     sync.Mutex // guards known
	known  *simplelru.LRU[string, *Issuer]
	strays quota // of log lines about attempts that belong to no issuer in force
}

// New returns the Issuers of a Config. It asks none of them.
func New(conf Config) *Issuers {
	known, err := simplelru.NewLRU[string, *Issuer](maxIssuers, nil)
	if err != nil {
		panic(err) // only for a size below 1
	}
	return &Issuers{Config: conf, known: known}
}

// Any reports whether there is an issuer. all may be nil.
func (all *Issuers) Any() bool {
	return all != nil && (len(all.File()) > 0 || len(all.SavedTenants(1)) > 0)
}

// Source returns the settings in force for a tenant. An operator's replace the file's. all may be nil.
func (all *Issuers) Source(tenant string) (s Source, ok bool) {
	if all == nil {
		return Source{}, false
	}
	if text := all.Saved(tenant); text != "" {
		s, wrong := Parse(text)
		return s, wrong == nil
	}
	s, ok = all.File()[tenant]
	return s, ok
}

// maxSharing is the largest number of tenants that IsOnly compares: 100.
const maxSharing = 100

// IsOnly reports whether all tenants that have an issuer have this one, and are at most 100.
func (all *Issuers) IsOnly(issuer string) bool {
	file := all.File()
	if len(file) > maxSharing {
		return false
	}
	tenants := slices.AppendSeq(all.SavedTenants(maxSharing+1), maps.Keys(file))
	slices.Sort(tenants)
	tenants = slices.Compact(tenants)
	return len(tenants) <= maxSharing && !slices.ContainsFunc(tenants, func(tenant string) bool {
		s, _ := all.Source(tenant)
		return s.Issuer != issuer
	})
}

// Issuer returns the Issuer for a tenant's Source.
func (all *Issuers) Issuer(tenant string, s Source) *Issuer {
	all.mu.Lock()
	defer all.mu.Unlock()
	i, ok := all.known.Get(tenant)
	if !ok || i.source != s {
		i = NewIssuer(s, all.Now)
		all.known.Add(tenant, i)
	}
	return i
}

// A Failure says why an issuer did not work when it was last used.
type Failure struct {
	Tenant, Issuer string
	Time           time.Time
	Err            error
}

// Failures returns those of the issuers in force, sorted by tenant.
func (all *Issuers) Failures() (found []Failure) {
	all.mu.Lock()
	tenants, issuers := all.known.Keys(), all.known.Values()
	all.mu.Unlock()
	for n, i := range issuers {
		at, err := i.lastFailure()
		if err == nil || all.Now().Sub(at) >= failureLife {
			continue
		}
		if s, _ := all.Source(tenants[n]); s == i.source {
			found = append(found, Failure{tenants[n], s.Issuer, at, err})
		}
	}
	slices.SortFunc(found, func(a, b Failure) int { return strings.Compare(a.Tenant, b.Tenant) })
	return found
}

// An Issuer signs people in.
type Issuer struct {
	codes, lines quota // codes that have signed nobody in, and log lines

	source Source
	client *http.Client
	now    func() time.Time

	discovering sync.Mutex // held during a discovery, whose result those who wait then share

	mu        sync.Mutex // guards the rest
	found     *discovery
	discovers outcome // of the last discovery
	signsIn   outcome // of the last code that was redeemed, or should have been
}

type outcome struct {
	time time.Time
	err  error
}

// A discovery is what an issuer says about itself.
type discovery struct {
	*gooidc.Provider
	endpoint oauth2.Endpoint
	sendsIss bool // it names itself on the way back (RFC 9207)
}

// NewIssuer returns the Issuer of a Source that has passed Check.
func NewIssuer(s Source, now func() time.Time) *Issuer {
	return &Issuer{source: s, client: newClient(s), now: now}
}

// Try reports why the issuer cannot be discovered. It cannot tell whether the client's secret is right.
func (i *Issuer) Try(ctx context.Context) error {
	_, err := i.discover(ctx)
	return err
}

// SendsIss reports whether the issuer promises to name itself on the way back (RFC 9207).
func (i *Issuer) SendsIss(ctx context.Context) (bool, error) {
	d, err := i.discover(ctx)
	return err == nil && d.sendsIss, err
}

func (i *Issuer) lastFailure() (time.Time, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.discovers.err != nil {
		return i.discovers.time, i.discovers.err
	}
	return i.signsIn.time, i.signsIn.err
}

func (i *Issuer) discover(ctx context.Context) (*discovery, error) {
	i.discovering.Lock()
	defer i.discovering.Unlock()
	i.mu.Lock()
	found, last := i.found, i.discovers
	i.mu.Unlock()
	if age := i.now().Sub(last.time); found != nil && age < discoveryLife || last.err != nil && age < retryPause {
		return found, last.err
	}
	found, err := i.fetchDiscovery(context.WithoutCancel(ctx)) // a browser that leaves is no failure of the issuer
	if err != nil {
		err = refuse(Unavailable, "discovery: %v", err)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.found, i.discovers = found, outcome{i.now(), err}
	return found, err
}

func (i *Issuer) fetchDiscovery(ctx context.Context) (*discovery, error) {
	p, err := gooidc.NewProvider(gooidc.ClientContext(ctx, i.client), i.source.Issuer)
	if other, ok := errors.AsType[*gooidc.IssuerMismatchError](err); ok {
		return nil, fmt.Errorf("it calls itself %q, and the setting issuer must be exactly that", other.Discovered)
	} else if err != nil {
		return nil, err
	}
	var more struct {
		Keys     string   `json:"jwks_uri"`
		Methods  []string `json:"token_endpoint_auth_methods_supported"`
		SendsIss bool     `json:"authorization_response_iss_parameter_supported"`
	}
	if err := p.Claims(&more); err != nil {
		return nil, err
	}
	d := &discovery{p, p.Endpoint(), more.SendsIss}
	urls := [][2]string{{"authorization_endpoint", d.endpoint.AuthURL}, {"token_endpoint", d.endpoint.TokenURL}, {"jwks_uri", more.Keys}}
	if info := p.UserInfoEndpoint(); info != "" {
		urls = append(urls, [2]string{"userinfo_endpoint", info})
	}
	for _, one := range urls {
		if u, err := url.Parse(one[1]); err != nil || !isProtected(u) || u.Scheme == "http" && !strings.HasPrefix(i.source.Issuer, "http:") {
			return nil, fmt.Errorf("its %s is missing or does not use https", one[0])
		}
	}
	// Left to itself the library tries both styles, and the second error hides the first.
	d.endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if !slices.Contains(more.Methods, "client_secret_basic") && slices.Contains(more.Methods, "client_secret_post") {
		d.endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return d, nil
}
