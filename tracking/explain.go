package tracking

import "strings"

// An Explanation says what a rule means, for people who do not know our rules.
type Explanation struct {
	rule string // a rule's name; if it ends with "." or "_", the beginning of several names
	// Why completes the sentence "It was refused because …". Empty: the rule is unknown.
	Why string
	// Told explains the rule to the message's sender, in whole sentences.
	Told string
	// Helps lists what the sender can do.
	Helps []Help
	// AboutSender is true if the rule judges the sender (policy.Sender): it has no effect on a
	// sender who is on an allow list.
	AboutSender bool
}

// A Help is one thing that a sender can do.
type Help struct{ Do, How string }

// toldReported does not tell a sender who has reported him.
const toldReported = "It resembles mail that was reported as spam."

// Helps for several rules.
var (
	asPDF     = Help{"Send it as a PDF", "In Word or Excel, choose File, Save as, PDF. Then send your message again."}
	shareFile = Help{"Share the file in another way", "Put it where the recipient can download it, and send the link."}
	plainText = Help{"Write in plain words", "Leave out capitals, pictures and links that are not needed. Then send your message again."}
	ownServer = Help{"Send it as you usually do", "Use the mail server of your company or provider. If you did, show this page to the people who run it."}
	wait      = Help{"Do nothing", "Your mail server will try again by itself, mostly within half an hour."}
	scan      = Help{"Look for a virus", "Have your computer and the file checked. Then send a clean copy."}
	oneByOne  = Help{"Send the files without an archive", "Attach them one by one."}
	// CheckAddress is for a mailbox that does not exist, SendLink for a message that is too large.
	CheckAddress = Help{"Check the address", "Is a letter missing, or one too many?"}
	SendLink     = shareFile
)

