package wire

import (
	"strconv"
	"strings"
)

// An OwnReply is a row in the table of the replies that Sluice itself gives. Meaning and Remedy
// are for docs/reference/replies.md, which TestRepliesPage makes from the table.
type OwnReply struct {
	Reply
	Meaning, Remedy string
}

// OwnReplies is the table of Sluice's own replies, in the order of docs/reference/replies.md.
var OwnReplies []OwnReply

// own adds a row to the table and returns its Reply. Senders read the text in a bounce.
// Reply.With replaces words in angle brackets.
func own(code int, enhanced, text, meaning, remedy string) Reply {
	r := Reply{code, enhanced, text}
	OwnReplies = append(OwnReplies, OwnReply{r, meaning, remedy})
	return r
}

// With returns r with value in place of the first word in angle brackets in its text.
func (r Reply) With(value string) Reply {
	before, rest, _ := strings.Cut(r.Text, "<")
	if _, after, ok := strings.Cut(rest, ">"); ok {
		r.Text = before + value + after
	}
	return r
}

// Success.
var (
	ReplyGreeting      = own(220, "", "<host> ESMTP Sluice id=<session>", "greeting", "")
	ReplyStartTLS      = own(220, "2.0.0", "Go ahead", "`STARTTLS`", "")
	ReplyHelp          = own(214, "2.0.0", "RFC 5321", "`HELP`", "")
	ReplyBye           = own(221, "2.0.0", "Bye", "`QUIT`", "")
	ReplySender        = own(250, "2.1.0", "OK", "`MAIL`. No server has been asked yet", "")
	ReplyOK            = own(250, "2.0.0", "OK", "`RSET`, `NOOP`, or `BDAT` with a part of a message", "")
	ReplyAccepted      = own(250, "2.0.0", "Accepted", "a quarantine, or another server that the policy chose, has confirmed the message; or the policy's action is `discard`", "")
	ReplyMayWait       = own(250, "2.1.5", "OK", "`RCPT` for a known recipient whose server is down, on a route with a `spool`; or for one who may have the message from an earlier attempt", "")
	ReplySpooled       = own(250, "2.0.0", "Spooled: the recipient's server is down, and gets it when it is back", "the route has a `spool`, and none of its servers can be reached. Most stores have the sealed message", "")
	ReplyVRFY          = own(252, "2.0.0", "Send it and see", "`VRFY`: only the recipient's server knows the mailboxes", "") // RFC 5321 section 3.5.3
	ReplyAuthenticated = own(235, "2.7.0", "Logged in", "`AUTH` at a relay listener", "")
	ReplyData          = own(354, "", "Go on", "`DATA`", "")
)

