package catalog

// A Reason says what a rule has found, to people who do not know our rules. It must be true of every message that any of
// its rules finds. Each sentence needs its translations in internal/language/texts.
type Reason struct {
	Why   string // completes "It was refused because …"
	Told  string // for the message's sender, in whole sentences; empty: Why
	Helps []Help
}

// A Help is one thing that a sender can do.
type Help struct{ Do, How string }

// toldReported does not tell a sender who has reported him.
const toldReported = "It resembles mail that was reported as spam."

// Helps for several reasons.
var (
	AsPDF         = Help{"Send it as a PDF", "In Word or Excel, choose File, Save as, PDF. Then send your message again."}
	SendLink      = Help{"Share the file in another way", "Put it where the recipient can download it, and send the link."}
	plainText     = Help{"Write in plain words", "Leave out capitals, pictures and links that are not needed. Then send your message again."}
	ownServer     = Help{"Send it as you usually do", "Use the mail server of your company or provider. If you did, show this page to the people who run it."}
	wait          = Help{"Do nothing", "Your mail server will try again by itself, mostly within half an hour."}
	scan          = Help{"Look for a virus", "Have your computer and the file checked. Then send a clean copy."}
	oneByOne      = Help{"Send the files without an archive", "Attach them one by one."}
	CheckAddress  = Help{"Check the address", "Is a letter missing, or one too many?"}
	askAdmin      = Help{"Ask the people who run your mail server", "With the number of this message they can see what has to change."}
	removeReply   = Help{"Remove the reply address", "Replies then go to the address that you write from."}
	ownName       = Help{"Write under your own name", "Change the name that your mail program shows, and send the message again."}
	changeSubject = Help{"Change the subject", "Say in plain words what the message is about, and send it again."}
	nameRecipient = Help{"Name the recipient", "Put the address into To, not into Bcc."}
	printPDF      = Help{"Print it into a new PDF", "Open the file, choose Print, and “Save as PDF”. Then send the new file."}
	otherProgram  = Help{"Use another mail program", "Send the message again from your usual mail program, or from your provider’s web site."}
	writeAgain    = Help{"Write it again", "Begin with an empty message, not with a forwarded or copied one."}
	askRecipient  = Help{"Ask the recipient to have this checked", "If your message is wanted, the people who run the mail server there can correct the mistake. Then send your message again."}
)

