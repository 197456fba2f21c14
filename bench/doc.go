// Command bench measures Sluice from the outside, beside other proxies, and checks
// whether mail was lost.
//
// Proxies run as separate processes, which it reaches over loopback sockets and observes
// through /proc and /metrics. A command starts a peer (peer.go, peer_*.go) in front of a sink
// (sink.go, or smtp-sink), sends mail through it with a generator (generator.go, or
// smtp-source), and turns the measurements into a result (result.go): tables, JSON and
// perhaps a chart (chart.go). Each command has a file: mx.go, sidebyside.go, tls.go,
// memory.go, shapes.go, allocs.go, antivirus.go, ledger.go, pods.go.
//
// Each round runs every peer once, in rotating order, and comparisons are made within a
// round, so that a disturbance of the machine affects all peers alike. The ledger's audit is a
// pure function (check.go) of the records (books.go) of the generator and the sinks. Its scenarios
// are in scenarios.go and queue.go, and those with several pods (ledgerpods.go) in ledgeroutgoing.go and
// ledgervault.go, whose stores are in ledgerstores.go. sideoutgoing.go is sidebyside for outgoing mail,
// and sidemail.go for stored and generated mail (mixed.go, newsletter.go). mxsite.go adds TLS, signatures and DNS to that
// mail, for the clients of mxclients.go. profile.go profiles Sluice under them. interrupt.go ends a command at a signal.
//
// corpus.go, learned.go, fingerprint.go and weights.go need neither sink nor generator: they
// run proxy on folders of mail. detect.go replays such folders through pods (detectreplay.go) and
// other filters (detectpeers.go): it takes a stored message apart (detectmail.go), reads where it
// came from (detectorigin.go), and makes that true again in DNS (detectzone.go). detectusers.go has
// those who report wrongly, and spammers who first send harmless mail. detectmodel.go stands between the pods and a
// language model, as a server of chat completions (chat.go), and detectknown.go computes who would be known at
// the stored times. collect.go makes such folders from public
// mail, and collectlists.go undoes what mailing lists did to it.
//
// Every measurement stays on loopback, except for network namespaces in podnet.go. Files go to the
// folder given by --out and to one temporary folder; clamd's go to one in memory.
package main