// explanations are tried from first to last: the first that matches a rule explains it.
var explanations = []Explanation{
	{rule: "list.allow", Why: "its sender is on an allow list", Told: "It was let through."},
	{rule: "list.forgiven", Why: "its sender is on an allow list", Told: "It was let through."},
	{rule: "list.block", Why: "its sender is on a block list", Told: "The recipient does not accept mail from your address.", AboutSender: true},
	{rule: "literal.gtube", Why: "it contains the test text for spam filters", Told: "It contains GTUBE, a text that every spam filter refuses."},
	{rule: "literal.eicar", Why: "it contains the test file for virus scanners", Told: "It contains EICAR, a test file that every virus scanner refuses."},

	{rule: "antivirus.infected", Why: "there is a virus in it", Told: "A file in it contains a virus.", Helps: []Help{scan}},
	{rule: "antivirus.minority", Why: "one of the virus scanners found something", Told: "A virus scanner found something in it.", Helps: []Help{scan}},
	{rule: "antivirus.heuristic", Why: "a virus scanner suspects something in it", Told: "A virus scanner suspects a file or a link in it.", Helps: []Help{asPDF}},
	{rule: "antivirus.", Why: "it could not be checked for viruses", Told: "It could not be checked for viruses just now.", Helps: []Help{wait}},

	{rule: "office.autorun", Why: "a document in it has macros that start by themselves",
		Told:  "A document in it contains a program (a macro) that starts when the document is opened. Such files often carry viruses, so we accept them from nobody.",
		Helps: []Help{asPDF, {"Or save it without the macro", "Choose the type “Word document (.docx)” or “Excel workbook (.xlsx)”."}}},
	{rule: "office.", Why: "a document in it contains a program",
		Told:  "A document in it contains a program, or loads something from elsewhere when it is opened.",
		Helps: []Help{asPDF}},
	{rule: "pdf.", Why: "a PDF in it contains a program", Told: "A PDF in it contains a program, or starts one.",
		Helps: []Help{{"Print it into a new PDF", "Open the file, choose Print, and “Save as PDF”. Then send the new file."}}},
	{rule: "decrypt.opened", Why: "it is encrypted, and was opened to be checked", Told: "It is encrypted.",
		Helps: []Help{{"Send it without encryption", "Encrypted mail is not accepted here."}}},
	{rule: "decrypt.", Why: "it is encrypted, and could not be opened to be checked", Told: "It is encrypted, and none of our keys opens it.",
		Helps: []Help{{"Ask the recipient for the right key", "Then encrypt your message again."}}},
	{rule: "encrypted.mail", Why: "it is encrypted, so it could not be checked", Told: "It is encrypted, so it could not be checked.",
		Helps: []Help{{"Send it without encryption", "Then it can be checked."}}},
	{rule: "encrypted.", Why: "a file in it has a password, so it could not be checked", Told: "A file in it has a password, so it could not be checked.",
		Helps: []Help{{"Send it without a password", "Then it can be checked."}, shareFile}},
	{rule: "attachment.banned", Why: "a file in it is of a kind that is not accepted by mail",
		Told: "A file in it is of a kind that we do not accept by mail, because such files often carry viruses.", Helps: []Help{asPDF, shareFile}},
	{rule: "attachment.html", Why: "a web page is attached to it, as in mail that steals passwords",
		Told: "A web page is attached to it, as in mail that steals passwords.", Helps: []Help{asPDF}},
	{rule: "attachment.", Why: "a file in it is suspicious", Told: "A file in it looks like one that hides something.", Helps: []Help{asPDF}},
	{rule: "name.", Why: "the name of a file in it hides what the file is", Told: "The name of a file in it hides what kind of file it is.",
		Helps: []Help{{"Give the file a plain name", "Use letters, digits, one dot and its true ending, as in “plan.pdf”."}}},
	{rule: "type.", Why: "a file in it is not what its name says", Told: "A file in it is of another kind than its name says.", Helps: []Help{asPDF}},
	{rule: "shortcut.", Why: "a file in it starts a program", Told: "A file in it starts a program when it is opened.", Helps: []Help{shareFile}},
	{rule: "zip.", Why: "an archive in it shows different files to different programs",
		Told: "An archive in it shows different files to different programs.", Helps: []Help{oneByOne}},
	{rule: "archive.", Why: "an archive in it could not be opened", Told: "An archive in it could not be opened, so it could not be checked.", Helps: []Help{oneByOne, shareFile}},
	{rule: "unpack.", Why: "a file in it could not be opened", Told: "A file in it could not be opened, so it could not be checked.", Helps: []Help{shareFile}},
	{rule: "limit.time", Why: "checking it took too long", Told: "Checking it took too long.", Helps: []Help{wait}},
	{rule: "limit.memory", Why: "there was no memory left to check it", Told: "It could not be checked just now.", Helps: []Help{wait}},
	{rule: "limit.", Why: "there is more in it than can be checked", Told: "There is more in it than can be checked.",
		Helps: []Help{{"Send less at once", "Divide it among several messages."}, shareFile}},
	{rule: "html.password", Why: "an attached web page asks for a password", Told: "An attached web page asks for a password.", Helps: []Help{asPDF}},
	{rule: "html.hidden_password", Why: "an attached web page asks for a password, and hides that", Told: "An attached web page asks for a password.", Helps: []Help{asPDF}},
	{rule: "html.", Why: "a web page in it hides a file", Told: "A web page in it hides a file that a browser would save.", Helps: []Help{asPDF}},
	{rule: "svg.", Why: "a picture in it contains a program", Told: "A picture in it contains a program.",
		Helps: []Help{{"Send the picture as PNG or JPEG", "Such pictures contain no programs."}}},
	{rule: "mime.", Why: "different mail programs would show it differently", Told: "Different mail programs would show it differently.",
		Helps: []Help{{"Write it again", "Begin with an empty message, not with a forwarded or copied one."}}},

	{rule: "reports.sender", Why: "the recipient has reported mail from this address as spam", Told: toldReported, AboutSender: true},
	{rule: "reports.copy", Why: "the recipient has reported such mail as spam", Told: toldReported, AboutSender: true},
	{rule: "reports.staff", Why: "staff have reported such mail as spam", Told: toldReported, AboutSender: true},
	{rule: "reports.demoted", Why: "mail from its sender was reported as spam", Told: toldReported},
	{rule: "fuzzy.", Why: "it resembles mail that was reported as spam", Told: toldReported, Helps: []Help{plainText}},
	{rule: "learned.", Why: "it resembles known spam", Told: "It reads like advertising sent to many people.", Helps: []Help{plainText}},
	{rule: "rspamd.", Why: "it looks like spam", Told: "It looks like advertising sent to many people.", Helps: []Help{plainText}, AboutSender: true},
	{rule: "spamd.", Why: "it looks like spam", Told: "It looks like advertising sent to many people.", Helps: []Help{plainText}, AboutSender: true},
	{rule: "milter.spam", Why: "it looks like spam", Told: "It looks like advertising sent to many people.", Helps: []Help{plainText}, AboutSender: true},
	{rule: "milter.", Why: "another mail filter here refuses it", Told: "Another mail filter here refuses it.", Helps: []Help{plainText}},
	{rule: "links.listed", Why: "it has a link that is known for fraud or malware", Told: "A link in it is on a list of dangerous sites.", Helps: []Help{plainText}},
	{rule: "links.mismatch", Why: "its links lead elsewhere than they say", Told: "Links in it lead elsewhere than they say.",
		Helps: []Help{{"Write out the links", "Put the address itself into the text, instead of words with a link behind them."}}},
	{rule: "links.mixed", Why: "its links imitate the names of other sites", Told: "Links in it use letters that look like others.", Helps: []Help{plainText}},
	{rule: "links.picture", Why: "it is one picture that is a link", Told: "It is one picture that is a link.", Helps: []Help{plainText}},
	{rule: "links.recipient", Why: "its links would tell the sender that somebody has read it", Told: "Links in it contain the recipient’s address.", Helps: []Help{plainText}},
	{rule: "links.hidden_text", Why: "it hides much text from its reader", Told: "It contains much text that its reader cannot see.", Helps: []Help{plainText}},
	{rule: "links.plain", Why: "none of its links is encrypted", Told: "None of its links begins with https.",
		Helps: []Help{{"Use links with https", "Change http to https in each link, and send the message again."}}},
	{rule: "links.pdf", Why: "it has hardly any text, and a PDF that leads to another site", Told: "It has hardly any text, and a PDF that leads to another site.",
		Helps: []Help{{"Say what the file is", "Write a few sentences about it, and send the message again."}}},
	{rule: "links.made_up", Why: "links in it lead to a site whose name looks made up", Told: "Links in it lead to a site whose name looks made up.", Helps: []Help{plainText}},
	{rule: "text.threat", Why: "it warns of danger to an account, a parcel or a payment", Told: "Its words are like those of scams or advertising.", Helps: []Help{plainText}},
	{rule: "text.callback", Why: "it looks like a false invoice that asks for a call", Told: "Its words are like those of scams or advertising.", Helps: []Help{plainText}},
	{rule: "text.extortion", Why: "it reads like blackmail", Told: "Its words are like those of scams or advertising.", Helps: []Help{plainText}},
	{rule: "text.wallet", Why: "it reads like blackmail", Told: "Its words are like those of scams or advertising.", Helps: []Help{plainText}},
	{rule: "text.", Why: "its words are like those of scams or advertising", Told: "Its words are like those of scams or advertising.", Helps: []Help{plainText}},
	{rule: "links.", Why: "its links look like those in spam", Told: "Links in it hide where they lead, or lead to a site known for spam.",
		Helps: []Help{{"Write out the links", "Put the full address into the text, not a shortened one."}}},

	{rule: "banned.word", Why: "it has a word that is banned here", Told: "It has a word that the recipient’s organisation does not accept."},
	{rule: "banned.link", Why: "it has a link to a site that is banned here", Told: "It has a link to a site that the recipient’s organisation does not accept."},
	{rule: "protected.name", Why: "it shows the name of somebody you know, but does not come from that person", Told: "It shows a name that the recipient knows from another address.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "protected.domain", Why: "its sender’s domain looks like yours, but is another", Told: "Your domain looks like the recipient’s own.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.own_domain", Why: "it claims to come from your own organisation, and does not", Told: "It claims to come from the recipient’s own organisation.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.own_by_other", Why: "it claims to come from your own organisation, but somebody else sent it", Told: "It claims to come from the recipient’s own organisation.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.forged", Why: "somebody else may have sent it under this name",
		Told: "Your domain asks others to refuse mail that does not come from its own servers, and this message did not.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.unproven", Why: "somebody else may have sent it under this name",
		Told: "Your domain asks others to distrust mail that it has not confirmed, and it has not confirmed this message.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.suspect", Why: "somebody else may have sent it under this name",
		Told: "Your domain asks others to distrust mail that it has not confirmed, and it has not confirmed this message.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "auth.", Why: "nothing proves who sent it", Told: "Nothing proves that it comes from the domain it names.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "headers.reply_freemail", Why: "replies would go to a free mail account", Told: "Replies to it would go to another address than yours.",
		Helps: []Help{{"Remove the reply address", "Replies then go to the address that you write from."}}},
	{rule: "headers.reply_", Why: "replies would go to somebody else", Told: "Replies to it would go to another address than yours.",
		Helps: []Help{{"Remove the reply address", "Replies then go to the address that you write from."}}},
	{rule: "headers.free_blind", Why: "it comes from a free mail account and does not show its recipients", Told: "It does not show to whom it was sent.",
		Helps: []Help{{"Name the recipient", "Put the address into To, not into Bcc."}}},
	{rule: "headers.free_reply", Why: "replies would go to another free mail account", Told: "Replies to it would go to another address than yours.",
		Helps: []Help{{"Remove the reply address", "Replies then go to the address that you write from."}}},
	{rule: "headers.from_brand", Why: "it uses a company’s name, but does not come from there", Told: "It shows the name of a company, but does not come from there.", Helps: []Help{ownServer}},
	{rule: "headers.from_numbered", Why: "the sender’s address looks made by a program", Told: "The sender’s address looks made by a program.", Helps: []Help{ownServer}},
	{rule: "headers.date_language", Why: "its language does not fit its time zone", Told: "Its language does not fit its time zone.", Helps: []Help{plainText}},
	{rule: "headers.mailer_", Why: "the program that wrote it is often used for spam", Told: "The program that wrote it is often used for spam.",
		Helps: []Help{{"Use another mail program", "Send the message again from your usual mail program, or from your provider’s web site."}}},
	{rule: "headers.from_", Why: "the sender’s name hides the real address", Told: "The sender’s name shows something else than the address.",
		Helps: []Help{{"Write under your own name", "Change the name that your mail program shows, and send the message again."}}},
	{rule: "headers.subject_", Why: "its subject looks like that of spam", Told: "Its subject looks like that of advertising.",
		Helps: []Help{{"Change the subject", "Say in plain words what the message is about, and send it again."}}},
	{rule: "from.", Why: "it does not say clearly who wrote it", Told: "It names several authors, or none.", Helps: []Help{plainText}},
	{rule: "headers.", Why: "it looks like mail that a program sends in bulk", Told: "It looks like mail that a program sends in bulk.", Helps: []Help{plainText}},

	{rule: "dnsbl.", Why: "it comes from a place that is known for spam", Told: "The server that sent it is on a public list of servers that send spam.",
		Helps: []Help{{"Tell the people who run your mail server", "They can find out why it is listed, and have it removed."}}},
	{rule: "reputation.unknown", Why: "its sender’s server tries many addresses that do not exist", Told: "The server that sent it has tried many mailboxes that do not exist.", Helps: []Help{wait}, AboutSender: true},
	{rule: "reputation.", Why: "its sender has sent spam before", Told: "The same sender or server has sent spam before.", Helps: []Help{ownServer}, AboutSender: true},
	{rule: "connection.session_rate", Why: "its sender’s server sent too much at once", Told: "Your mail server sent too much at once.", Helps: []Help{wait}},
	{rule: "connection.message_rate", Why: "its sender’s server sent too much at once", Told: "Your mail server sent too much at once.", Helps: []Help{wait}},
	{rule: "connection.recipient_rate", Why: "its sender’s server sent too much at once", Told: "Your mail server sent too much at once.", Helps: []Help{wait}},
	{rule: "connection.", Why: "it comes from a computer that is not a usual mail server", Told: "The server that sent it does not identify itself as mail servers do.", Helps: []Help{ownServer}},
	{rule: "replies.backscatter", Why: "it returns a message that its recipient never sent", Told: "It returns a message that the recipient has not sent. Somebody else has used the address."},
	{rule: "replies.", Why: "its recipient has written to its sender", Told: "The recipient has written to you before."},
	{rule: "greylist.", Why: "its sender is new here, and has to send it once more",
		Told: "It is the first message from your address. Mail from new senders is accepted when it comes a second time.", Helps: []Help{wait}, AboutSender: true},

	{rule: "spool.expired", Why: "the recipient’s mail server was down for too long", Told: "The recipient’s mail server was down for too long."},
	{rule: "spool.refused", Why: "it was refused after it had waited for the recipient’s mail server",
		Told: "It waited while the recipient’s mail server was down, and was then refused.", Helps: []Help{CheckAddress}},
	{rule: "spool.", Why: "it has waited for the recipient’s mail server", Told: "It has waited while the recipient’s mail server was down."},
	{rule: "smtp.relay", Why: "no mailbox here has this address", Told: "No mailbox here has the address that you wrote to.", Helps: []Help{CheckAddress}},
	{rule: "smtp.unlisted", Why: "no mailbox here has this address", Told: "No mailbox here has the address that you wrote to.", Helps: []Help{CheckAddress}},
	{rule: "smtp.size", Why: "it is too large", Told: "It is too large.", Helps: []Help{SendLink}},
	{rule: "smtp.syntax", Why: "one of its addresses is not valid", Told: "One of its addresses is not valid.", Helps: []Help{CheckAddress}},
	{rule: "smtp.loop", Why: "it goes round in circles between mail servers", Told: "It has gone round in circles between mail servers.",
		Helps: []Help{{"Tell the people who run your mail server", "A forwarding rule leads back to its beginning."}}},
	{rule: "smtp.bare_newline", Why: "the program that sent it breaks the rules of mail", Told: "The program that sent it ends lines in a way that is not safe.", Helps: []Help{ownServer}},
	{rule: "smtp.released_forged", Why: "the program that sent it breaks the rules of mail", Told: "The program that sent it breaks the rules of mail.", Helps: []Help{ownServer}},
	{rule: "smtp.not_stored", Why: "the mail filter could not write to its store just then", Told: "It could not be handled here just then.", Helps: []Help{wait}},
	{rule: "smtp.separate", Why: "its sender has to send it to each recipient separately", Told: "Its recipients get their mail in different ways, so it has to be sent to them one by one.", Helps: []Help{wait}},
	{rule: "smtp.settings_missing", Why: "the mail filter could not read its settings just then", Told: "It could not be checked just then.", Helps: []Help{wait}},
	{rule: "smtp.split", Why: "its sender has to send it to each recipient separately", Told: "Its recipients get their mail in different ways, so it has to be sent to them one by one.", Helps: []Help{wait}},
	{rule: "smtp.early_talker", Why: "its sender’s server did not wait for its turn", Told: "The server that sent it did not wait for its turn.", Helps: []Help{ownServer}},
	{rule: "smtp.", Why: "its sender’s server stopped halfway", Told: "The transfer stopped halfway.", Helps: []Help{wait}},
	// A warning is no reason. If one decides, a setting has given it an action or points.
	{rule: "sender.", Why: "a rule of this organisation stops it", Told: "A rule of the recipient’s organisation does not accept it."},
	{rule: "user.", Why: "a rule of this organisation stops it", Told: "A rule of the recipient’s organisation does not accept it."},
}

// unchecked explains the rules whose names end with ".failed", of all modules.
var unchecked = Explanation{Why: "it could not be checked just then", Told: "It could not be checked just then.", Helps: []Help{wait}}

// Explain returns what a rule means. The result is empty for an unknown rule.
func Explain(rule string) Explanation {
	if strings.HasSuffix(rule, ".failed") {
		return unchecked
	}
	for _, all := range [...][]Explanation{outgoingExplanations, explanations} {
		for _, e := range all {
			if e.rule == rule || strings.HasPrefix(rule, e.rule) && strings.ContainsAny(e.rule[len(e.rule)-1:], "._") {
				return e
			}
		}
	}
	if strings.HasSuffix(rule, ".size") { // every module under modules has this rule
		return Explain("limit.")
	}
	return Explanation{}
}

// Sentence returns a clause such as Explanation.Why as a sentence.
func Sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return strings.ToUpper(clause[:1]) + clause[1:] + "."
}