// Reasons about the session and the form of a message.
var (
	earlyTalker = &Reason{Why: "its sender’s server did not wait for its turn", Told: "The server that sent it did not wait for its turn.",
		Helps: []Help{ownServer}}
	malformed   = &Reason{Why: "the program that sent it breaks the rules of mail", Helps: []Help{ownServer}}
	falseHeader = &Reason{Why: "its header makes false claims about its origin", Helps: []Help{ownServer}}
	bareNewline = &Reason{Why: "the program that sent it breaks the rules of mail",
		Told: "The program that sent it ends lines in a way that is not safe.", Helps: []Help{ownServer}}
	uselessCommands  = &Reason{Why: "its sender’s server sent too many useless commands", Helps: []Help{ownServer}}
	stopped          = &Reason{Why: "its sender’s server stopped halfway", Told: "The transfer stopped halfway.", Helps: []Help{wait}}
	busy             = &Reason{Why: "it could not be handled here just then", Helps: []Help{wait}}
	guessesAddresses = &Reason{Why: "its sender’s server tries many addresses that do not exist",
		Told: "The server that sent it has tried many mailboxes that do not exist.", Helps: []Help{wait}}
	loop = &Reason{Why: "it is caught in a mail loop", Told: "It is caught in a mail loop.",
		Helps: []Help{{"Tell the people who run your mail server", "A forwarding rule leads back to its beginning."}}}
	markMissed = &Reason{Why: "it was too large for its mark to be corrected"}
	noRoom     = &Reason{Why: "there was no memory left for it", Told: "There was no room for it just then.", Helps: []Help{wait}}
	notStored  = &Reason{Why: "the mail filter could not write to its store just then", Told: "It could not be handled here just then.",
		Helps: []Help{wait}}
	noMailbox = &Reason{Why: "no mailbox here has this address", Told: "No mailbox here has the address that you wrote to.",
		Helps: []Help{CheckAddress}}
	unknownClient = &Reason{Why: "the server that sent it is not allowed to send mail through here",
		Told: "Your mail server is not allowed to send mail through here.", Helps: []Help{askAdmin}}
	noSecretField = &Reason{Why: "it lacks the secret header field of its sender’s mail service",
		Told: "Your mail service has not marked it as your organisation’s.", Helps: []Help{askAdmin}}
	wrongPassword = &Reason{Why: "the server that sent it gave a wrong password", Told: "Your mail server gave a wrong password.",
		Helps: []Help{askAdmin}}
	otherTenant = &Reason{Why: "its sender’s address belongs to another organisation",
		Told: "The address that it comes from belongs to another organisation.", Helps: []Help{askAdmin}}
	separately = &Reason{Why: "its sender has to send it to each recipient separately",
		Told: "Its recipients get their mail in different ways, so it has to be sent to them one by one.", Helps: []Help{wait}}
	tooFast    = &Reason{Why: "its sender’s server sent too much at once", Told: "Your mail server sent too much at once.", Helps: []Help{wait}}
	noSettings = &Reason{Why: "the mail filter could not read its settings just then", Told: "It could not be checked just then.",
		Helps: []Help{wait}}
	tooLarge       = &Reason{Why: "it is too large", Helps: []Help{SendLink}}
	tooSlow        = &Reason{Why: "its sender’s server was too slow", Helps: []Help{wait}}
	invalidAddress = &Reason{Why: "one of its addresses is not valid", Helps: []Help{CheckAddress}}
	noTLS          = &Reason{Why: "no encrypted connection could be made with its sender’s server", Helps: []Help{ownServer}}
	waitedTooLong  = &Reason{Why: "the recipient’s mail server was down for too long"}
	refusedLater   = &Reason{Why: "it was refused after it had waited for the recipient’s mail server",
		Told: "It waited while the recipient’s mail server was down, and was then refused.", Helps: []Help{CheckAddress}}
	waited = &Reason{Why: "it has waited for the recipient’s mail server", Told: "It has waited while the recipient’s mail server was down."}
)