// Refusals: the sender gets the message back.
var (
	ReplyRefused = own(550, "5.7.1", "[<rule>] <file>: Refused",
		"the policy rejects the message by this rule ([all rules](rules.md)), or by the score, to which this rule added most. If a file is the reason, its name follows, in ASCII and at most 80 characters long, with what was found in it, such as a virus: `[antivirus.infected] invoice.pdf (Win.Test.EICAR): Refused`. `; see <url>` is added if `refusal_url` or `console.url` is set, `; contact <address>` if `contact` is set. A rule's own `text` replaces `Refused`. The enhanced code is `5.6.0` for content that mail clients read in different ways, with `ambiguity: reject`, and `5.7.20` to `5.7.26` for rules under `auth` (RFC 7372)",
		"look up the id in [the log](../troubleshooting.md#what-became-of-a-message); `sluice scan` shows more. Allow the sender, or change the rule's action or score")
	ReplyRelayDenied = own(550, "5.7.1", "Relay denied",
		"the part before the last `@` names another host (`ann%other.test@y.test`), to which your server might relay it. Relay clients may use such an address in other domains. They get this reply if no outgoing route is for the recipient's domain",
		"for a relay client, add a route")
	ReplyNoMailbox = own(550, "5.1.1", "No such mailbox here",
		"with `recipients: listed`: the address is not in its tenant's [list of mailboxes](../mailboxes.md)", "add the mailbox to the list, or to the directory")
	ReplyOtherTenant = own(550, "5.7.1", "The sender's domain belongs to another tenant",
		"a [relay client](../outgoing.md) gave an envelope sender in one of your domains that is not its tenant's. With `outgoing.sender` off, only a message without that tenant's valid signature gets this", "correct the client's `tenant`, or give that tenant a client with the same proofs; see also [forwarding](../mailboxes.md#forwarding)")
	ReplyBareNewline = own(550, "5.5.2", "Bare CR or LF: lines must end in CRLF",
		"with `bare_newline: reject`: the message has a CR or LF that is not part of a CRLF, which could hide a second message in it",
		"fix the sending program, or set `bare_newline` to its default")
	ReplyNULDot = own(550, "5.5.2", "NUL octets beside a lone dot",
		"a line of the message consists of a dot and NUL bytes. A server that drops NULs would take it for the end of the message, and the rest for a second one",
		"none: no program sends that by accident")
	replyTooBig = own(552, "5.3.4", "Message exceeds <n> bytes",
		"larger than the route, its server or `limits.max_message` allows", "")
	ReplyHops = own(554, "5.4.6", "Too many hops: the message runs in a loop",
		"more than 100 `Received` fields, or more than 5 from this installation", "check the routes of Sluice and of your server")

	// The sender asked for an extension that the recipient's server lacks. These replies are
	// permanent: use ReplyShrunkOffer unless all the recipient's servers are known to lack it.
	ReplyNoUTF8 = own(550, "5.6.7", "Recipient's server cannot take UTF-8 addresses",
		"the message has UTF-8 addresses, and the server does not support `SMTPUTF8`", "")
	ReplyNoDSN = own(550, "5.3.3", "Recipient's server does not support NOTIFY",
		"the sender wants a report of successful delivery, or no reports at all, and the server does not support `DSN`", "")
	ReplyNoRequireTLS = own(550, "5.7.30", "Recipient's server does not support REQUIRETLS",
		"the sender wants guaranteed TLS, and the server does not offer it", "")
	ReplyNoFinalCRLF = own(554, "5.6.3", "Message must end in CRLF",
		"with `final_crlf: refuse`: the message came by `BDAT` and does not end in CRLF, but the server supports only `DATA`", "remove that setting")
)

// The sender's own mistakes. Those that Postfix accepts by default are accepted here as
// well, such as MAIL without HELO.
var (
	ReplyNeedsUTF8 = own(550, "5.6.7", "Address needs SMTPUTF8",
		"an alias leads to a UTF-8 address, and the sender has not given the `SMTPUTF8` parameter", "")
	ReplyFoldedLetter = own(553, "5.1.3", "Address has a ligature, a long s or a Kelvin sign; write plain letters",
		"`RCPT` with such a letter before the `@`, as in `ſam@y.test`. Postfix would deliver it to `sam`, whose settings would not have applied. Relay clients may use such an address in other domains",
		"type the address instead of copying it from a document")
	ReplySyntax        = own(500, "5.5.2", "Syntax error", "a command line that is too long, or has a CR in the middle", "fix the sending program")
	ReplyArgument      = own(501, "5.5.4", "Bad argument", "a command with a malformed argument, or with one that it must not have", "fix the sending program")
	ReplyVerb          = own(502, "5.5.1", "Command not implemented", "a command that Sluice does not support", "fix the sending program")
	ReplySequence      = own(503, "5.5.1", "Bad sequence of commands", "a command at the wrong time, such as `RCPT` before `MAIL`", "fix the sending program")
	ReplyAuthMechanism = own(504, "5.5.4", "Use AUTH PLAIN or LOGIN", "`AUTH` with another mechanism", "fix the sending program")
	ReplyAuthFailed    = own(535, "5.7.8", "Wrong name or password",
		"`AUTH` with a name and password that no entry of `relay.clients` has, or from outside that entry's `networks`. The reply is delayed by 1 to 8 s", "compare the client's settings with its entry")
	ReplyAuthNeedsTLS = own(538, "5.7.11", "AUTH needs TLS", "`AUTH` before `STARTTLS`", "make the client use TLS")
	ReplyPipelined    = own(503, "5.5.0", "Improper pipelining",
		"the sender did not wait for the reply to `DATA`, `EHLO` or `STARTTLS`. The connection is closed, so that no part of a message runs as commands", "fix the sending program")
)

