// Package cluster shares a few kinds of entries among all pods: who was greylisted, which senders
// are known, how they behaved, and small values (registers). A pod is one running instance of the
// program. Each pod has all entries in memory and answers from there. There is no leader and no
// disk. A change that other pods have confirmed survives the pod that made it.
//
// # How a value travels
//
//	register.go  Put writes it to the table and makes a record of it
//	confirm.go   publish adds the record to the ring
//	ring.go      holds this pod's latest changes, numbered
//	writer.go    each stream sends the changes after its position in the ring
//	stream.go    the other pod merges the record into its own table
//	register.go  Get finds the value there
//
// Other entries travel the same way: greylist.go, known.go, label.go, and reputation.go with gather.go.
// Each of these files has the exported methods first, then a function without side effects that
// merges two entries, and then the format of a record.
//
// # Parts
//
//	table.go    the one type of table, of bounded size; tables.go has the five tables
//	report.go   the registers of reports, for which all pods have the same room
//	record.go   the format of entries; frame.go: the frames of a stream
//	outbox.go   what a stream sends besides changes; message.go: calls and their answers
//	proof.go    pods prove that they know the secret; secret.go derives keys from it
//	clock.go    ages without a common clock; watch.go wakes those who wait for a change
//	metrics.go  counters
//
// # Pods come and go
//
//	peer.go      New and its configuration; run.go: Run, and the check of the configuration
//	gossip.go    learns from memberlist which pods are alive; join.go finds the first by DNS
//	gossipaddress.go  chooses the address that this pod announces
//	share.go     keeps a stream to each of them; connect.go dials and accepts
//	nodes.go     what is known of each pod; progress.go: whose changes a pod has
//	repair.go    snapshots, for pods that have missed changes
//	state.go     whether this pod may serve, and the card that tells the others
//	member.go    Members; call.go: Call and Handle, for questions that only one pod can answer
//	backlog.go   calls that wait for their turn
//	handover.go  two processes of one pod during an upgrade
//	dump.go      a copy of all tables for a later process; secret_earlier.go: the keys that come with it
//
// # Redis instead of tables
//
//	engine.go       queues requests for a Redis or Valkey server; enginerun.go sends them
//	engineaddress.go  connects to a single server, through Sentinel, or to a Cluster
//	engineshard.go  what differs in a Cluster: hash tags, and slots that move
//	each.go         many look-ups in one round trip
//	enginefault.go  what is wrong with the server, for the log and the status page
//	checked.go      Save, Lookup and ReadAll, which report that the server has failed
//	engineentry.go  the format of entries there; enginejournal.go: of the latest changes of reports
//	enginecheck.go  tests the server when a configuration is checked
//
// # Redis instead of streams
//
//	relay.go        without Peers, pods find and call each other by publish and subscribe
//	relayline.go    its connections; relaypacket.go: the sealed format of what is published
//	roster.go       which pods there are, and which packets are replays
//	relaycall.go    calls and answers, in pieces that the recipient grants
//
// # Below it
//
//	store           objects in S3 buckets or in a folder
//	persist         keeps what pods share in stores, so that it outlasts a restart of all
//	seal            encrypts links, cookies and stored records
//	shard           chooses the pod for a piece of work
//	numbering       the numbers of all registers and calls
//	journal, decay  which registers have changed; how counts fade
package cluster
