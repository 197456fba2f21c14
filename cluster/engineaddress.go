package cluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A connector opens clients for Config.Redis: a single server, the primary that Sentinels name, or
// a Redis Cluster. It remembers a Cluster's nodes, as the one in the address may be the one that fails.
type connector struct {
	server   *redis.Options         // nil with Sentinel
	sentinel *redis.FailoverOptions // nil without
	seeds    []string               // the nodes in the address, if it may be a Cluster
	named    bool                   // the address says that it is a Cluster

	mu      sync.Mutex // guards the rest
	sharded bool       // it is a Cluster
	nodes   []string   // that the Cluster has named last
}

// engineParameters are added to the address, unless it sets them itself. By default the library
// waits for seconds and repeats requests.
var engineParameters = map[string]string{
	"protocol":                "2",
	"max_retries":             "-1",
	"dialer_retries":          "1",
	"context_timeout_enabled": "true",
	"disable_identity":        "true",
	"pool_size":               "2",
}

var errClusterDatabase = errors.New("a Redis Cluster has only database 0")

// newConnector parses c.Redis. It does not connect.
func newConnector(c Config) (*connector, error) {
	u, err := url.Parse(c.Redis)
	if err != nil {
		return nil, errors.New("want an address such as redis://host:6379") // err has the password
	}
	if u.Scheme != "rediss" && (c.RedisRoots != nil || c.RedisCertificate != nil) {
		return nil, errors.New("redis_ca and redis_client_cert need an address that begins with rediss://")
	}
	parameters := u.Query()
	for name, value := range engineParameters {
		if !parameters.Has(name) {
			parameters.Set(name, value)
		}
	}
	if !parameters.Has("master_name") {
		return parseServer(c, u, parameters)
	}
	u.RawQuery = parameters.Encode()
	o, err := redis.ParseFailoverURL(u.String())
	if err != nil {
		return nil, withoutName(err)
	}
	o.Dialer = c.newDialer(o.TLSConfig)
	return &connector{sentinel: o}, nil
}

// parseServer parses the address of a single server or of a Cluster.
func parseServer(c Config, u *url.URL, parameters url.Values) (*connector, error) {
	if parameters.Has("cluster") && parameters.Get("cluster") != "true" {
		return nil, errors.New("want cluster=true, or leave it out")
	}
	more := parameters["addr"]
	named := parameters.Has("cluster") || len(more) > 0
	parameters.Del("cluster")
	parameters.Del("addr")
	u.RawQuery = parameters.Encode()
	o, err := redis.ParseURL(u.String())
	switch {
	case err != nil:
		return nil, withoutName(err)
	case named && o.DB != 0:
		return nil, errClusterDatabase
	case named && o.Network == "unix":
		return nil, errors.New("a Redis Cluster is reached by redis:// or rediss://")
	}
	for _, node := range more {
		if host, port, err := net.SplitHostPort(node); err != nil || host == "" || port == "" {
			return nil, errors.New("want addr=HOST:PORT")
		}
	}
	o.Dialer = c.newDialer(o.TLSConfig)
	n := &connector{server: o, named: named, sharded: named}
	if o.Network != "unix" {
		n.seeds = append([]string{o.Addr}, more...)
	}
	return n, nil
}

// databaseOf returns the number of the database in an address that newConnector has accepted.
func databaseOf(address string) int {
	u, _ := url.Parse(address)
	n, _ := strconv.Atoi(cmp.Or(u.Query().Get("db"), strings.Trim(u.Path, "/"))) // 0 for the path of a socket
	return n
}

// withoutName removes the library's name from an error text: a ConfigError names the setting.
func withoutName(err error) error { return errors.New(strings.TrimPrefix(err.Error(), "redis: ")) }

// newDialer returns what connects with the TLS settings of an address and of c, or nil without TLS.
//
// Sentinels and Clusters name further servers, often by IP address. Some sites give all of them the
// certificate for the name in the address, and others give each its own. Both are accepted.
func (c Config) newDialer(ofAddress *tls.Config) func(ctx context.Context, network, address string) (net.Conn, error) {
	if ofAddress == nil {
		return nil
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		config := ofAddress.Clone()
		config.RootCAs = c.RedisRoots
		if c.RedisCertificate != nil {
			config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.RedisCertificate(), nil }
		}
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTime}, Config: config}
		conn, err := dialer.DialContext(ctx, network, address)
		host, _, _ := net.SplitHostPort(address)
		if _, is := errors.AsType[*tls.CertificateVerificationError](err); is && host != config.ServerName {
			dialer.Config = config.Clone()
			dialer.Config.ServerName = host
			return dialer.DialContext(ctx, network, address)
		}
		return conn, err
	}
}

