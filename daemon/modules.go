package daemon

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/correspondents"
	"sluice/filter/plugin"
	"sluice/mail/unpack"
	"sluice/policy/problem"
)

// modules is what the chains of all configurations share.
type modules struct {
	site      *site.Site
	unpacking *unpack.Memory // for unpacking all messages
	host      plugin.Host    // runs other people's modules
	quota     correspondents.Quota
}

func openModules(conf site.Config, here *site.Site) (*modules, service) {
	m := &modules{site: here, unpacking: unpack.NewMemory(conf.UnpackMemory())}
	return m, service{
		apply: func(next *site.State) { m.unpacking.SetLimit(next.Config.UnpackMemory()) },
		stop: func() {
			chains := here.State().Chains
			chains.Incoming.Chain.Retire()
			chains.Outgoing.Chain.Retire()
			m.host.Close()
		},
		problems: m.moduleProblems,
		gauges: func(w io.Writer) {
			metrics.WriteGaugeUint64(w, "sluice_unpack_memory_bytes_in_use", uint64(m.unpacking.Held()))
			m.host.WriteGauges(w)
			if asker := here.State().Chains.LLM; asker != nil {
				asker.Model.WriteGauges(w)
			}
		},
		memory: func(c site.Config) int64 { return c.UnpackMemory() + c.EventMemory() + c.ScanMemory() },
	}
}

// buildChains builds the modules and destinations of a valid configuration. The caller must use or stop them.
func (p *Proxy) buildChains(conf site.Config) (*site.Chains, error) {
	shared := assemble.Shared{
		Unpacking: p.modules.unpacking, Resolver: p.dns, Log: p.log, Memory: p.pod, Catalogue: p.reports.campaigns.catalogue(),
		Desk: p.reports.desk, Learner: p.teacher.learner, Written: p.modules.newBook(conf, p.pod), Host: &p.modules.host, VaultIncoming: p.shelving.entries(),
		ListedLinks: p.linkLists, PolicyInForce: p.site.Policy, Outdated: p.stores.isRestored,
	}
	chains := &site.Chains{Local: p.reports.reportMailbox(conf), Relay: p.prepareRelay(conf, &shared)}
	var err error
	if chains.Built, err = conf.Build(context.Background(), shared); err != nil {
		return nil, err
	}
	logWarnings(p.log, conf.BuildWarnings)
	chains.Relay.Chain = chains.Outgoing.Chain
	if err := p.shelving.join(chains, p.modules.contentModule(conf)); err != nil {
		chains.Stop()
		return nil, err
	}
	return chains, nil
}

func (m *modules) contentModule(conf site.Config) filter.Content {
	return conf.NewContent(m.unpacking)
}

// succeed makes the chains of next take over from those of old, which is nil at the start.
func succeed(old, next *site.State) {
	var before site.Chains
	if old != nil {
		before = *old.Chains
	}
	next.Chains.Incoming.Chain.Succeed(before.Incoming.Chain)
	next.Chains.Outgoing.Chain.Succeed(before.Outgoing.Chain)
}

// moduleProblems returns the DNS lists, the language model and other people's modules that fail, for the status page.
func (m *modules) moduleProblems() (all []problem.Problem) {
	chains := m.site.State().Chains
	if chains.Lists != nil {
		for _, name := range chains.Lists.Off() {
			all = append(all, problem.Problem{
				Code: problem.DNSListOff, Subject: name,
				What:   fmt.Sprintf("The DNS list %s does not work, and is not asked for now", name),
				Remedy: "Mail is filtered without it. The log and \"sluice check-config --connect\" say why.",
			})
		}
	}
	if chains.LLM != nil {
		all = append(all, chains.LLM.Model.Problems()...)
	}
	return append(all, chains.Plugins.Problems(time.Now())...)
}
