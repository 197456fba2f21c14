package llm

// A Cause says why there is no answer. The log, metrics and the subjects of problems have it.
type Cause string

// Causes that concern every message.
const (
	WrongKey    Cause = "key"
	wrongModel  Cause = "model"
	wrongURL    Cause = "url"
	redirected  Cause = "redirect"
	Unreachable Cause = "unreachable"
	untrusted   Cause = "certificate"
	clearText   Cause = "clear_text"
	oversize    Cause = "oversize"
	rateLimited Cause = "rate_limit"
	noQuota     Cause = "quota"
	forbidden   Cause = "forbidden"
	broken      Cause = "server_error"
	slow        Cause = "slow"
)

// Causes that a message's text can bring about, and that must not switch the model off.
const (
	refused  Cause = "refused"
	filtered Cause = "filtered"
	nonsense Cause = "nonsense"
	cutOff   Cause = "cut_off"
)

// Causes for which no request is made.
const (
	paused     Cause = "paused"
	queued     Cause = "queue"
	crowded    Cause = "memory"
	spent      Cause = "per_day"
	shareSpent Cause = "share"
	abandoned  Cause = "stopping"
)

// failuresInRow is how many failures in a row pause the requests, unless the first one leaves no doubt: 3.
const failuresInRow = 3

const noThinking = "llm.fields: {reasoning_effort: none} turns thinking off at most servers."

var causes = map[Cause]struct {
	pausesAfter  int // failures in a row; 0: never
	what, remedy string
}{
	WrongKey:    {1, "its server does not accept the key", "Correct llm.key."},
	wrongModel:  {1, "its server does not have this model", `Correct llm.model, or install the model, as by "ollama pull".`},
	wrongURL:    {1, "there are no chat completions for this model at this URL", "Correct llm.url, which usually ends in /v1, or llm.model."},
	redirected:  {1, "its server redirects, which Sluice does not follow", "Put the final address into llm.url."},
	untrusted:   {1, "its server's certificate is not valid", "Correct the host in llm.url, or name your CA in llm.ca."},
	clearText:   {1, "the key would go to a public address without TLS", "Begin llm.url with https."},
	oversize:    {1, "its server's answer is larger than 256 KiB", "Check that llm.url is that of chat completions, and that the server limits tokens."},
	rateLimited: {1, "its server limits the rate of requests", "Have the limit raised, or use another service."},
	noQuota:     {1, "the account's quota is used up", "Add credit to the account."},
	Unreachable: {failuresInRow, "its server cannot be reached", "Start the server, or correct scheme, host and port in llm.url."},
	forbidden:   {failuresInRow, "its server forbids the requests", "Check the account, and what llm.key may do. Ollama takes other host names only with OLLAMA_HOST."},
	broken:      {failuresInRow, "its server reports an error", "The model may be loading, overloaded, or too large for the memory."},
	slow:        {failuresInRow, "it does not answer within llm.deadline", "Use a smaller model or a GPU, or raise llm.deadline. " + noThinking},

	refused:  {0, "its server refuses the requests", "Check llm.model, llm.fields and the account."},
	filtered: {0, "its service's content filter refuses the text", "Relax that filter at the service, or use another service."},
	nonsense: {0, "its answers are none of the five words", `Use another model, and try it with "sluice llm test".`},
	cutOff:   {0, "it uses up its tokens before it answers", noThinking + " Or raise max_tokens there."},

	queued:     {0, "more mail comes than it can read", "Raise llm.at_once if the server has room, or use a faster model."},
	crowded:    {0, "too many messages wait for it", "Use a faster model, or raise limits.memory."},
	spent:      {0, "the day's requests are used up", "Raise llm.per_day, or wait until midnight UTC."},
	shareSpent: {0, "a tenant or a sender has used up its share of the day's requests", "Raise llm.per_day, or wait until midnight UTC."},
}

// Explain returns what has happened, and what to do.
func (c Cause) Explain() string {
	if causes[c].what == "" {
		return string(c)
	}
	return causes[c].what + ". " + causes[c].remedy
}

// IsOfServer reports whether the cause would also keep other messages from an answer.
func (c Cause) IsOfServer() bool { return causes[c].pausesAfter > 0 }
