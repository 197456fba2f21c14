package daemon

import (
	"io"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/policy/problem"
)

func openEncryption(here *site.Site) service {
	return service{
		problems: func() []problem.Problem { return encryptionProblems(here.Config().Ciphers, time.Now()) },
		gauges:   func(w io.Writer) { writeEncryptionGauges(w, here.Config().Ciphers) },
	}
}

// encryptionProblems returns the lines of the status page about the keys of recipients.
func encryptionProblems(c *assemble.Ciphers, now time.Time) (all []problem.Problem) {
	for _, f := range c.Files {
		if text, usable := f.Key.Warning(now); text != "" {
			all = append(all, problem.Problem{
				Code: problem.EncryptionKey, Subject: f.Name, Severity: problem.CriticalIf(!usable),
				What:   "The encryption key " + f.Name + " " + text,
				Remedy: "Ask its owner for a new one, replace the file and reload. Without a valid key, mail for its recipients waits in your server's queue.",
			})
		}
	}
	return all
}

func writeEncryptionGauges(w io.Writer, c *assemble.Ciphers) {
	var expiring, unusable uint64
	for _, p := range encryptionProblems(c, time.Now()) {
		if p.Severity == problem.Warning {
			expiring++
		} else {
			unusable++
		}
	}
	metrics.WriteGaugeUint64(w, `sluice_encryption_keys{state="expiring"}`, expiring)
	metrics.WriteGaugeUint64(w, `sluice_encryption_keys{state="unusable"}`, unusable)
}
