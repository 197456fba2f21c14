//go:build integration

package store

import (
	"strings"
	"testing"

	"sluice/test/smtptest"
)

// TestRealServer uses versitygw, an S3 server over a folder.
func TestRealServer(t *testing.T) {
	smtptest.CheckLeaks(t)
	config := Config{URL: smtptest.StartS3(t, "key", "secret", "mail").URL, Bucket: "mail", Prefix: "/sluice/", Region: "us-east-1", AccessKey: "key", SecretKey: "secret"}
	open := func(change func(*Config)) *bucket {
		c := config
		change(&c)
		s, err := Open(c)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.(*bucket).transport.CloseIdleConnections)
		return s.(*bucket)
	}
	exercise(t, open(func(*Config) {}))
	all, err := open(func(c *Config) { c.Prefix = "" }).List(t.Context(), "", "")
	if err != nil || len(all) != 3 || !strings.HasPrefix(all[0], "sluice/") {
		t.Errorf("without the prefix there are %v, %v", all, err)
	}
	for want, s := range map[string]Store{
		"the bucket does not exist":       open(func(c *Config) { c.Bucket = "other" }),
		"the access key is unknown there": open(func(c *Config) { c.AccessKey = "nobody" }),
		"the secret key is wrong":         open(func(c *Config) { c.SecretKey = "guess" }),
	} {
		if err := s.Put(t.Context(), "x", nil); err == nil || err.Error() != want {
			t.Errorf("put: %v, want %s", err, want)
		}
		if _, err := s.List(t.Context(), "", ""); err == nil || err.Error() != want {
			t.Errorf("list: %v, want %s", err, want)
		}
	}
}
