package stats

import (
	"context"
	"maps"
	"slices"
	"time"

	"sluice/cluster/numbering"
)

// A pod that stops while no store works passes its batches to another, which stores them under their own names. So
// none counts twice. The call has the version, and then the name and the content of each batch, each behind its length.
// The answer is the version, or empty if the pod does not take them. A pod without stores adds them to its own.

// maxHanded is the most that a pod holds for others: 12 MiB, so that it can pass them on in one call with its own.
const maxHanded = 12 << 20

// HandOver passes the counts that no store has to another pod, and reports whether one has taken them. Call it
// if the last Flush has failed, or if there are no stores.
func (c *Counter) HandOver(ctx context.Context) bool {
	if c.config.Pods == nil {
		return false
	}
	body := c.encodeUnstored()
	for pod, willing := range c.config.Pods.Call(ctx, numbering.BatchesCall, []byte{version}) {
		if len(willing) == 0 {
			continue
		}
		for _, taken := range c.config.Pods.Call(ctx, numbering.BatchesCall, body, pod.Name) {
			if len(taken) > 0 {
				if !c.Durable() { // the other pod has them under its own series, so readers would count them twice
					c.mu.Lock()
					clear(c.series)
					c.mu.Unlock()
				}
				return true
			}
		}
	}
	return false
}

func (c *Counter) encodeUnstored() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	body := []byte{version}
	add := func(name string, content []byte) { body = appendField(appendField(body, []byte(name)), content) }
	for name, content := range c.handed {
		add(name, content)
	}
	for day, s := range c.series {
		c.closeBatch(s)
		for n := s.stored; n < s.last(); n++ {
			add(batchName{day, s.id, n + 1}.String(), c.encodeBatch(s.batches[n-s.dropped]))
		}
	}
	return body
}

// takeBatches answers the call of HandOver.
func (c *Counter) takeBatches(_ context.Context, body []byte) []byte {
	r, batches := reader{data: slices.Clone(body)}, map[string][]byte{}
	if r.number() != version {
		return nil
	}
	for len(r.data) > 0 {
		name, content := string(r.field()), r.field()
		if len(content) == 0 || len(parseListing([]string{name}).batches) == 0 {
			return nil
		}
		batches[name] = content
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	size := len(body)
	for name, content := range c.handed {
		size += len(name) + len(content)
	}
	if c.stopped.Load() || size > maxHanded {
		return nil
	}
	if c.Durable() {
		maps.Copy(c.handed, batches)
	} else if !c.adopt(batches) {
		return nil
	}
	return []byte{version}
}

// adopt counts the batches of another pod as this one's, all or none. Call it with mu held.
func (c *Counter) adopt(batches map[string][]byte) bool {
	days, since := map[string]Table{}, c.since
	for name, content := range batches {
		day := parseListing([]string{name}).batches[0].day
		if days[day] == nil {
			days[day] = Table{}
		}
		o, err := decodeObject(content)
		if err != nil || days[day].addPacked(o.rows, everyRow) != nil {
			return false
		}
		if began := time.Unix(o.Began, 0); began.Before(since) {
			since = began
		}
	}
	for day, t := range days {
		for tenant, row := range t {
			c.seriesOf(day).open.rowOf(tenant).Add(row)
		}
	}
	c.since = since
	return true
}

// putHanded writes the batches of other pods, those of a series in the order of their numbers.
func (c *Counter) putHanded(ctx context.Context) error {
	c.mu.Lock()
	handed := maps.Clone(c.handed)
	c.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(handed)) {
		if err := c.objects.Put(ctx, name, handed[name], 1); err != nil {
			return err
		}
		c.mu.Lock()
		delete(c.handed, name)
		c.mu.Unlock()
	}
	return nil
}
