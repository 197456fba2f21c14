package assemble

import (
	"context"

	"sluice/filter"
	"sluice/filter/antivirus"
	"sluice/filter/attachment"
	"sluice/filter/auth"
	"sluice/filter/banned"
	"sluice/filter/connection"
	"sluice/filter/correspondents"
	"sluice/filter/dnsbl"
	"sluice/filter/fuzzy"
	"sluice/filter/greylist"
	"sluice/filter/headers"
	"sluice/filter/impersonation"
	"sluice/filter/leak"
	"sluice/filter/learned"
	"sluice/filter/linklist"
	"sluice/filter/links"
	"sluice/filter/literal"
	"sluice/filter/llm"
	"sluice/filter/reports"
	"sluice/filter/reputation"
	"sluice/filter/sender"
	"sluice/filter/starter"
	"sluice/policy"
	"sluice/policy/catalog"
	"sluice/quarantine/vault/vaultmail"
	"sluice/stream/encryption"
)

// A module is a row of the table.
type module struct {
	name    string
	origins origins      // none: no module, only rules that others find
	needs   prerequisite // zero: nothing

	rules        []filter.Rule
	text         string // heads its rules in the reference; "": it has none there
	listedBefore string // the section that it precedes in the reference; "": it is in the table's order

	// Each function may be nil.
	check func(*Loaded)                         // checks its settings and reads its files; it starts nothing
	open  func(*builder, context.Context) error // makes what can fail, once for all chains; Built.Stop must end what it starts
	build func(*builder) []filter.Entry         // is called for each chain; nothing: the module is off
}

// origins are the kinds of mail that pass a module. Each kind has its chain.
type origins uint8

const (
	incoming origins = 1 << iota
	// No module of outgoing mail judges the connecting host, and only one learns, whom they write to: what our own
	// people send says nothing else about the senders of incoming mail.
	outgoing
	// outgoingContent: the module of incoming mail also reads outgoing messages, so that both chains share its model,
	// its lists' health or its connections.
	outgoingContent
	// noAbuseReports: the module recognises known spam, so outgoing mail that goes only to abuse@ does not pass it.
	noAbuseReports
)