// open returns a new client for entries: a *redis.ClusterClient if the server is part of a Cluster.
func (n *connector) open(ctx context.Context) (redis.UniversalClient, error) {
	if !n.isSharded() {
		client, err := n.openServer(ctx)
		if err != nil {
			return nil, err
		}
		if client != nil {
			return client, nil
		}
	}
	o := n.server
	return redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: n.addresses(), Dialer: o.Dialer, TLSConfig: o.TLSConfig, Username: o.Username, Password: o.Password,
		Protocol: o.Protocol, ClientName: o.ClientName, DisableIdentity: o.DisableIdentity, PoolSize: o.PoolSize,
		DialTimeout: o.DialTimeout, ReadTimeout: o.ReadTimeout, WriteTimeout: o.WriteTimeout,
		DialerRetries: o.DialerRetries, MaxRetries: -1, ContextTimeoutEnabled: true,
		// The pause also comes before a redirection is followed, for which a session waits.
		MinRetryBackoff: time.Millisecond, MaxRetryBackoff: 2 * time.Millisecond,
		DisableRoutingPolicies: true, // they need the right to COMMAND
	}), nil
}

// openLine returns a new client for publish and subscribe. A Cluster passes what is published to
// all its nodes, so any node will do, and calls go on while a shard is down.
func (n *connector) openLine(ctx context.Context) (*redis.Client, error) {
	if !n.isSharded() {
		if client, err := n.openServer(ctx); client != nil || err != nil {
			return client, err
		}
	}
	o, all := *n.server, n.addresses()
	o.Addr = all[rand.IntN(len(all))]
	return redis.NewClient(&o), nil
}

// openServer returns a client for a single server, or nil if that turns out to be part of a Cluster.
func (n *connector) openServer(ctx context.Context) (*redis.Client, error) {
	if n.sentinel != nil {
		return redis.NewFailoverClient(n.sentinel), nil
	}
	client := redis.NewClient(n.server)
	if n.seeds == nil {
		return client, nil
	}
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = client.Close() })() // nothing else interrupts it
	// Only a Cluster refuses keys of two slots. Unlike INFO, this needs no further right.
	pipe := client.Pipeline()
	pipe.MGet(ctx, beganKey, checkKey)
	commands, err := pipe.Exec(ctx)
	broken := connectionError(commands, err)
	if broken == nil && !hasCode(err, "CROSSSLOT", "MOVED", "CLUSTERDOWN") {
		return client, nil // the next command reports any other refusal
	}
	_ = client.Close() // it has no open request
	if broken != nil {
		return nil, cmp.Or(ctx.Err(), broken)
	}
	if n.server.DB != 0 { // Valkey has more, but the library cannot select them
		return nil, errClusterDatabase
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.sharded = true
	return nil, nil
}

func (n *connector) isSharded() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sharded
}

// addresses returns the known nodes of a Cluster.
func (n *connector) addresses() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(n.seeds, n.nodes))))
}

// noteNodes remembers the nodes of client, if that is a Cluster's.
func (n *connector) noteNodes(ctx context.Context, client redis.UniversalClient) {
	cluster, is := client.(*redis.ClusterClient)
	if !is {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	var mu sync.Mutex
	var nodes []string
	err := cluster.ForEachShard(ctx, func(_ context.Context, node *redis.Client) error {
		mu.Lock()
		defer mu.Unlock()
		nodes = append(nodes, node.Options().Addr)
		return nil
	})
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil && len(nodes) > 0 {
		n.nodes = nodes
	}
}

// noteFailure forgets a Cluster if err shows that the address leads to a single server now.
func (n *connector) noteFailure(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.named && strings.Contains(err.Error(), "cluster support disabled") {
		n.sharded, n.nodes = false, nil
	}
}