// Reasons about files.
var (
	ambiguous    = &Reason{Why: "different mail programs would show it differently", Helps: []Help{writeAgain}}
	embeddedFile = &Reason{Why: "a file is embedded in its text or in a document", Helps: []Help{SendLink}}
	damagedFile  = &Reason{Why: "a file in it is damaged", Helps: []Help{SendLink}}
	incomplete   = &Reason{Why: "a part of its content is missing", Helps: []Help{writeAgain}}
	encrypted    = &Reason{Why: "it is encrypted, so it could not be checked",
		Helps: []Help{{"Send it without encryption", "Then it can be checked."}}}
	tooMuchContent = &Reason{Why: "there is more in it than can be checked",
		Helps: []Help{{"Send less at once", "Divide it among several messages."}, SendLink}}
	closedArchive = &Reason{Why: "an archive in it could not be opened", Told: "An archive in it could not be opened, so it could not be checked.",
		Helps: []Help{oneByOne, SendLink}}
	ambiguousArchive = &Reason{Why: "an archive in it shows different files to different programs", Helps: []Help{oneByOne}}
	closedFile       = &Reason{Why: "a file in it could not be opened", Told: "A file in it could not be opened, so it could not be checked.",
		Helps: []Help{SendLink}}
	noTime       = &Reason{Why: "checking it took too long", Helps: tooMuchContent.Helps}
	noMemory     = &Reason{Why: "there was no memory left to check it", Helps: tooMuchContent.Helps}
	filePassword = &Reason{Why: "a file in it has a password, so it could not be checked",
		Helps: []Help{{"Send it without a password", "Then it can be checked."}, SendLink}}
	suspiciousFile = &Reason{Why: "a file in it is suspicious", Told: "A file in it looks like one that hides something.", Helps: []Help{AsPDF}}
	oldFormat      = &Reason{Why: "a document in it has an old format", Helps: []Help{AsPDF}}
	macro          = &Reason{Why: "a document in it contains a program", Helps: []Help{AsPDF}}
	autorun        = &Reason{Why: "a document in it has macros that start by themselves",
		Told:  "A document in it contains a program (a macro) that starts when the document is opened. Such files often carry viruses, so we accept them from nobody.",
		Helps: []Help{AsPDF, {"Or save it without the macro", "Choose the type “Word document (.docx)” or “Excel workbook (.xlsx)”."}}}
	loadsContent  = &Reason{Why: "a document in it loads something from elsewhere", Helps: []Help{AsPDF}}
	startsProgram = &Reason{Why: "a file in it starts a program", Told: "A file in it starts a program when it is opened.", Helps: []Help{AsPDF}}
	pdfProgram    = &Reason{Why: "a PDF in it contains a program, or starts one", Helps: []Help{printPDF}}
	activePDF     = &Reason{Why: "a PDF in it has a form or an automatic action", Helps: []Help{printPDF}}
	shortcut      = &Reason{Why: "a file in it is a shortcut to a program, a file or a site", Helps: []Help{SendLink}}
	bannedFile    = &Reason{Why: "it has a blocked attachment",
		Told: "A file in it is of a kind that we do not accept by mail, because such files often carry viruses.", Helps: []Help{AsPDF, SendLink}}
	falseFileName = &Reason{Why: "the name of a file in it hides what the file is",
		Told:  "The name of a file in it hides what kind of file it is.",
		Helps: []Help{{"Give the file a plain name", "Use letters, digits, one dot and its true ending, as in “plan.pdf”."}}}
	falseFileType = &Reason{Why: "a file in it is not what its name says", Told: "A file in it is not what its name says.",
		Helps: []Help{AsPDF}}
	attachedPage = &Reason{Why: "a web page is attached to it, as in mail that steals passwords", Helps: []Help{AsPDF}}
	testSpam     = &Reason{Why: "it contains the test text for spam filters", Told: "It contains GTUBE, a text that every spam filter refuses."}
	testVirus    = &Reason{Why: "it contains the test file for virus scanners",
		Told: "It contains EICAR, a test file that every virus scanner refuses."}
	decrypted = &Reason{Why: "it is encrypted, and was opened to be checked", Told: "It is encrypted.",
		Helps: []Help{{"Send it without encryption", "Encrypted mail is not accepted here."}}}
	notDecrypted = &Reason{Why: "it is encrypted, and could not be opened to be checked",
		Helps: []Help{{"Ask the recipient for the right key", "Then encrypt your message again."}}}
)

// Reasons about scanners and other filters.
var (
	virus          = &Reason{Why: "there is a virus in it", Told: "A file in it contains a virus.", Helps: []Help{scan}}
	virusByOne     = &Reason{Why: "one of the virus scanners found something", Told: "A virus scanner found something in it.", Helps: []Help{scan}}
	virusSuspected = &Reason{Why: "a virus scanner suspects something in it", Told: "A virus scanner suspects a file or a link in it.",
		Helps: []Help{AsPDF}}
	notScanned       = &Reason{Why: "it could not be checked for viruses", Told: "It could not be checked for viruses just now.", Helps: []Help{wait}}
	silentScanner    = &Reason{Why: "one of the virus scanners did not answer", Helps: []Help{wait}}
	likeSpam         = &Reason{Why: "it looks like spam", Told: "It looks like advertising sent to many people.", Helps: []Help{plainText}}
	filterRefuses    = &Reason{Why: "another mail filter here refuses it", Helps: []Help{plainText}}
	filterDefers     = &Reason{Why: "another mail filter here wants it to come again later", Helps: []Help{wait}}
	filterIntervenes = &Reason{Why: "another mail filter here wants it to be treated specially"}
)

