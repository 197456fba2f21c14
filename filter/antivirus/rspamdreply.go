package antivirus

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"sluice/policy"
)

// An rspamdAnswer has the fields of rspamd's reply to /checkv2 that we use. Links, addresses and
// other quotes from the message are left out.
type rspamdAnswer struct {
	Action   string  `json:"action"`
	Score    float64 `json:"score"`
	Required float64 `json:"required_score"` // the score at which rspamd would reject
	Symbols  map[string]struct {
		Score   float64  `json:"score"`
		Options []string `json:"options"` // may quote the message
	} `json:"symbols"`
	Messages struct {
		SMTP texts `json:"smtp_message"` // for the sender, unless the score decided
	} `json:"messages"`
	// Milter is what rspamd's milter would do besides the action.
	Milter struct {
		Add        map[string]texts `json:"add_headers"`
		ChangeFrom string           `json:"change_from"`
		AddRcpt    texts            `json:"add_rcpt"`
		DelRcpt    texts            `json:"del_rcpt"`
		Reject     string           `json:"reject"`    // what to do instead of "reject": "discard" or "quarantine"
		NoAction   bool             `json:"no_action"` // only add a header field with the action
	} `json:"milter"`
	DKIM texts `json:"dkim-signature"` // DKIM-Signature fields
}

// texts are the strings in a JSON value: "a", {"value": "a"}, or a list of those. Anything else is
// ignored.
type texts []string

func (t *texts) UnmarshalJSON(b []byte) error {
	*t = nil
	var one string
	var value struct {
		Value texts `json:"value"`
	}
	var list []texts
	switch b[0] {
	case '"':
		err := json.Unmarshal(b, &one)
		*t = texts{one}
		return err
	case '{':
		err := json.Unmarshal(b, &value)
		*t = value.Value
		return err
	case '[':
		err := json.Unmarshal(b, &list)
		*t = slices.Concat(list...)
		return err
	}
	return nil
}

// readRspamd parses a reply. It returns errGarbled if the reply is not from rspamd. Values of an
// unexpected type, as another version may have them, are ignored.
func readRspamd(body io.Reader) (*rspamdAnswer, error) {
	a := &rspamdAnswer{Score: math.NaN()}
	err := json.NewDecoder(body).Decode(a)
	if _, mismatch := errors.AsType[*json.UnmarshalTypeError](err); mismatch {
		err = nil
	}
	if err != nil && disconnected(err) {
		return nil, err
	}
	if err != nil || a.Action == "" || math.IsNaN(a.Score) {
		return nil, errGarbled
	}
	return a, nil
}

// rspamdActions are rspamd's own actions, which have rules of their own. "greylist" does not stop a
// message: while rspamd's greylisting wants the sender to wait, the action is "soft reject".
var rspamdActions = []string{"greylist", "add header", "rewrite subject", "quarantine", "soft reject", "reject", "discard"}

// advice returns the advice in the answer. factor converts rspamd's scores to ours.
func (a *rspamdAnswer) advice(factor float64) *advice {
	action := strings.ReplaceAll(a.Action, "_", " ")
	if action == "reject" && a.Milter.Reject != "" {
		action = a.Milter.Reject
	}
	o := &advice{word: sanitise([]byte(strings.ReplaceAll(action, " ", "-"))), words: a.Messages.SMTP}
	for _, name := range slices.Sorted(maps.Keys(a.Symbols)) {
		o.symbols = append(o.symbols, symbol{name, a.Symbols[name].Options})
	}
	scoring, rest := a.named()
	o.detail = listed(append([]string{points(a.Score)}, scoring...))
	found := RspamdRules.Finding(ruleRspamdScore, listed(append(scoring, rest...)))
	found.Score = a.Score * factor
	o.findings = []policy.Finding{found}
	switch {
	case action == "no action":
	case !slices.Contains(rspamdActions, action): // one of the operator's own actions
		o.findings = append(o.findings, RspamdRules.Finding(ruleRspamdAction, o.word))
	default:
		f := RspamdRules.Finding("rspamd."+strings.ReplaceAll(action, " ", "_"), "")
		f.Class = policy.Sender // an allow list overrides rspamd's judgement
		f.Text = replyText(strings.Join(a.Messages.SMTP, " "))
		if a.Milter.NoAction {
			f.Force = policy.Deliver
		}
		if a.isForced(action) {
			f.Class = policy.Plain
		}
		o.findings = append(o.findings, f)
	}
	a.changes(o)
	return o
}

// isForced reports whether a rule has stopped the message, whatever its score. rspamd may then not have scanned it for
// viruses, so no allow list must let it pass.
func (a *rspamdAnswer) isForced(action string) bool {
	sum, unscanned := 0.0, strings.HasPrefix(strings.Join(a.Messages.SMTP, " "), "Ratelimit")
	for name, s := range a.Symbols {
		sum, unscanned = sum+s.Score, unscanned || obstacleSymbol.MatchString(name) && strings.HasSuffix(name, "_FAIL")
	}
	if action == "soft reject" {
		return unscanned
	}
	// QUIRK: a rule that rejects, such as that for GTUBE, may also set the score to the required one.
	return a.Action == "reject" && (a.Score < a.Required || a.Score == a.Required && a.Symbols != nil && points(sum) != points(a.Score))
}

// changes adds the changes that rspamd asks for to o.
func (a *rspamdAnswer) changes(o *advice) {
	for _, name := range slices.Sorted(maps.Keys(a.Milter.Add)) {
		for _, value := range a.Milter.Add[name] {
			o.fields = append(o.fields, headerField{name, value})
		}
	}
	for _, value := range a.DKIM {
		o.fields = append(o.fields, headerField{"DKIM-Signature", value})
	}
	if a.Milter.ChangeFrom != "" {
		o.changes = append(o.changes, changeSender)
	}
	if len(a.Milter.AddRcpt)+len(a.Milter.DelRcpt) > 0 {
		o.changes = append(o.changes, changeRecipients)
	}
}

// named returns the symbols with a score, as in "BAYES_SPAM=5.10", those with the greatest absolute
// score first, and the names of the others.
func (a *rspamdAnswer) named() (scoring, rest []string) {
	names := slices.Sorted(maps.Keys(a.Symbols))
	slices.SortStableFunc(names, func(x, y string) int {
		return cmp.Compare(math.Abs(a.Symbols[y].Score), math.Abs(a.Symbols[x].Score))
	})
	for _, name := range names {
		clean := sanitise([]byte(name))
		if score := a.Symbols[name].Score; score != 0 {
			scoring = append(scoring, clean+"="+points(score))
		} else {
			rest = append(rest, clean)
		}
	}
	return scoring, rest
}

func points(score float64) string { return strconv.FormatFloat(score, 'f', 2, 64) }
