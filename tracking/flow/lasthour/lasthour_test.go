package lasthour

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"sluice/mail/wire"
	"sluice/policy"
	"sluice/policy/problem"
	"sluice/stream"
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func makeRecord(minute int, verdict stream.Verdict, reply string) *stream.Record {
	return &stream.Record{
		Time: noon.Add(time.Duration(minute) * time.Minute), Verdict: verdict, Reply: reply, From: wire.PathOf("bo", "far.test"),
		Recipients: []stream.RecordRecipient{{To: wire.PathOf("ann", "school.test")}},
	}
}

// Two pods get the mail, and one of them is upgraded. A sender tries again at any pod, after five minutes.
func TestCountsEqualWhatSendersGot(t *testing.T) {
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 95))
		size, pause, share := []int{3, 200, 5000}[seed%3], []time.Duration{time.Second, time.Minute}[seed%2], r.Float64()
		failure := []stream.Verdict{stream.RefusedByServer, stream.DeferredByServer}[seed/6]
		pods, now := [2]*Counter{{}, {}}, noon
		var messages []*stream.Record
		for i := 0; now.Sub(noon) < 70*time.Minute; i++ {
			now = now.Add(pause)
			to, m := r.IntN(size), makeRecord(0, stream.Delivered, "550 5.1.1 User unknown")
			m.Time, m.Tenant, m.From = now, fmt.Sprint("t", to%3), wire.PathOf(fmt.Sprint("s", i), "far.test")
			m.Recipients[0].Tenant = m.Tenant
			if r.IntN(5) == 0 {
				m.Verdict = stream.Rejected
			} else if float64(to) < share*float64(size) {
				m.Verdict = failure
			}
			messages = append(messages, m)
			pods[i%2].Record(m)
			if old := i - int(5*time.Minute/pause); old >= 0 && messages[old].Verdict == stream.DeferredByServer {
				messages[old].Time, messages[old].Verdict = now, []stream.Verdict{stream.Delivered, failure}[r.IntN(2)]
				at := r.IntN(2)
				pods[at].Record(messages[old])
				pods[1-at].NoteRetries(pods[at].ListRetries(pods[1-at].AskForRetries()))
			}
			if now.Sub(noon) == 30*time.Minute {
				body := pods[0].Give()
				pods[0] = new(Counter)
				pods[0].Take(body, now)
			}
		}
		counts := map[stream.Verdict]problem.Counts{stream.Delivered: {Delivered: 1}, stream.RefusedByServer: {Refused: 1}, stream.DeferredByServer: {Waiting: 1}}
		want := map[string]problem.Counts{}
		for _, m := range messages {
			if now.Sub(m.Time) <= 59*time.Minute {
				want[m.Tenant] = want[m.Tenant].Plus(counts[m.Verdict])
			}
		}
		var got Sum
		answer, _ := json.Marshal(pods[1].Sum(noon, now))
		if err := json.Unmarshal(answer, &got); err != nil {
			t.Fatal(err)
		}
		if got.Add(pods[0].Sum(noon, now)); !maps.Equal(got.Tenants, want) || !got.Since.IsZero() {
			t.Errorf("seed %d: got %+v, want %v", seed, got, want)
		}
	}
}

func TestWhatCounts(t *testing.T) {
	var c Counter
	fromVault := func(r *stream.Record) { r.Direction, r.Given = policy.OwnMail, r.Recipients[0].To }
	for _, step := range []struct {
		name    string
		verdict stream.Verdict
		edit    func(*stream.Record)
		want    [3]int
	}{
		{"greylisted", stream.Greylisted, nil, [3]int{}},
		{"a digest", stream.Delivered, func(r *stream.Record) { r.Direction = policy.OwnMail }, [3]int{}},
		{"outgoing", stream.RefusedByServer, func(r *stream.Record) { r.Direction = policy.Outgoing }, [3]int{}},
		{"spooled, which the spool counts", stream.Spooled, nil, [3]int{}},
		{"the spool tries", stream.DeferredByServer, fromVault, [3]int{}},
		{"the spool may keep what is refused", stream.RefusedByServer, fromVault, [3]int{}},
		{"the spool delivers", stream.Delivered, fromVault, [3]int{1, 0, 0}},
		{"sent twice", stream.Delivered, func(r *stream.Record) { r.Duplicate = true }, [3]int{1, 0, 0}},
		{"a scanner is down", stream.Deferred, nil, [3]int{1, 0, 1}},
		{"another message at once", stream.Deferred, nil, [3]int{1, 0, 2}},
		{"that was a quick retry, and it is spam", stream.Rejected, nil, [3]int{1, 0, 0}},
		{"one is also for a leaver", stream.Delivered, func(r *stream.Record) {
			r.Recipients = append(r.Recipients, stream.RecordRecipient{To: wire.PathOf("tom", "school.test"), Verdict: stream.RefusedByServer})
		}, [3]int{2, 1, 0}},
	} {
		r := makeRecord(0, step.verdict, "")
		if step.edit != nil {
			step.edit(r)
		}
		c.Record(r)
		if h := c.Sum(noon, noon).Hour(); [3]int{h.Delivered, h.Refused, h.Waiting} != step.want {
			t.Fatalf("%s: %+v", step.name, h)
		}
	}
}

func TestHeadlineQuotesTheCommonestRefusal(t *testing.T) {
	var c Counter
	const most = "No mail has been delivered since the last refusal. Your server refused most mail of the last hour, mostly with "
	c.Record(makeRecord(0, stream.Delivered, ""))
	for i, step := range [][2]string{
		{"554 5.7.1 Dismissal is banned", "Mail is flowing."},
		{"554 5.7.1 Merger is banned", most + `"554 5.7.1".`},
		{"550 5.1.1 <ann@school.test>: User ann unknown", most + `"554 5.7.1".`},
		{"550 5.1.1 <ann@school.test>: User ann unknown", most + `"550 5.1.1 User … unknown".`},
	} {
		r := makeRecord(i, stream.RefusedByServer, step[0])
		if c.Record(r); problem.HeadlineOfSite(nil, c.Sum(noon, r.Time).Hour(), true, r.Time) != step[1] {
			t.Errorf("%d: %+v", i, c.Sum(noon, r.Time).Hour())
		}
	}
	r := makeRecord(5, stream.Delivered, "")
	if c.Record(r); problem.DescribeFlow(nil, c.Sum(noon, r.Time).Hour(), true, r.Time) != "Mail is flowing." {
		t.Error("a delivery has followed the refusals, but mail is not said to flow")
	}
}

func TestRecipientCountsForItsOwnTenant(t *testing.T) {
	r := makeRecord(0, stream.Delivered, "")
	r.Tenant, r.Recipients[0].Tenant = "school", "school"
	r.Recipients = append(r.Recipients,
		stream.RecordRecipient{To: wire.PathOf("boss", "main.test"), Verdict: stream.Deferred},
		stream.RecordRecipient{To: wire.PathOf("gone", "shop.test"), Tenant: "shop", Verdict: stream.RefusedByServer})
	var c Counter
	c.Record(r)
	want := map[string]problem.Counts{"school": {Delivered: 1}, "": {Waiting: 1}, "shop": {Refused: 1}}
	if got := c.Sum(noon, noon).Tenants; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