// Reasons about the header.
var (
	noAuthor         = &Reason{Why: "it does not say clearly who wrote it", Told: "It names several authors, or none.", Helps: []Help{plainText}}
	incompleteHeader = &Reason{Why: "its header is incomplete", Helps: []Help{otherProgram}}
	noSubject        = &Reason{Why: "it has no subject", Helps: []Help{changeSubject}}
	noRecipient      = &Reason{Why: "it does not show its recipients", Helps: []Help{nameRecipient}}
	addressInName    = &Reason{Why: "the sender’s name hides the real address", Told: "The sender’s name does not match the address.",
		Helps: []Help{ownName}}
	domainInName    = &Reason{Why: "the sender’s name does not match the address", Helps: []Help{ownName}}
	oddCharacters   = &Reason{Why: "the sender’s name or address has unusual characters", Helps: []Help{ownName}}
	oddForm         = &Reason{Why: "it is encoded or built in an unusual way", Helps: []Help{otherProgram}}
	replyToFreemail = &Reason{Why: "replies would go to a free mail account", Told: "Replies to it would not go to your address.",
		Helps: []Help{removeReply}}
	replyElsewhere = &Reason{Why: "replies would go to another domain", Told: "Replies to it would not go to your address.",
		Helps: []Help{removeReply}}
	toItself    = &Reason{Why: "it is addressed to its own sender", Helps: []Help{nameRecipient}}
	distantDate = &Reason{Why: "its date is in the future or long past", Helps: []Help{writeAgain}}
	spamSubject = &Reason{Why: "its subject looks like spam", Told: "Its subject looks like advertising.",
		Helps: []Help{changeSubject}}
	falseReply  = &Reason{Why: "only its subject says that it is a reply", Helps: []Help{changeSubject}}
	spamProgram = &Reason{Why: "the program that wrote it is often used for spam", Helps: []Help{otherProgram}}
	manyHops    = &Reason{Why: "it passed through an unusual number of servers", Helps: []Help{ownServer}}
	empty       = &Reason{Why: "it is empty"}
	onlyHTML    = &Reason{Why: "it has no plain text version", Helps: []Help{plainText}}
	falseBrand  = &Reason{Why: "it uses a company’s name, but does not come from there",
		Told: "It shows the name of a company, but does not come from there.", Helps: []Help{ownServer}}
	abusedDomain     = &Reason{Why: "the sender’s domain is of a kind that is often used for spam"}
	generatedAddress = &Reason{Why: "the sender’s address looks machine-generated", Helps: []Help{ownServer}}
	foreignZone      = &Reason{Why: "its language does not fit its time zone", Helps: []Help{plainText}}
	freemailBlind    = &Reason{Why: "it comes from a free mail account and does not show its recipients",
		Told: "It does not show its recipients.", Helps: []Help{nameRecipient}}
	replyToOtherFreemail = &Reason{Why: "replies would go to another free mail account",
		Told: "Replies to it would not go to your address.", Helps: []Help{removeReply}}
	calledByAddress = &Reason{Why: "its subject or the sender’s name contains the recipient’s address", Helps: []Help{changeSubject}}
)

