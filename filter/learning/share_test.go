package learning

import (
	"bytes"
	"context"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sluice/cluster/seal"
	"sluice/cluster/store"
	"sluice/test/storetest"
)

func TestPodsHaveOneModel(t *testing.T) {
	n := newNetwork()
	a, b, c := n.add(t), n.add(t), n.add(t)
	teach(a, b, c)
	a.want(40, 40)
	b.want(40, 40)
	n.remove(c)
	late, foreign := n.add(t), n.add(t, func(c *Config) { c.Key[0]++ })
	late.Start(t.Context())
	for _, p := range []*pod{b, late} {
		if !p.Status().Counts || !reflect.DeepEqual(p.model.Load(), a.model.Load()) {
			t.Errorf("another model: %+v", p.Status())
		}
	}
	foreign.want(0, 0)
}

func TestOnlyWhatLacksIsFetched(t *testing.T) {
	n := newNetwork()
	a, b, c := n.add(t), n.add(t), n.add(t)
	all := makeExamples(0, 300, tagged, nil)
	a.merge(all)
	b.merge(all)
	a.mute, b.mute = func(call []byte) bool { return call[9] == askExamples }, func([]byte) bool { return true }
	c.want(0, 0)
	a.mute, b.mute, n.received = nil, nil, 0
	c.want(0, 300)
	if once := 300 * (len(all[0].appendWhole(nil)) + 2*headSize); n.received > once+100 {
		t.Errorf("%d octets, want %d", n.received, once)
	}
	n.received = 0
	if c.want(0, 300); n.received > 100 {
		t.Errorf("%d octets without a change", n.received)
	}
}

func TestHandOverAndStop(t *testing.T) {
	n := newNetwork()
	old := n.add(t)
	old.member.Address = ""
	old.send(mail{id: "1", domain: "x.test", text: spamText(1)})
	for _, x := range makeExamples(0, 2*batch, label{}, nil) {
		old.waiting.add(*x, false)
	}
	old.send(mail{id: "2", domain: "firm.test", text: goodText(1)})
	old.send(mail{id: "3", domain: "z.test", text: spamText(2), points: 7})
	young := n.add(t)
	young.Start(t.Context())
	if s := young.Status(); s.Spam != 1 || s.Waiting != old.Status().Waiting {
		t.Errorf("%+v", s)
	}
	old.send(mail{id: "4", domain: "w.test", text: spamText(3)})
	old.Label(t.Context(), Opinion{ID: "4"})
	if err := old.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	n.remove(old)
	young.report("1")
	young.send(mail{id: "5", domain: "firm.test", text: goodText(2)})
	young.want(2, 3)
}

func TestMalformedCalls(t *testing.T) {
	p, random := newNetwork().add(t), rand.New(rand.NewPCG(1, 2))
	teach(p)
	for i := range 1000 {
		call := p.beginCall(byte(i % 7))
		for range random.IntN(40) {
			call = append(call, byte(random.Uint32()))
		}
		p.answer(t.Context(), call)
		if call[random.IntN(9)]++; p.answer(t.Context(), call) != nil {
			t.Fatalf("%x of another version or key is answered", call)
		}
	}
	p.want(40, 40)
}

func keepIn(s store.Store, secret string) func(*Config) {
	return func(c *Config) { c.Stores, c.Seal = store.NewSet(s), seal.New([]byte(secret)) }
}

func TestKeep(t *testing.T) {
	bucket := storetest.NewFaulty("one")
	start := func(secret string) *pod {
		p := newNetwork().add(t, keepIn(bucket, secret))
		p.Start(t.Context())
		return p
	}
	first := start("secret")
	teach(first)
	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	names := bucket.Names("learned/1/")
	for _, name := range names {
		object, _ := bucket.Get(t.Context(), name)
		for _, x := range first.listExamples() {
			if bytes.Contains(object, x.appendHead(nil)[:8]) {
				t.Fatal("not sealed")
			}
		}
	}
	second, writes := start("secret"), bucket.Requests("put")
	if !reflect.DeepEqual(second.model.Load(), first.model.Load()) || second.Stop(t.Context()) != nil || bucket.Requests("put") != writes {
		t.Errorf("after a restart: %+v, %d more writes", second.Status(), bucket.Requests("put")-writes)
	}
	second.enterOpinion(t.Context(), Opinion{ID: "spam1", Undo: true})
	if second.Stop(t.Context()) != nil || bucket.Requests("put") != writes+1 || len(bucket.Names("")) != len(names) {
		t.Errorf("%d writes for one change; %d objects, before %d", bucket.Requests("put")-writes, len(bucket.Names("")), len(names))
	}
	start("secret").want(40, 39)
	start("other").want(0, 0)

	// A pod that could not read must not replace what it has not read.
	bucket.Set(storetest.Down)
	blind := start("secret")
	if err := blind.Status().Unkept; err == nil || !strings.Contains(err.Error(), "read examples") {
		t.Errorf("a store that is down: %v", err)
	}
	blind.merge(makeExamples(0, 100, tagged, func(_ int, x *example) { x.Tenant = 0 }))
	if blind.Stop(t.Context()) == nil {
		t.Error("no error")
	}
	bucket.Set(nil)
	if err := blind.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	start("secret").want(40, 139)
}

func TestObjectThatWasListedButNotReadStays(t *testing.T) {
	bucket := storetest.NewFaulty("one")
	start := func() *pod {
		p := newNetwork().add(t, keepIn(bucket, "secret"))
		p.Start(t.Context())
		return p
	}
	first := start()
	teach(first)
	if err := first.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	bucket.Set(func(_ context.Context, op, _ string) error {
		if op == "get" {
			return storetest.ErrDown
		}
		return nil
	})
	blind := start()
	blind.merge(makeExamples(0, 100, tagged, func(_ int, x *example) { x.Tenant = 0 }))
	if err := blind.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	bucket.Set(nil)
	start().want(40, 140)
}

func TestKeepInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bucket, n := storetest.NewFaulty("one"), newNetwork()
		bucket.Set(storetest.Down)
		pods := []*pod{n.add(t, keepIn(bucket, "secret")), n.add(t, keepIn(bucket, "secret"))}
		for _, p := range pods {
			p.Start(t.Context())
			go p.Run(t.Context())
			time.Sleep(time.Second)
		}
		bucket.Set(nil)
		foreign := "learned/2/0/0-" + time.Now().Add(-foreignLife).UTC().Format(keptTime) + "-0"
		recent := "learned/2/0/0-" + time.Now().UTC().Format(keptTime) + "-0" // for going back to that version
		_, _ = bucket.Put(t.Context(), foreign, nil), bucket.Put(t.Context(), recent, nil)
		for i := range 6 {
			pods[i%2].merge(makeExamples(100*i, 100, label{Source: byOperator}, nil))
			time.Sleep(2 * keepRounds * usual.Every)
		}
		if names := bucket.Names(""); len(names) != shards+1 || names[shards] != recent || pods[0].Status().Unkept != nil {
			t.Errorf("%q, %+v", names, pods[0].Status())
		}
		killed := newNetwork().add(t, keepIn(bucket, "secret"))
		killed.Start(t.Context())
		killed.want(600, 0)
	})
}
