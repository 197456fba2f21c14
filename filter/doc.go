// Package filter connects content modules with messages: it has the interfaces that modules
// implement, the channel they publish on, and the chain that runs them under deadlines.
//
// A Chain is built once for a configuration. A Visit is the chain at work on one session, a Run on
// one transaction:
//
//	stream                 chain                        modules
//	connect                Visit.Connect                SessionChecker
//	HELO, EHLO             Visit.Helo                   SessionChecker
//	MAIL                   Visit.Begin                  TransactionCounter, SenderChecker
//	a group of RCPTs       Run.Recipients               RecipientChecker
//	greylisting            Run.Greylist                 Greylister, at RCPT or at the end of data
//	data begins            Run.Open                     ContentModule.Open
//	each piece             Run.Write                    Scanner.Write, and from Content:
//	                                                    PartScanner.OpenPart, PartData, ClosePart,
//	                                                    Field, Text, Link where they are implemented
//	window outgrown        Run.Overflow                 Overflower.Overflow
//	end of data            Run.Finish                   Scanner.Finish
//	over, or aborted       Run.Ended, Run.Close         OutcomeObserver, TransactionCounter, Scanner.Close
//	the connection ends    Visit.Close                  –
//
// After a reload, Chain.Succeed lets modules take over the state of their predecessors (Successor).
//
// # Checks
//
// Modules publish findings and never decide; policy.Decide turns findings into a disposition.
// Checks of the session and the sender start as soon as possible, each on its own goroutine, while
// stream continues the dialog. The first RCPT waits for them. Then the recipients of a pipelined
// group are checked at the same time. So a session waits for its slowest look-up, not for the sum
// of all. Modules without a look-up run on the session's goroutine (Prompt). Only the look-ups of
// two built-in modules wait for the DNS lists (Visit.ConnectListsFirst).
//
// Findings about the session apply to each of its transactions. A new HELO replaces the findings of
// the last one, and cancels its checks. Findings about one recipient apply to that recipient only.
//
// Greylisting comes last, and only if policy greylists the mail, because asking whether a sender is
// new already records the sender.
//
// # What modules publish
//
// Each module publishes policy.Finding values on its Channel. If a module fails, the chain
// publishes the finding NAME.failed. Modules can also add results to the Authentication-Results
// field (Channel.Authenticated) and other header fields (Channel.AddField), and publish findings
// about one of the message's recipients (Channel.PublishAbout).
//
// Package policy/catalog has one row for each rule of the built-in modules.
//
// Modules inform each other by events on topics (topic.go):
//
//	topic               event       published by    read by
//	Identities          Identity    filter/auth     auth, dnsbl, fuzzy, greylist, reputation, reports
//	SignaturesVerified  struct{}    filter/auth     dnsbl, fuzzy, reputation, reports
//	Links               Link        filter/links    dnsbl, fuzzy, headers
//	Shown               ShownText   filter/links    fuzzy, learned
//
// Checks run at the same time, so a module may publish before another can subscribe. Events of
// session and sender checks are therefore kept, and delivered to modules that subscribe in a later
// check, about a recipient or the content.
//
// # Content
//
// Content parses each message once for all modules: entities, members of archives in archives, and
// text as UTF-8. It publishes defects as findings of its own. It opens a part for the modules once
// the first unpack.HeadSize octets show its type. Parts nest. A module that finds content inside a
// part adds it with Channel.Submit, and all modules receive it as one more leaf. In a chain without
// Content there are no parts, and Submit returns false.
//
// # Order
//
// Delivery is synchronous: when Publish returns, every subscriber has returned, in the order of
// their subscriptions. From Open to Finish all modules run on the session's goroutine. At the end
// of data Content passes on what it held back. Then the scanners that need not wait finish in chain
// order (Ready). The others start after that, at the same time, so their events come from several
// goroutines: events of one publisher stay in order, but a subscriber may be called by two
// publishers at once. Last, a built-in scanner may conclude from what the others have found out.
//
// Findings are sorted by subject (connection, HELO, sender, content), then by module in chain
// order, then in the order they were published. So a verdict does not depend on how the message is
// cut into pieces, or how fast a look-up is.
//
// # Back-pressure and late calls
//
// There are no queues. A slow subscriber slows its publisher, and during Write the whole message
// down to the sender's socket, so subscribers should only note what to do in Finish. The one
// exception is an Overflower: once a message has outgrown its window, Write and PartData may wait,
// for at most the module's deadline in all. No lock is held while a module runs: it may publish,
// subscribe and be called back at any point, nested up to maxNested.
//
// After a check has been awaited, after Finish, after Close and after a failure of the module,
// whatever it publishes is dropped and counted (sluice_channel_dropped_total).
//
// # Failure
//
// A module fails if it panics, returns an error, misses its deadline or publishes too much. The
// failure applies to what the module was called for: the connection, the HELO, the sender, this
// recipient, or the content, of which it then receives nothing more. It is counted, and published
// as a finding whose effect Entry.OnFailure sets. Panic values and error texts are dropped, as they
// may quote the message. A panic of an OutcomeObserver or a Successor is only counted.
//
// Nobody waits for a check or a Finish after its deadline. Its scanner is closed when it returns,
// and Chain.Wait waits for it. Each module may have a bounded number of overdue calls; above that
// it fails without being called.
//
// No deadline can interrupt the calls on the session's goroutine. Together they have a limit on
// processor time, beyond which the message is deferred (timelimit.go).
//
// # Below it
//
// Each module has a folder:
//
//	connection, dnsbl, auth, greylist, reputation  who sends: HELO, DNS lists, SPF, DKIM and DMARC, earlier mail
//	headers, links, linklist, impersonation        signs of spam and phishing
//	attachment, literal, banned                    files and words that must not arrive
//	fuzzy                                          changed copies of known spam
//	starter, learning, learned                     models: the built-in one, the site's own, and one from a file
//	antivirus, llm, plugin                         ask others: scanners, a language model, other people's modules
//	abuse, leak, correspondents                    outgoing mail: stolen accounts, leaked data, answers to it
//
// The others serve them:
//
//	reports     learns from operators, users and spamtraps which mail is spam
//	sender      who sent a message
//	sites       what is known of freemail providers, hosting services and the like
//	visible     the text of a page without what it hides
//	filtertest  runs one module in a test
//	internal    readers that modules share, such as those of CSS and PDF
//
// # Files
//
//	module.go       what modules implement; part.go: what they receive of a message
//	chain.go        the chain; visit.go, run.go and preview.go run it
//	check.go        runs what may wait; failure.go: what counts as a failure
//	channel.go      what modules publish; board.go stores it; topic.go has events
//	others.go       what a module can read of the findings of others
//	header.go       the form of header fields that modules add
//	rules.go        rules, and those of Content
//	sender.go       who sent a message, and by what senders are counted
//	content.go      parses messages, with entity.go, member.go, mail.go and mbox.go
//	piece.go        an open part; tell.go passes parts to modules; submit.go adds some
//	odd.go          parts that other programs may read differently
package filter
