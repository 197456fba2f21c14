package vaultmail

import (
	"bytes"
	"net"

	"sluice/quarantine/vault"
)

// A content takes the octets that a Destination gets, and writes the message to a shelf. The zero value has nothing.
type content struct {
	writer  *vault.Writer // nil: nothing is written yet
	counted bool          // it comes by BDAT, so no dots are stuffed
	inLine  bool          // the next octet does not begin a line
}

// begin drops what c has, and prepares it for a message.
func (c *content) begin(counted bool) {
	c.drop()
	*c = content{counted: counted}
}

// drop forgets a message that was not committed.
func (c *content) drop() {
	if c.writer != nil {
		c.writer.Abort()
		c.writer = nil
	}
}

// write writes octets without the dots that stuffing has added (RFC 5321 section 4.5.2). After DATA, package stream
// lets no bare LF through, so each LF ends a line.
func (c *content) write(v *vault.Vault, shelf vault.Shelf, octets net.Buffers) error {
	if c.writer == nil {
		c.writer = v.Begin(shelf)
	}
	for _, p := range octets {
		for len(p) > 0 {
			n := len(p)
			if !c.counted {
				if !c.inLine && p[0] == '.' {
					p, c.inLine = p[1:], true
					continue
				}
				if i := bytes.Index(p, []byte("\n.")); i >= 0 {
					n = i + 1
				}
				c.inLine = p[n-1] != '\n'
			}
			if _, err := c.writer.Write(p[:n]); err != nil {
				return err
			}
			p = p[n:]
		}
	}
	return nil
}
