package config

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"sync/atomic"

	"sluice/internal/pemfile"
)

func (l *File) checkRedisTLS() {
	c := &l.Cluster
	if _, err := c.RedisRoots(); err != nil {
		l.Errorf("cluster.redis_ca", "%v", err)
	}
	l.clientCertificate(&Route{ClientCert: c.RedisClientCert}, "cluster.redis_client_cert")
	if c.Redis == "" && (c.RedisCA != "" || c.RedisClientCert != Certificate{}) {
		l.warnIneffective("cluster", "redis_ca and redis_client_cert have no effect without redis")
	}
}

// RedisRoots reads the authorities in redis_ca. It returns nil if that is not set, and with an error
// a pool that trusts nobody.
func (c *Cluster) RedisRoots() (*x509.CertPool, error) {
	if c.RedisCA == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	pem, err := pemfile.Read(c.RedisCA)
	if err == nil && !roots.AppendCertsFromPEM(pem) {
		err = fmt.Errorf("%s holds no certificate", c.RedisCA)
	}
	return roots, err
}

// RedisCertificate returns a function that reads redis_client_cert, or nil if that is not set. While
// the files cannot be read, as in the middle of a renewal, it returns the last good certificate.
func (c *Cluster) RedisCertificate() func() *tls.Certificate {
	files := c.RedisClientCert
	if files == (Certificate{}) {
		return nil
	}
	var last atomic.Pointer[tls.Certificate]
	last.Store(new(tls.Certificate))
	read := func() *tls.Certificate {
		if cert, err := pemfile.ReadPair(files.Cert, files.Key); err == nil {
			last.Store(&cert)
		}
		return last.Load()
	}
	read()
	return read
}
