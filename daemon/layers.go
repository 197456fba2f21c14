package daemon

import (
	"sluice/console/backend"
	"sluice/daemon/site"
	"sluice/filter/learning"
)

// describeLayers returns the defences that need a setting, and whether each has it.
func describeLayers(l site.Config, learner *learning.Learner, greylists bool) []backend.Layer {
	reports := backend.Layer{
		Name: "reports", Title: "Spam reports by mail", On: l.Reports.Spam != "" || l.Reports.Token != "" || len(l.Reports.Traps) > 0,
		How:     "Users have no address to which they can forward spam. Choose one in a separate domain, whose MX is Sluice.",
		Setting: "reports: {spam: spam@reports.example.test}", Page: "docs/training.md#report-spam",
	}
	if l.Fingerprint.Memory == 0 {
		reports.On, reports.Setting = false, "fingerprint: {memory: 64MiB}"
		reports.How = "Nobody can report spam, as fingerprints are off. Give them memory and restart."
	}
	return []backend.Layer{
		{
			Name: "lists", Title: "DNS lists", On: len(l.DNSLists) > 0,
			How:     "Known sources of spam are not recognised. Choose lists whose terms of use you meet.",
			Setting: "dns_lists: [{preset: spamhaus-zen}, {preset: spamhaus-dbl}]", Page: "docs/checks.md#dns-lists",
		},
		{
			Name: "link_lists", Title: "Downloaded link lists", On: len(l.LinkLists) > 0,
			How:     "No list of phishing or malware links is downloaded. SURBL and URIBL are DNS lists, which have their own setting. Choose lists whose terms of use you meet.",
			Setting: `link_lists: [{url: "https://lists.example.test/bad-links.txt"}]`, Page: "docs/checks.md#link-lists",
		},
		{
			Name: "antivirus", Title: "Antivirus", On: l.HasVirusScanner(),
			How:     "No message is scanned for viruses. Start clamd and run “sluice setup --clamd=yes --apply”, or add a scanner to the configuration file.",
			Setting: `antivirus: {engines: [{name: clamav, address: "unix:/run/clamav/clamd.ctl"}]}`, Page: "docs/scanners.md",
		},
		{
			Name: "greylisting", Title: "Greylisting", On: greylists,
			How:     "Doubtful mail of new senders is accepted at once. Let it wait for a second attempt.",
			Setting: "greylist: doubt", Page: "docs/checks.md#greylisting",
		},
		{
			Name: "llm", Title: "Language model", On: l.LLMSettings != nil,
			How:     `A large model can tag spam that the other checks miss. It gets excerpts of strangers' mail. Try it first with "sluice llm test".`,
			Setting: `llm: {url: "https://api.example.test/v1", model: NAME}`, Page: "docs/language-model.md",
		},
		reports,
		describeLearning(l, learner),
	}
}
