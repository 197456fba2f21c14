package catalog

import "sluice/policy"

// TooMuchReply is the text of a refusal for a limit that each retry would meet again.
const TooMuchReply = "Cannot be checked; send smaller files, or a link to them"

const deliveredNote = "If you set the action `deliver` (Only add points), it counts only points that you set too."

// Content has the rules of the module content. Defects that good mail often has score nothing.
var Content = Table{
	// Structure. Mail that programs read differently is scored, as good mail rarely is.
	{Name: "mime.header_end", Score: 2, Class: policy.Ambiguous, Reason: ambiguous, Text: "Mail clients may disagree about where the header ends."},
	{Name: "mime.field", Score: 0.5, Reason: malformed, Text: "A header line is not a field, or the name of a field contains spaces or control characters."},
	{Name: "mime.line", Score: 3, Class: policy.OverLimit, Reason: malformed,
		Reply: "From or a Content field has a NUL, or a line of more than 998 octets",
		Text:  "From, Content-Transfer-Encoding or the Content-Type of a multipart has a NUL or a line of more than 998 octets. Mail servers change such a line."},
	{Name: "mime.duplicate", Score: 2, Class: policy.Ambiguous, Reason: ambiguous,
		Text: "Content-Type or another field that describes the content appears twice."},
	{Name: "mime.param", Score: 2, Class: policy.Ambiguous, Reason: ambiguous, Text: "A parameter of a header field is malformed or has several values."},
	{Name: "mime.boundary", Score: 1.5, Class: policy.Ambiguous, Reason: ambiguous, Text: "Mail clients may disagree about where a part begins or ends."},
	{Name: "mime.no_boundary", Score: 1.5, Class: policy.Ambiguous, Reason: ambiguous, Text: "A multipart has no boundary, or its boundary never appears."},
	{Name: "mime.outside", Score: 1, Reason: oddForm, Text: "A multipart has header fields before its first part or after its last."},
	{Name: "mime.encoding", Score: 2, Class: policy.Ambiguous, Reason: ambiguous,
		Text: "A transfer encoding is unknown, or not allowed for the type of the part."},
	{Name: "mime.type", Score: 0.5, Reason: malformed, Text: "A media type is malformed."},
	{Name: "mime.views", Score: 4, Class: policy.OverLimit, Reason: ambiguous,
		Text: "Mail clients may read the message in so many ways that not all were checked."},
	{Name: "mime.base64", Score: 0.5, Class: policy.Ambiguous, Reason: ambiguous, Text: "Content in base64 has invalid characters or wrong padding."},
	{Name: "mime.qp", Reason: malformed, Text: "Content in quoted-printable has invalid escapes."},
	{Name: "mime.uu", Reason: embeddedFile, Text: "The text contains a uuencoded file."},
	{Name: "mime.yenc", Reason: embeddedFile, Text: "The text contains a file in yEnc."},
	{Name: "mime.binhex", Reason: embeddedFile, Text: "The text contains a file in BinHex."},
	{Name: "mime.charset", Score: 0.5, Class: policy.Ambiguous, Reason: ambiguous, Text: "A charset is unknown, or does not match the text."},
	{Name: "mime.word", Score: 0.3, Reason: malformed, Text: "An encoded word in a header field is malformed."},
	{Name: "mime.tnef", Score: 0.5, Class: policy.Ambiguous, Reason: damagedFile, Text: "A TNEF attachment is damaged."},
	{Name: "mime.smime", Score: 0.5, Reason: damagedFile, Text: "An S/MIME part is damaged."},
	{Name: "mime.partial", Force: policy.Reject, Reason: incomplete, Text: "The message is only one piece of a split message, which cannot be scanned as a whole."},
	{Name: "mime.external", Score: 1, Reason: incomplete, Text: "A part has no content of its own, only the address of content elsewhere."},
	{Name: "encrypted.mail", Reason: encrypted, Text: "The message is encrypted (S/MIME, PGP)."},
	{Name: "from.multiple", Score: 1, Reason: noAuthor, Text: "From has several addresses, or none."},
	{Name: "limit.header", Score: 3, Class: policy.Ambiguous, Reason: tooMuchContent, Text: "A header is too large to be read completely."},
	{Name: "limit.field", Class: policy.OverLimit, Reason: malformed,
		Reply: "From or a Content field is too large, has too many values, or is in too large a header",
		Text:  "From or a field that describes the content was not read completely. It is too large, has too many values, or is in too large a header."},
	{Name: "limit.parts", Score: 3, Class: policy.OverLimit, Reason: tooMuchContent, Text: "The message has too many parts to be read completely."},
	{Name: "limit.submitted", Score: 3, Class: policy.OverLimit, Reason: tooMuchContent, Text: "Scripts and links contain too many files to scan them all."},

	// Containers.
	{Name: "archive.bomb", Force: policy.Reject, Reason: tooMuchContent, Text: "An archive becomes extremely large when it is unpacked."},
	{Name: "archive.broken", Score: 0.5, Reason: damagedFile, Text: "An archive or document is damaged. What follows the damage was not read."},
	{Name: "archive.unread", Force: policy.Reject, Reason: damagedFile,
		Text: "An archive or document is damaged and was not scanned, but other programs may be able to open it."},
	{Name: "archive.split", Force: policy.Reject, Reason: closedArchive, Text: "A file is one volume of a split archive, which cannot be scanned as a whole."},
	{Name: "zip.mismatch", Score: 2, Class: policy.Ambiguous, Reason: ambiguousArchive, Text: "The headers in a zip file contradict its directory."},
	{Name: "unpack.method", Force: policy.Reject, Reason: closedFile, Text: "A member of an archive is compressed with an unsupported method."},
	{Name: "unpack.unsupported", Force: policy.Reject, Reason: closedFile, Text: "An archive or document cannot be opened, because of its format or its size."},
	{Name: "limit.dictionary", Force: policy.Reject, Reason: tooMuchContent, Text: "A member of an archive needs more memory for unpacking than is allowed."},
	{Name: "limit.output", Class: policy.OverLimit, Reason: tooMuchContent, Text: "The unpacked content is too large to be read completely."},
	{Name: "limit.depth", Class: policy.OverLimit, Reason: tooMuchContent, Text: "Messages, archives or documents are nested too deeply to be read completely."},
	{Name: "limit.entries", Class: policy.OverLimit, Reason: tooMuchContent, Text: "Archives have too many members to be read completely."},
	{Name: "limit.time", Force: policy.Defer, Reply: "Checking the message took too long", Reason: noTime,
		Text: "Reading the message took too long.", Setting: "`content.unpack.time`"},
	{Name: "limit.memory", Class: policy.OverLimit, Reason: noMemory, Text: "There was no memory left for unpacking.",
		Note: "If other messages held the memory (detail `all`), the message is deferred instead."},
	{Name: "limit.name", Score: 1, Reason: tooMuchContent, Text: "The name of a member of an archive is too long to be read completely."},
	{Name: "encrypted.archive", Score: 6.5, Reason: filePassword, Text: "A member of an archive is encrypted.", Points: deliveredNote},
	{Name: "encrypted.names", Force: policy.Reject, Reason: filePassword, Text: "An archive is encrypted, including the names of its members."},
	{Name: "encrypted.document", Score: 2, Reason: filePassword, Text: "A document is encrypted.",
		Points: "It has 6.5 points if that may hide Office macros, unless it is named `.xlsx`, `.docx` or `.pptx`. A score that you set applies to both kinds. " + deliveredNote},
	{Name: "type.polyglot", Score: 2, Reason: suspiciousFile, Text: "A file is of several types at once."},
	{Name: "type.overlay", Score: 1, Reason: suspiciousFile, Text: "A file has more data after its end."},
	{Name: "type.kind", Reason: oldFormat, Text: "A file has the older format of Office documents (OLE2).", Note: "The detail says which kind it is."},

	// Documents.
	{Name: "office.macro", Score: 2, Reason: macro, Flags: AboutDocument, Text: "An Office document has macros."},
	{Name: "office.autorun", Force: policy.Reject, Reason: autorun, Gravity: Malware, Flags: AboutDocument,
		Text: "An Office document has macros that run by themselves and may do harm.",
		Note: "They can start, load or fetch something or write a file, are disguised, cannot be read whole, or are in the language of Excel 4."},
	{Name: "office.event", Reason: macro, Flags: AboutDocument, Text: "An Office document has macros that run by themselves, but reach nothing outside it."},
	{Name: "office.calls", Score: 2, Reason: macro, Flags: AboutDocument, Text: "An Office document has macros that can start, load or fetch something, or write a file."},
	{Name: "office.external", Score: 2, Reason: loadsContent, Flags: AboutDocument, Text: "An Office document loads external content."},
	{Name: "office.dde", Score: 3, Reason: startsProgram, Gravity: Malware, Flags: AboutDocument, Text: "An Office document starts another program (DDE)."},
	{Name: "office.object", Score: 1.5, Reason: embeddedFile, Flags: AboutDocument, Text: "A document contains an embedded object."},
	{Name: "pdf.script", Score: 2, Reason: pdfProgram, Text: "A PDF contains a script."},
	{Name: "pdf.launch", Force: policy.Reject, Reason: pdfProgram, Gravity: Malware, Text: "A PDF starts a program."},
	{Name: "pdf.link", Reason: activePDF, Text: "A PDF has a link that opens a document on the reader's computer."},
	{Name: "pdf.file", Reason: embeddedFile, Text: "A PDF contains an embedded file."},
	{Name: "pdf.action", Reason: activePDF, Text: "A PDF performs an action when it is opened."},
	{Name: "pdf.form", Reason: activePDF, Text: "A PDF contains an XFA form."},
	{Name: "shortcut.target", Score: 1, Reason: shortcut, Text: "A shortcut opens a program, a file or an address."},
}

