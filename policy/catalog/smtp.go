package catalog

// EarlyTalkerScore is stream.EarlyTalkerScore.
const EarlyTalkerScore = 2

// Wire has what package stream finds, and operators can set.
var Wire = Table{
	{Name: "smtp.early_talker", Score: EarlyTalkerScore, Reason: earlyTalker, Text: "The sender talked before the greeting.", Setting: "`banner_delay`"},
	{Name: "smtp.nul", Reason: malformed, Text: "The message contains NUL bytes."},
	{Name: "smtp.long_line", Reason: malformed, Text: "A line of the message is longer than 1,000 bytes (RFC 5322 section 2.1.1)."},
}

// Session has the reasons for which package stream ends a session or a transaction. They cannot be set under "rules".
var Session = Table{
	{Name: "smtp.authres_forged", Reason: falseHeader, Text: "An Authentication-Results field was written in our name.", Setting: "`authres_forged`"},
	{Name: "smtp.bare_newline", Reason: bareNewline, Text: "The message has a line end that is not CRLF.", Setting: "`bare_newline`"},
	{Name: "smtp.chunks", Reason: malformed, Text: "The session was ended, as a message came in too many `BDAT` chunks."},
	{Name: "smtp.errors", Reason: uselessCommands, Text: "The session was ended, as too many of its commands were rejected.", Setting: "`limits.errors`"},
	{Name: "smtp.http", Reason: malformed, Text: "The session was ended, as its client spoke HTTP."},
	{Name: "smtp.idle", Reason: stopped, Text: "The session was ended, as no command came in time.", Setting: "`timeouts.sender_command`"},
	{Name: "smtp.idle_commands", Reason: uselessCommands, Text: "The session was ended, as it sent too many commands without a message.", Setting: "`limits.idle_commands`"},
	{Name: "smtp.shutdown", Reason: busy, Text: "The session was ended, as this pod stops."},
	{Name: "smtp.unknown_recipients", Reason: guessesAddresses,
		Text: "The session was ended, as it named too many recipients that were rejected.", Setting: "`limits.unknown_recipients`"},
	{Name: "smtp.loop", Reason: loop, Text: "The message has passed too many servers, or this one too often, so it runs in a loop."},
	{Name: "smtp.mark_missed", Reason: markMissed,
		Text: "A message larger than the window was tagged, or left untagged, by its beginning. The whole message got another result."},
	{Name: "smtp.memory", Reason: noRoom, Text: "Memory is short.", Setting: "`limits.memory`"},
	{Name: "smtp.not_stored", Reason: notStored,
		Text: "The message was to be kept in the vault, but too few stores have taken it. The sender is told to try again."},
	{Name: "smtp.nul_dot", Reason: malformed, Text: "A line has only a dot and NUL bytes. Servers that drop the NULs would see the end of the message there."},
	{Name: "smtp.relay", Reason: noMailbox, Text: "No route takes mail for the recipient's domain."},
	{Name: "smtp.relay_client", Reason: unknownClient, Text: "The sender at a relay listener does not meet all conditions of any entry of `relay.clients`."},
	{Name: "smtp.relay_field", Reason: noSecretField, Text: "The message does not have the `field` of its relay client exactly once."},
	{Name: "smtp.relay_password", Reason: wrongPassword, Text: "`AUTH` with a wrong name or password, or from outside the client's `networks`."},
	{Name: "smtp.relay_tenant", Reason: otherTenant,
		Text: "A relay client gave an envelope sender in a domain of another tenant, and the message has no valid signature of that tenant or the client does not forward."},
	{Name: "smtp.released_forged", Reason: falseHeader,
		Text: "The sender has written `X-Sluice-Released` or `X-Sluice-Junk-For` into a header of more than 256 KiB, where it cannot be removed."},
	{Name: "smtp.separate", Reason: separately,
		Text: "The recipient cannot share a transaction with the others, because it has another route, tenant or turn, or there are too many. The sender is told to send it the message separately."},
	{Name: "smtp.sessions", Reason: busy, Text: "The connection was refused, as there are as many sessions as `limits.sessions` allows."},
	{Name: "smtp.sessions_per_address", Reason: tooFast,
		Text: "The connection was refused, as its address has as many sessions as `limits.sessions_per_address` allows."},
	{Name: "smtp.unlisted", Reason: noMailbox, Text: "With `recipients: listed`, the recipient is not in its tenant's list of mailboxes."},
	{Name: "smtp.settings_missing", Reason: noSettings,
		Text: "The message would have been rejected, but this pod could not read what might have prevented that: people's changes, lists, reports, or what Redis knows of the sender. The sender is told to try again."},
	{Name: "smtp.size", Reason: tooLarge, Text: "The message is larger than `limits.max_message`, or the route's `max_message`."},
	{Name: "smtp.slow", Reason: tooSlow, Text: "The sender was too slow.", Setting: "`limits.data_rate`, `timeouts.sender_message`"},
	{Name: "smtp.split", Reason: separately,
		Text: "The recipients need different replies, but there can be only one. The sender is told to try again, and then each group of recipients is handled separately."},
	{Name: "smtp.syntax", Reason: invalidAddress, Text: "An address or a parameter is malformed or not supported."},
	{Name: "smtp.timeout", Reason: stopped, Text: "The sender stopped sending in the middle of the message.", Setting: "`timeouts.sender_data`"},
}

// Handshake has the reasons for which a TLS handshake fails. They cannot be set under "rules".
var Handshake = Table{
	{Name: "smtp.tls_certificate", Reason: noTLS, Text: "The TLS handshake failed, as the client refused our certificate."},
	{Name: "smtp.tls_cipher", Reason: noTLS, Text: "The TLS handshake failed, as the client has no cipher, key exchange or kind of signature in common with us."},
	{Name: "smtp.tls_closed", Reason: noTLS, Text: "The client closed the connection during the TLS handshake, without a reason."},
	{Name: "smtp.tls_failed", Reason: noTLS, Text: "The TLS handshake failed for a reason that has no name of its own."},
	{Name: "smtp.tls_plaintext", Reason: noTLS, Text: "The client sent something else than TLS where the handshake must begin."},
	{Name: "smtp.tls_timeout", Reason: noTLS, Text: "The client did not finish the TLS handshake in time.", Setting: "`timeouts.sender_tls`"},
	{Name: "smtp.tls_version", Reason: noTLS, Text: "The TLS handshake failed, as the client offered neither TLS 1.2 nor TLS 1.3."},
}

// Spool has what becomes of mail that waits for its server. It cannot be set under "rules".
var Spool = Table{
	{Name: "spool.expired", Reason: waitedTooLong, Text: "The message has waited for its server for longer than `spool.keep`, and is quarantined."},
	{Name: "spool.refused", Reason: refusedLater, Text: "The message has waited for its server, was then rejected, and is quarantined."},
	{Name: "spool.waited", Reason: waited, Text: "The message has waited for its server.", Note: "The detail is the id under which it came."},
}
