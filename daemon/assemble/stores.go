package assemble

import (
	"fmt"
	"slices"
	"strings"

	"sluice/cluster/store"
	"sluice/config"
	"sluice/internal/pemfile"
)

// OpenStore returns the store that c describes, without connecting.
func OpenStore(c *config.Store) (store.Store, error) {
	s := store.Config{
		Name: c.Name, URL: string(c.URL), Bucket: c.Bucket, Prefix: c.Prefix, Region: c.Region,
		AccessKey: string(c.AccessKey), SecretKey: string(c.SecretKey), Role: c.Credentials == "role", Addressing: c.Addressing,
	}
	if c.CA != "" {
		pem, err := pemfile.Read(c.CA)
		if err != nil {
			return nil, fmt.Errorf("ca: %w", err)
		}
		s.CA = string(pem)
		if s.CA == "" {
			return nil, fmt.Errorf("ca: %s is empty", c.CA)
		}
	}
	return store.Open(s)
}

func isFolder(c config.Store) bool { return strings.HasPrefix(strings.ToLower(string(c.URL)), "file:") }

func (l *Loaded) checkStores() {
	for i := range l.Stores {
		if _, err := OpenStore(&l.Stores[i]); err != nil {
			l.Errorf(fmt.Sprintf("stores[%d]", i), "%v", err)
		}
	}
	severalPods := len(l.Cluster.Peers) > 0 || l.Cluster.Redis != ""
	hasBucket := slices.ContainsFunc(l.Stores, func(c config.Store) bool { return !isFolder(c) })
	if severalPods && len(l.Stores) > 0 && !hasBucket {
		l.Warnf("stores", "pods do not share a folder, so each finds only its own older history; give several pods a bucket")
	}
}