// Attachment has the rules of the module attachment. No score reaches the 6 points at which mail is usually tagged.
var Attachment = Table{
	{Name: "attachment.banned", Force: policy.Reject, Reason: bannedFile, Flags: Forbids,
		Text: "A file's name, declared type or content is on the list of rejected attachments. Files inside archives and other files count, too."},
	{Name: "name.rtl", Force: policy.Reject, Reason: falseFileName, Gravity: Malware,
		Text: "A file name contains characters that reverse the direction of writing."},
	{Name: "archive.volume", Force: policy.Reject, Reason: closedArchive, Text: "A file is named like one volume of a split archive, which cannot be scanned."},
	{Name: "name.double", Score: 4, Reason: falseFileName, Gravity: Malware, Text: "A rejected extension is hidden behind a document's extension or many spaces."},
	{Name: "name.trick", Score: 4, Reason: falseFileName, Gravity: Malware,
		Text: "A file name contains NUL, ::$DATA or .{CLSID}, so some programs see a shorter name."},
	{Name: "name.unusual", Score: 1, Reason: suspiciousFile, Text: "A file has a name that is otherwise rejected, but is harmless here.",
		Note: "Examples: a script in an e-book, a library of circuits named `.lib`, a picture named `IM.001`."},
	{Name: "type.mismatch", Score: 2, Reason: falseFileType, Text: "A file's content does not match its extension."},
	{Name: "attachment.html", Score: 0.5, Reason: attachedPage, Flags: Forbids, Text: "A web page is attached as a file."},
	{Name: "attachment.hidden", Reason: bannedFile, Flags: Forbids, Text: "Outlook hides files with this extension from the recipient.",
		Note: "To tell the sender, set an action."},
}

// Literal has the rules of the module literal.
var Literal = Table{
	{Name: "literal.gtube", Force: policy.Reject, Reason: testSpam, Flags: Convicts, Text: "The message contains GTUBE, the test string for spam filters."},
	{Name: "literal.eicar", Force: policy.Reject, Reason: testVirus, Gravity: Malware, Flags: Convicts, Text: "The message contains EICAR, the test string for virus scanners."},
}

// Decrypt has the rules of the module decrypt.
var Decrypt = Table{
	{Name: "decrypt.opened", Reason: decrypted, Text: "PGP/MIME content was decrypted and scanned. The recipient gets the message as it came."},
	{Name: "decrypt.closed", Reason: notDecrypted,
		Text: "The tenant has keys, but PGP/MIME content was not scanned: it is for another key, damaged, too large, or the message has more than 4 such parts."},
}

// Vault has the rules of the module vault.
var Vault = Table{
	{Name: "vault.failed", Reason: unchecked, Flags: Failure, Text: "The text of the message could not be read for the vault, so no search finds it by its words.",
		Note: "Has no effect unless you set a score or an action."},
}
