package lasthour

import (
	"testing"

	"sluice/mail/wire"
	"sluice/policy/problem"
	"sluice/stream"
)

func TestRetryWithNewTagEndsTheWait(t *testing.T) {
	var c Counter
	first, again := makeRecord(0, stream.DeferredByServer, ""), makeRecord(5, stream.Diverted, "")
	first.From, again.From = wire.PathOf("prvs=0001aaaaaa=bo", "far.test"), wire.PathOf("prvs=0002bbbbbb=bo", "far.test")
	c.Record(first)
	c.Record(again)
	h := c.Sum(noon, again.Time).Hour()
	if head := problem.HeadlineOfSite(nil, h, false, again.Time); h.Waiting != 0 || head != "Mail is flowing." {
		t.Errorf("%s %+v", head, h)
	}
}

func TestSpoolCountsOnceForAllPods(t *testing.T) {
	var c Counter
	c.CountRefused("school", noon)
	own := c.Sum(noon, noon)
	own.Spooled = &Spooled{20, map[string]int{"school": 18}}
	var site Sum
	site.Add(own)
	site.Add(own)
	for range 2 { // reading changes nothing
		if h := site.Hour(); h.Waiting != 20 || h.Tenants["school"] != (problem.Counts{Refused: 2, Waiting: 18}) {
			t.Errorf("%+v", h)
		}
	}
}
