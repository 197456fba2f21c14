package provision

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"net/netip"
	"slices"
	"strings"

	"sluice/config/settings"
	"sluice/policy"
)

// A Client is an entry of a tenant's relay clients.
type Client struct {
	Name string `json:"name"`
	// User is its name in AUTH and in the log, TENANT/NAME. So no tenant can take another's. Requests do not set it.
	User string `json:"user"`
	// Networks that are nil in a request stay as they are.
	Networks    []string `json:"networks"`
	HasPassword bool     `json:"has_password"` // requests do not set it
	// Password is only in requests. Without it the password stays, or one is made if the client would have no proof
	// or Renew is set.
	Password string `json:"password,omitempty"`
	Renew    bool   `json:"renew,omitempty"`
}

type savedClient struct {
	Version  int            `json:"version"`
	Networks []netip.Prefix `json:"networks,omitempty"`
	Salt     string         `json:"salt,omitempty"`
	Hash     []byte         `json:"hash,omitempty"`
	Terms    []string       `json:"terms,omitempty"` // the networks, if they are the only proof
}

// mostNetworks is the number of networks that a client can have: 32.
const mostNetworks = 32

// hashOf is fast, as each MAIL checks the password again. Passwords are long instead, and stores have the hash sealed.
func hashOf(salt, password string) []byte {
	mac := hmac.New(sha256.New, []byte(salt))
	mac.Write([]byte(password))
	return mac.Sum(nil)
}

func (c *savedClient) accepts(password string) bool {
	return hmac.Equal(c.Hash, hashOf(c.Salt, password))
}

func (c *savedClient) networks() []string {
	all := []string{}
	for _, network := range c.Networks {
		all = append(all, network.String())
	}
	return all
}

func userOf(tenant, name string) string { return tenant + "/" + name }

// Clients returns a tenant's clients, without their passwords.
func (s Store) Clients(tenant string) (all []Client) {
	for _, c := range read[savedClient](s.Book, policy.TenantOwner+tenant, settings.Client) {
		all = append(all, Client{Name: c.name, User: userOf(tenant, c.name), Networks: c.value.networks(), HasPassword: c.value.Hash != nil})
	}
	return all
}

// LogIn implements policy.AddedClients.
func (s Store) LogIn(user, password string) *policy.RelayClient {
	i := strings.LastIndexByte(user, '/')
	if i < 0 {
		return nil
	}
	c, ok := parse[savedClient](s.Book.Secret(policy.TenantOwner+user[:i], settings.Client, user[i+1:]))
	if !ok || !c.accepts(password) {
		return nil
	}
	return &policy.RelayClient{Name: user, Tenant: user[:i], Networks: c.Networks, Password: password}
}

// At implements policy.AddedClients.
func (s Store) At(peer netip.Addr) (all []*policy.RelayClient) {
	peer = peer.Unmap().WithZone("")
	var owners []string
	for bits := 0; bits <= peer.BitLen() && peer.IsValid(); bits++ {
		owners = slices.AppendSeq(owners, s.Book.Find(netip.PrefixFrom(peer, bits).Masked().String()))
	}
	slices.Sort(owners)
	for _, owner := range slices.Compact(owners) {
		tenant := strings.TrimPrefix(owner, policy.TenantOwner)
		for _, c := range read[savedClient](s.Book, owner, settings.Client) {
			client := &policy.RelayClient{Name: userOf(tenant, c.name), Tenant: tenant, Networks: c.value.Networks}
			if c.value.Hash == nil && len(client.Networks) > 0 && client.Accepts(peer) {
				all = append(all, client)
			}
		}
	}
	return all
}

// HasClient implements policy.AddedClients.
func (s Store) HasClient(tenant string) bool {
	return len(s.Book.Of(policy.TenantOwner+tenant, settings.Client)) > 0
}

// ChangesNetworks reports whether a change gives a client other networks than it has.
func (s Store) ChangesNetworks(c settings.Change) bool {
	before, _ := parse[savedClient](s.Book.Secret(c.Owner, settings.Client, c.Name))
	after, stays := parse[savedClient](c.Value)
	return stays && !slices.Equal(before.Networks, after.Networks)
}

// SetClients replaces the tenant's clients by a list in JSON.
func (p *Plan) SetClients(text []byte) error {
	all, err := readList[Client]("clients", `{"name": "mail", "password": "…", "networks": ["192.0.2.1"]}`, text)
	if err != nil {
		return err
	}
	return setList(p, "clients", settings.Client, all, func(c Client) string { return c.Name }, p.setClient)
}

// SetClient adds or changes one client.
func (p *Plan) SetClient(c Client) error {
	if err := p.checkRoom("clients", settings.Client, c.Name); err != nil {
		return err
	}
	return p.setClient("clients", c)
}

func (p *Plan) setClient(field string, c Client) error {
	if err := checkName(field+".name", c.Name); err != nil {
		return err
	}
	user := userOf(p.tenant(), c.Name)
	value, _ := parse[savedClient](p.before(settings.Client, c.Name))
	if c.Networks == nil {
		c.Networks = value.networks()
	}
	switch {
	case len(c.Networks) > mostNetworks:
		return wrong(field+".networks", "a client can have %d", mostNetworks)
	case c.Password != "":
		if err := checkSecret(field+".password", c.Password); err != nil {
			return err
		}
	case c.Renew || value.Hash == nil && len(c.Networks) == 0:
		c.Password = makeSecret(&p.Made.Passwords, user)
	}
	if c.Password != "" && !value.accepts(c.Password) {
		value.Salt = rand.Text()
		value.Hash = hashOf(value.Salt, c.Password)
	}
	networks, warnings, err := p.File.CheckClient(user, c.Networks, value.Hash != nil)
	if w, is := err.(*Wrong); is {
		return wrong(field+w.Field, "%s", w.Text)
	}
	value.Version, value.Networks, value.Terms = version, networks, nil
	for i := 0; i < len(networks) && value.Hash == nil; i++ {
		value.Terms = append(value.Terms, networks[i].Masked().String())
	}
	p.Warnings = append(p.Warnings, warnings...)
	p.add(p.Owner, settings.Client, c.Name, value)
	return err
}