// Reasons about links and words.
var (
	falseLink = &Reason{Why: "its links do not go where they claim to", Told: "Its links do not go where they claim to.",
		Helps: []Help{{"Write out the links", "Put the address itself into the text, instead of words with a link behind them."}}}
	imitatingLink = &Reason{Why: "its links imitate the names of other sites", Told: "Links in it use letters that look like others.",
		Helps: []Help{plainText}}
	hiddenTarget = &Reason{Why: "its links look like those in spam", Told: "Links in it hide where they lead, or lead to a site known for spam.",
		Helps: []Help{{"Write out the links", "Put the full address into the text, not a shortened one."}}}
	spamLinks    = &Reason{Why: "its links look like those in spam", Helps: []Help{plainText}}
	smuggledFile = &Reason{Why: "a web page in it hides a file", Told: "A web page in it hides a file that a browser would save.",
		Helps: []Help{AsPDF}}
	passwordPage       = &Reason{Why: "an attached web page asks for a password", Helps: []Help{AsPDF}}
	hiddenPasswordPage = &Reason{Why: "an attached web page asks for a password, and hides that",
		Told: "An attached web page asks for a password.", Helps: []Help{AsPDF}}
	activePicture = &Reason{Why: "a picture or web page in it contains a program, a form or another page",
		Helps: []Help{{"Send it as PNG, JPEG or PDF", "Mail filters seldom stop such files."}}}
	onlyPicture  = &Reason{Why: "it contains only a linked image", Helps: []Help{plainText}}
	foreignLinks = &Reason{Why: "none of its links leads to the sender’s site", Helps: []Help{plainText}}
	trackingLink = &Reason{Why: "its links would tell the sender that somebody has read it", Told: "Links in it contain the recipient’s address.",
		Helps: []Help{plainText}}
	hiddenText = &Reason{Why: "it contains hidden text", Told: "It contains hidden text.",
		Helps: []Help{plainText}}
	plainLinks = &Reason{Why: "its links look like those in spam", Told: "None of its links begins with https.",
		Helps: []Help{{"Use links with https", "Change http to https in each link, and send the message again."}}}
	madeUpSite = &Reason{Why: "links in it lead to a site whose name looks made up", Helps: []Help{plainText}}
	onlyPDF    = &Reason{Why: "it has hardly any text, and a PDF that leads to another site",
		Helps: []Help{{"Say what the file is", "Write a few sentences about it, and send the message again."}}}
	scamWords = &Reason{Why: "it reads like a scam or an advertisement", Helps: []Help{plainText}}
	blackmail = &Reason{Why: "it reads like blackmail", Told: "It reads like a scam or an advertisement.", Helps: []Help{plainText}}
	threat    = &Reason{Why: "it claims a problem with an account, a parcel or a payment", Told: "It reads like a scam or an advertisement.",
		Helps: []Help{plainText}}
	falseInvoice = &Reason{Why: "it looks like a fake invoice that asks you to call", Told: "It reads like a scam or an advertisement.",
		Helps: []Help{plainText}}
	listedLink = &Reason{Why: "it has a link that is known for fraud or malware", Told: "A link in it is on a list of dangerous sites.",
		Helps: []Help{plainText}}
)

// Reasons about the sender.
var (
	confirmed = &Reason{Why: "the sender’s domain has confirmed it"}
	noProof   = &Reason{Why: "nothing proves who sent it", Told: "Nothing proves that it comes from the domain it names.", Helps: []Help{ownServer}}
	forged    = &Reason{Why: "somebody else may have sent it under this name",
		Told: "Your domain asks others to refuse mail that does not come from its own servers, and this message did not.", Helps: []Help{ownServer}}
	distrusted = &Reason{Why: "somebody else may have sent it under this name",
		Told: "Your domain asks others to distrust mail that it has not confirmed, and it has not confirmed this message.", Helps: []Help{ownServer}}
	authorUnproven = &Reason{Why: "nothing proves that it comes from the domain it names", Helps: []Help{ownServer}}
	ownUnproven    = &Reason{Why: "it claims to come from your own organisation, but nothing proves that",
		Told: "It claims to come from the recipient’s own organisation.", Helps: []Help{ownServer}}
	ownByOther = &Reason{Why: "it claims to come from your own organisation, but somebody else sent it",
		Told: "It claims to come from the recipient’s own organisation.", Helps: []Help{ownServer}}
	unlistedServer = &Reason{Why: "the sender’s domain does not list the server that sent it", Helps: []Help{ownServer}}
	noServerList   = &Reason{Why: "the sender’s domain has no usable list of its servers", Helps: []Help{ownServer}}
	badSignature   = &Reason{Why: "its signature could not be verified", Helps: []Help{ownServer}}
	unusualServer  = &Reason{Why: "the server that sent it does not identify itself as mail servers do", Helps: []Help{ownServer}}
	greylisted     = &Reason{Why: "its sender is new here, and has to send it once more",
		Told: "It is the first message from your address. Mail from new senders is accepted when it comes a second time.", Helps: []Help{wait}}
	newSender = &Reason{Why: "its sender is new here"}
	listed    = &Reason{Why: "its server, its sender or a link in it is on a list of spam sources",
		Helps: []Help{{"Tell the people who run your mail server", "They can find out why it is listed, and have it removed."}}}
)