// table has the modules in the order in which a message passes them.
var table = []module{
	{
		name: "smtp", rules: catalog.Export[Rules](catalog.Wire),
		text: "What a sender does on the wire.",
	},
	{
		name: "list", rules: catalog.Export[Rules](catalog.Lists),
		text: "The allow and block lists.",
	},
	{
		name: "user", rules: catalog.Export[Rules](catalog.User),
		text: "Rules under `user_rules`: `user.` and the name.",
	},
	{
		name: "outgoing", origins: outgoing, rules: catalog.Export[Rules](catalog.Outgoing),
		build: always(func(b *builder) filter.Entry { return filter.Entry{Module: b.Guard} }),
		text:  "Who sends outgoing mail, and how much. Set these rules under `outgoing.rules`.",
	},
	// It takes the message apart for the others.
	{
		name: "content", origins: incoming | outgoing, rules: filter.ContentRules,
		build: always(func(b *builder) filter.Entry { return filter.Entry{Module: b.NewContent(b.Unpacking)} }),
		text:  "The message taken apart: MIME, archives, documents.",
	},
	// It costs nothing.
	{
		name: "literal", origins: incoming | outgoing, rules: literal.Rules,
		build: always(func(*builder) filter.Entry { return filter.Entry{Module: literal.Module{}} }),
		text:  "Strings made for tests.",
	},
	// It needs only the beginning of a file.
	{
		name: "attachment", origins: incoming | outgoing, rules: attachment.Rules,
		build: (*builder).buildAttachment,
		text:  "Files that nobody should get by mail.",
	},
	{
		name: "leak", origins: outgoing, rules: leak.Rules, listedBefore: "literal",
		build: always(func(*builder) filter.Entry { return filter.Entry{Module: leak.New()} }),
		text:  "Data loss prevention (DLP) for outgoing mail (`outgoing.leak`). Set these rules under `outgoing.rules`.",
	},
	// It reads From for the others, and must finish before auth does.
	{
		name: "sender", origins: incoming | outgoing, rules: sender.Rules, build: (*builder).buildSender,
		text: "Who sent a message, and [warnings](../policy.md#warn-of-new-and-unproven-senders) about the sender.",
	},
	// It only collects text, and subscribes before links opens the message. Package stream asks its model after all others.
	{
		name: "llm", origins: incoming, rules: llm.Rules, check: (*Loaded).checkLLM, build: (*builder).buildLLM,
		needs: prerequisite{"llm.url", func(l *Loaded) bool { return l.LLMSettings != nil }},
		text:  "The answer of [a language model](../language-model.md) (`llm`).",
	},
	{
		name: "headers", origins: incoming | outgoing, rules: headers.Rules, build: (*builder).buildHeaders,
		text: "What a header says about who made it.",
	},
	{
		name: "links", origins: incoming | outgoing, rules: links.Rules, build: (*builder).buildLinks,
		text: "Links in the message.",
	},
	{
		name: "linklists", origins: incoming | outgoing | noAbuseReports, rules: linklist.Rules,
		check: (*Loaded).checkLinkLists, build: (*builder).buildLinkLists,
		needs: prerequisite{"link_lists", func(l *Loaded) bool { return len(l.LinkLists) > 0 }},
		text:  "Lists of bad links under `link_lists`.",
	},
	{
		name: "banned", origins: incoming, rules: banned.Rules,
		build: always(func(b *builder) filter.Entry {
			return filter.Entry{Module: banned.New(b.Policy.Scope(policy.Mailbox{}))}
		}),
		text: "Your own [words and links](../policy.md#ban-words-and-links) (`banned`).",
	},
	{
		name: "protected", origins: incoming, rules: impersonation.Rules,
		build: always(func(b *builder) filter.Entry {
			m := impersonation.New()
			m.Sites = b.KnownSites
			return m.Entry()
		}),
		text: "Mail that poses as the recipient's own people (`protected_names`).",
	},
	{
		name: "decrypt", origins: incoming, rules: encryption.Rules, check: (*Loaded).checkDecrypt, build: (*builder).buildDecrypt,
		needs: prerequisite{"relay.decrypt", func(l *Loaded) bool { return len(l.Relay.Decrypt) > 0 }},
		text:  "Incoming PGP/MIME mail, opened for scanning (`relay.decrypt`).",
	},
	// Its other half, and its rules, are below.
	{
		name: "replies", origins: outgoing, build: (*builder).buildReplies,
	},
	// The next ones read the text that links has found. This one gives the next a second opinion.
	{
		name: "starter", origins: incoming, rules: starter.Rules,
		build: always(func(b *builder) filter.Entry { return starter.Module{Skips: b.skipLearning()}.Entry() }),
		text:  "Points from [the text model that ships](../training.md#the-starter-model).",
	},
	// It learns while running, and has a message's example before reports labels it.
	{
		name: "learned", origins: incoming, rules: learned.Rules, check: (*Loaded).checkLearning, build: (*builder).buildLearning,
		needs: prerequisite{"learned.online or learned.model", func(l *Loaded) bool { return l.Learned.Online || l.Learned.Model != "" }},
		text:  "Points learned from your own good mail and spam (`learned`).",
	},
	{
		name: "fuzzy", origins: incoming | outgoing | noAbuseReports, rules: fuzzy.Rules,
		check: (*Loaded).checkFingerprint, build: (*builder).buildFuzzy,
		needs: needsFingerprints,
		text:  "Mail of known campaigns, changed or not (`fingerprint`).",
	},
	// It is built with fuzzy, as each calls the other.
	{
		name: "reports", origins: incoming, rules: reports.Rules,
		needs: needsFingerprints,
		text:  "What is learned from reports and spamtraps (`reports`).",
	},
	// With learned.model, this one runs instead of the one that learns.
	{
		name: "learned", origins: incoming | outgoingContent | noAbuseReports, check: (*Loaded).checkLearned, build: (*builder).buildLearned,
	},
	// The others wait for answers, the last ones longest.
	{
		name: "connection", origins: incoming, rules: connection.Rules, build: (*builder).buildConnection,
		text: "Who connects: how often, under which name, from which host.",
	},
	{
		name: "auth", origins: incoming, rules: auth.Rules, build: (*builder).buildAuth,
		needs: prerequisite{"auth.enabled", func(l *Loaded) bool { return l.Auth.Enabled }},
		text:  "Which domains authenticate a message: SPF, DKIM, DMARC.",
	},
	{
		name: "dnsbl", origins: incoming | outgoingContent | noAbuseReports, rules: dnsbl.Rules,
		check: (*Loaded).checkDNSLists, build: (*builder).buildDNSLists,
		text: "DNS lists under `dns_lists`: `dnsbl.` and the name.",
	},
	{
		name: "reputation", origins: incoming, rules: reputation.Rules, check: (*Loaded).checkReputation, build: (*builder).buildReputation,
		needs: prerequisite{"reputation.enabled", func(l *Loaded) bool { return l.Reputation.Enabled }},
		text:  "What senders did before (`reputation`).",
	},
	{
		name: "replies", origins: incoming, rules: correspondents.Rules, build: (*builder).buildReplies,
		text: "Answers to outgoing mail, and its bounces (`relay`).",
	},
	{
		name: "greylist", origins: incoming, rules: greylist.Rules, build: (*builder).buildGreylist,
		text: "Mail of new senders, which is deferred until it comes again (`greylist`).",
	},
	{
		name: "antivirus", origins: incoming | outgoingContent, rules: antivirus.Rules,
		check: (*Loaded).checkAntivirus, open: (*builder).openEngines, build: (*builder).buildAntivirus,
		needs: prerequisite{"antivirus.engines", func(l *Loaded) bool { return len(l.Antivirus.Engines) > 0 }},
		text:  "The antivirus engines.",
	},
	{
		name: "rspamd", rules: antivirus.RspamdRules,
		needs: needsEngine("rspamd"),
		text:  "Engines of type `rspamd`.",
	},
	{
		name: "spamd", rules: antivirus.SpamdRules,
		needs: needsEngine("spamd"),
		text:  "Engines of type `spamd`.",
	},
	{
		name: "milter", rules: antivirus.MilterRules,
		needs: needsEngine("milter"),
		text:  "Engines of type `milter`.",
	},
	// Other people's modules have their names from the configuration, and their rules from their workers.
	{
		name: "modules", origins: incoming | outgoing,
		check: (*Loaded).checkPlugins, open: (*builder).openPlugins, build: func(b *builder) []filter.Entry { return b.built.Plugins.Entries() },
	},
	{
		name: "vault", origins: incoming | outgoing, rules: vaultmail.Rules, build: (*builder).buildVault,
		text: "What the vault keeps of a message for lists and searches (`vault`).",
	},
}

// always returns the build of a module that is never off.
func always(entry func(*builder) filter.Entry) func(*builder) []filter.Entry {
	return func(b *builder) []filter.Entry { return []filter.Entry{entry(b)} }
}