// parseReplies are the replies to arguments that a parser refused. Their order matters:
// errReversePath is also an ErrPath. RFC 3463 sections 3.2 and 3.6, RFC 6531 section 3.5,
// RFC 1870 section 6.1.
var parseReplies = []struct {
	err   error
	reply Reply
}{
	{errReversePath, own(501, "5.1.7", "Malformed sender address", "`MAIL` with a malformed address", "fix the sending program")},
	{ErrPath, own(501, "5.1.3", "Malformed recipient address", "`RCPT` with a malformed address", "fix the sending program")},
	{ErrPathLong, own(501, "5.5.4", "Address too long", "more than 128 bytes before the `@`, or more than 254 in all", "fix the sending program")},
	{ErrRouting, ReplyRelayDenied},
	{ErrUTF8, own(553, "5.6.7", "Address needs SMTPUTF8", "a UTF-8 address without the `SMTPUTF8` parameter", "fix the sending program")},
	{ErrParameter, own(555, "5.5.4", "Parameter not recognised", "an unknown parameter, or `REQUIRETLS` when it was not offered", "fix the sending program")},
	{ErrParamTwice, own(501, "5.5.4", "Parameter given twice", "`MAIL` or `RCPT` with the same parameter twice", "fix the sending program")},
	{ErrParamValue, own(501, "5.5.4", "Bad parameter value", "`MAIL` or `RCPT` with a parameter that has a wrong value or lacks one", "fix the sending program")},
	{ErrSizeHuge, own(552, "5.3.4", "Message too large", "the declared size is 2^63 bytes or more", "fix the sending program")},
}