// Reasons about earlier mail.
var (
	goodBefore    = &Reason{Why: "the same sender or server has sent good mail before"}
	spamBefore    = &Reason{Why: "the same sender or server has sent spam before", Helps: []Help{ownServer}}
	correspondent = &Reason{Why: "its recipient has written to its sender", Told: "The recipient has written to you before."}
	backscatter   = &Reason{Why: "it is a bounce for a message that its recipient never sent",
		Told: "It returns a message that the recipient has not sent. Somebody else has used the address."}
	likeKnownSpam  = &Reason{Why: "it resembles known spam", Told: "It reads like advertising sent to many people.", Helps: []Help{plainText}}
	likeGoodMail   = &Reason{Why: "it resembles good mail"}
	likeReported   = &Reason{Why: "it resembles mail that was reported as spam", Told: toldReported, Helps: []Help{askRecipient}}
	senderReported = &Reason{Why: "the recipient has reported mail from this address as spam", Told: toldReported, Helps: []Help{askRecipient}}
	copyReported   = &Reason{Why: "the recipient has reported such mail as spam", Told: toldReported, Helps: []Help{askRecipient}}
	staffReported  = &Reason{Why: "staff have reported such mail as spam", Told: toldReported, Helps: []Help{askRecipient}}
	demoted        = &Reason{Why: "mail from its sender was reported as spam", Told: toldReported, Helps: []Help{askRecipient}}
)

// Reasons that are a language model's answer.
var (
	fraudToModel = &Reason{Why: "a language model took it for fraud", Helps: []Help{plainText}}
	spamToModel  = &Reason{Why: "a language model took it for spam", Helps: []Help{plainText}}
	bulkToModel  = &Reason{Why: "a language model took it for a newsletter"}
	goodToModel  = &Reason{Why: "a language model took it for good mail"}
	unsureModel  = &Reason{Why: "a language model could not tell what it is"}
)

// Reasons about the recipient's settings.
var (
	blocked    = &Reason{Why: "its sender is on a block list", Told: "The recipient does not accept mail from your address."}
	allowed    = &Reason{Why: "its sender is on an allow list", Told: "It was let through."}
	unchecked  = &Reason{Why: "it could not be checked just then", Helps: []Help{wait}}
	bannedWord = &Reason{Why: "it has a word that is banned here", Told: "It has a word that the recipient’s organisation does not accept."}
	bannedLink = &Reason{Why: "it has a link to a site that is banned here",
		Told: "It has a link to a site that the recipient’s organisation does not accept."}
	protectedName = &Reason{Why: "it shows the name of somebody you know, but does not come from that person",
		Told: "It shows a name that the recipient knows from another address.", Helps: []Help{ownServer}}
	similarDomain = &Reason{Why: "its sender’s domain is a lookalike of yours", Told: "Your domain looks like the recipient’s own.",
		Helps: []Help{ownServer}}
	ownRule = &Reason{Why: "a rule of this organisation applies to it", Told: "A rule of the recipient’s organisation does not accept it."}
)

// Reasons about outgoing mail.
var (
	foreignSender = &Reason{Why: "its sender’s address is not one of this organisation",
		Told:  "The address that it comes from is not one of your organisation.",
		Helps: []Help{{"Write from your own address", "If the message was forwarded by a rule, tell the people who run your mail server."}}}
	foreignAuthor = &Reason{Why: "it does not name exactly one author of this organisation",
		Told: "It does not name exactly one author of your organisation.", Helps: []Help{askAdmin}}
	forwardedUnproven = &Reason{Why: "it came from outside without proof of its author, and was to be forwarded", Helps: []Help{askAdmin}}
	unusableKey       = &Reason{Why: "it has to be encrypted, and the recipient’s key cannot be used", Helps: []Help{askAdmin}}
	tooManyRecipients = &Reason{Why: "its sender has written to too many people in a short time",
		Told: "You or your organisation have written to too many people in a short time.", Helps: []Help{wait}}
	suspended = &Reason{Why: "its sender’s account may be stolen, and is suspended",
		Told: "Your account has sent mail as stolen accounts do, so it is suspended.", Helps: []Help{askAdmin}}
	secretData = &Reason{Why: "it contains data that must not leave by mail",
		Told:  "It contains data that must not leave your organisation by mail, such as numbers of cards or accounts.",
		Helps: []Help{{"Leave out the data", "Look in the attachments too. If it has to be sent, ask your organisation for a safe way."}}}
)