// Deferrals: the sender keeps the message and tries again.
var (
	ReplyLocal = own(451, "4.3.0", "Local problem, try again later",
		"something failed in Sluice; the log says what", "if it keeps happening, report it")
	ReplyNotStored = own(451, "4.3.0", "Could not be stored, try again later",
		"the message is to be quarantined in the vault, or to wait there for its server, but too few stores have taken it", "the status page says what is wrong with the stores")
	ReplyShrunkOffer = own(451, "4.3.5", "Recipient's server has lost an extension, try again",
		"the sender used an extension that Sluice had offered, but this server does not support it. Sluice has already corrected its offer", "none")
	ReplyNoMailboxSoft = own(450, "4.1.1", "No such mailbox here",
		"with `recipients: listed` and `soft`: the address is not in its tenant's [list of mailboxes](../mailboxes.md)", "add the mailbox to the list, or to the directory")
	ReplyRelayDeniedSoft = own(451, "4.7.1", "Relay denied, try again later",
		"no route is for the recipient's domain",
		"the status names [the domains and clients that seem to be yours](../monitoring.md#mail-without-a-route)")
	ReplyIncomplete = own(451, "4.3.5", "Settings are not complete yet, try again later",
		"Sluice or the recipient's server would have rejected or discarded the message, but this pod lacks the changes that people have made, such as aliases, servers and allow lists: no store and no other pod has answered since it started. Or it could not read a list, a report or the sender's past that might have prevented the rejection",
		"the status page says what is wrong with the stores or Redis")
	ReplyUnreachable = own(451, "4.4.1", "Recipient's server not reachable",
		"Sluice could not connect to any server of the route. For outgoing mail the reply goes on to say why",
		"the log says why (`server not reachable`); `sluice check-config --connect` tries all of them")
	ReplyUnconfirmed = own(451, "4.4.2", "Recipient's server did not confirm",
		"the server closed the connection, replied too late, or sent something that is not SMTP. If that was after the end of data, the server may have the message, and Sluice remembers its reply if it still comes. Or the server of a quarantine rejected the message: its reply is only in the log",
		"check the server")
	ReplyBusy = own(451, "4.4.5", "Recipient's server busy",
		"all connections that `max_connections` or the server allows are in use; or more than half are, and the sender's network already has a fifth",
		"raise `max_connections`, if the server can take it")
	ReplyRoutingLoop = own(451, "4.4.6", "Routing error: this server would send to itself",
		"the route leads back to this Sluice", "correct the route")
	ReplyInsecure = own(451, "4.7.5", "Secure connection to the recipient's server not possible",
		"the server's TLS is not as secure as the route's `tls` demands. For outgoing mail the reply goes on to say why", "fix the server's certificate, or choose a less strict `tls`")
	ReplyUnchecked = own(451, "4.7.1", "Could not be checked, try again later",
		"a filter failed, and is set to defer mail that it could not check", "check the filter")
	ReplyHeld = own(451, "4.7.1", "[<rule>] Possible spam, held until its recipient releases it; please keep trying",
		"the message is [quarantined at its sender](../quarantine.md#quarantine-at-the-sender). A page and a contact are added as in rejections",
		"the recipient releases it, or allows the sender")
	ReplyDeferred = own(451, "4.7.1", "[<rule>] <file>: Try again later",
		"a rule defers the message. Its own `text` replaces `Try again later`, and a file is named as in rejections. Reasons: an antivirus engine did not answer or could not scan everything (`antivirus.quorum`, `antivirus.unscannable`); other messages hold the memory for unpacking (`limit.memory`); no quarantine is set; or the policy chose another server, or other tags, when [a message larger than the window](../delivery-guarantee.md#a-large-message) was already on its way. The next attempt follows that choice",
		"check the engine. For memory, none: the next attempt may succeed")
	ReplyNobodyYet = own(451, "4.5.1", "No recipient accepted yet, try again later",
		"`DATA` without an accepted recipient, after some were deferred", "none")
	ReplyNoClient = own(454, "4.7.1", "Relay access denied: not a known client",
		"to `RCPT` at a relay listener: the sender has not given every proof of any entry of `relay.clients`. It keeps its mail", "if it is your server, correct its entry: [who may send](../outgoing.md#who-may-send)")
	ReplyNoField = own(454, "4.7.1", "Relay access denied: the client's header field is missing or wrong",
		"the message does not have the `field` of its relay client exactly once", "correct the rule at the provider that adds the field")
	ReplyAuthLater = own(454, "4.7.0", "Too many wrong passwords, try again later",
		"`AUTH` from an address whose wrong passwords are still waiting for their replies", "find out who guesses")
	ReplyMemory = own(452, "4.3.1", "Short of memory, try again later",
		"all messages together need more than `limits.memory`, or outgoing ones more than half of it", "raise `limits.memory`, or lower `lookahead`")
	ReplySeparately = own(452, "4.5.3", "Too many recipients for one transaction, send the others separately",
		"to `RCPT`: this recipient has another route or tenant than those before; the transaction has too many recipients, or too many unknown ones; or this recipient has to wait for others (next row)",
		"none: senders do that on their own")
	ReplyParted = own(451, "4.5.3", "Recipients need separate transactions, try again later",
		"to the end of data: some recipients should get the message and others not, but one reply counts for all; or a message larger than the window is tagged for only some. At the next attempts, Sluice [accepts one kind of recipient at a time](../delivery-guarantee.md#several-recipients)",
		"none. [The log](../troubleshooting.md#why-was-it-deferred) shows which recipients do not get it, and by which rule")
)

// Replies before the connection is closed.
var (
	ReplyShutdown = own(421, "4.3.2", "<host> restarting",
		"Sluice is stopping. The next attempt reaches the new process, or another instance", "none")
	ReplyCrowded = own(421, "4.3.1", "Too many sessions, try again later",
		"as many sessions are open as `limits.sessions` allows", "raise the limit, or run more instances")
	ReplyTooMuch = own(421, "4.7.0", "Too many connections or errors from <net>",
		"too many connections from one address (`limits.sessions_per_address`); or in one session too many mistakes (`limits.errors`), commands without a message (`limits.idle_commands`), or unknown recipients (`limits.unknown_recipients`)",
		"none, or raise the limit")
	ReplyIdle = own(421, "4.4.2", "Timeout: nothing was sent",
		"the sender was silent for longer than `timeouts` allow", "none")
	ReplyTooSlow = own(421, "4.4.2", "Timeout: the message came too slowly",
		"the sender was slower than `limits.data_rate`, or took longer for the message than `timeouts` allow", "none")
)

// ReplyTooBig returns the reply to a message of more than limit octets (RFC 1870 section 6).
func ReplyTooBig(limit int64) Reply { return replyTooBig.With(strconv.FormatInt(limit, 10)) }
