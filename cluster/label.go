package cluster

import (
	"context"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// labelLife is how long a label lasts after it was last set or kept: 36 days, as knownLife.
	labelLife = knownLife
	// labelRenewal is the age from which KeepLabel tells other pods: 1 day. That leaves 35 days, enough
	// for a monthly newsletter.
	labelRenewal = 24 * time.Hour
)

// SetLabel gives a subject a label of age 0 on all pods, for 36 days. The value 0 removes it. If two
// pods write at once, the greater value wins. SetLabel does not wait.
//
// A label is a small value with an age. Unlike a known entry it can be taken back, and unlike a
// register it makes way when the memory is full: lower values first.
func (p *Peer) SetLabel(subject []byte, value byte) {
	if p.engine != nil {
		engineOf(p).writeLabel(p.secrets.redisKeys(labelKind, subject)[:1], value, "set")
		return
	}
	now := p.clock.moment()
	p.changeLabel(now, subject, func(l label) label { return label{now, now, max(l.version, restoredVersion) + 1, value} })
}

// KeepLabel lets a subject's label last another 36 days, with its value and age. If there is none,
// it sets one with this value. KeepLabel does not wait.
func (p *Peer) KeepLabel(subject []byte, value byte) {
	if p.engine != nil {
		engineOf(p).writeLabel(p.secrets.redisKeys(labelKind, subject), value, "keep")
		return
	}
	now := p.clock.moment()
	kept, ok := p.findLabel(now, subject)
	switch {
	case !ok:
		kept = label{since: now, value: value}
	case now.since(kept.last) < labelRenewal:
		return
	}
	kept.last = now
	p.changeLabel(now, subject, kept.merge)
}

// RenewLabel is KeepLabel, unless the subject's label has another value or was removed: then it is SetLabel.
func (p *Peer) RenewLabel(subject []byte, value byte) {
	if p.engine != nil {
		engineOf(p).writeLabel(p.secrets.redisKeys(labelKind, subject), value, "renew")
	} else if l, ok := p.findLabel(p.clock.moment(), subject); ok && l.value != value {
		p.SetLabel(subject, value)
	} else {
		p.KeepLabel(subject, value)
	}
}

// RemoveLabel removes a subject's label. If there is none, it leaves no trace, so a flood of subjects takes no room.
func (p *Peer) RemoveLabel(subject []byte) {
	if p.engine != nil {
		engineOf(p).remove(p.secrets.redisKeys(labelKind, subject))
	} else if l, _ := p.findLabel(p.clock.moment(), subject); l.value != 0 {
		p.SetLabel(subject, 0)
	}
}

// Labels returns the value of each subject's label, or 0, and for how long it has had this value. It
// finds none if Redis fails or is slow: then all ages are negative.
func (p *Peer) Labels(subjects ...[]byte) (values []byte, ages []time.Duration) {
	values, ages = make([]byte, len(subjects)), make([]time.Duration, len(subjects))
	if p.engine != nil {
		var keys []string
		for _, s := range subjects {
			keys = append(keys, p.secrets.redisKeys(labelKind, s)...)
		}
		engineOf(p).readLabels(keys, values, ages)
		return values, ages
	}
	now := p.clock.moment()
	for i, s := range subjects {
		if l, _ := p.findLabel(now, s); l.value != 0 {
			values[i], ages[i] = l.value, now.since(l.since)
		}
	}
	return values, ages
}

// findLabel returns a subject's entry under the first secret that has one.
func (p *Peer) findLabel(now moment, subject []byte) (label, bool) {
	for _, s := range p.tableSecrets() {
		if l, ok := p.tables.labels.get(now, s.subject(labelKind, subject)); ok {
			return l, true
		}
	}
	return label{}, false
}

// changeLabel replaces a subject's entry, and tells other pods.
func (p *Peer) changeLabel(now moment, subject []byte, change func(label) label) {
	key := p.secrets[0].subject(labelKind, subject)
	var changed label
	p.tables.labels.update(now, key, func(l *label) { *l = change(*l); changed = *l })
	p.publish(p.tables.labels.encode(nil, key, changed, now))
}

// A label is what SetLabel and KeepLabel store. One that was removed stays with the value 0, or
// another pod could bring it back.
type label struct {
	since, last moment // when it got its value, and when it was last set or kept
	version     uint32 // 0: made by KeepLabel
	value       byte
}

// restoredVersion is the version of a label that was set before a dump. Versions begin anew when
// all pods start, so it must lose against any that has been set since.
const restoredVersion = 1

// priority implements entry. Of equal values, the label with the shortest use is evicted first: in a
// flood of subjects that come once, those that came again stay.
func (l label) priority(now moment) uint32 {
	if l.last == 0 || now.since(l.last) >= labelLife {
		return 0
	}
	return uint32(l.value)<<20 + uint32(l.last.since(l.since)/time.Hour) + 1
}

// merge returns the label with the higher version, or else value. If both are the same, it has the
// earlier beginning and the later use.
func (l label) merge(other label) label {
	switch {
	case l.last == 0:
		return other
	case other.last == 0, l.version > other.version, l.version == other.version && l.value > other.value:
		return l
	case l.version != other.version || l.value != other.value:
		return other
	}
	l.since, l.last = min(l.since, other.since), max(l.last, other.last)
	return l
}

// labels is the table of labels. Another format needs another kind.
//
//	record: subject, value u8, version u32, age u32 in ticks, time since the last use u32 in ticks
type labels struct {
	*table[subject, label]
}

const labelRecord = len(subject{}) + 13

// oldestLabel is the greatest age that is sent: half of mostAge, so that moments do not overflow.
const oldestLabel = mostAge / 2

func (labels) encode(b []byte, key subject, l label, now moment) []byte {
	b = append(appendRecord(b, labelKind, labelRecord), key[:]...)
	b = binary.BigEndian.AppendUint32(append(b, l.value), l.version)
	b = binary.BigEndian.AppendUint32(b, uint32(ticks(min(now.since(l.since), oldestLabel))))
	return binary.BigEndian.AppendUint32(b, uint32(ticks(now.since(l.last))))
}

// readLabel parses the body of a record. It rounds so that a label neither gets older nor lives
// longer by being passed on.
func readLabel(body []byte, written moment) (subject, label, error) {
	if len(body) != labelRecord {
		return subject{}, label{}, errRefused
	}
	rest := body[len(subject{}):]
	age, unused := moment(binary.BigEndian.Uint32(rest[5:])), moment(binary.BigEndian.Uint32(rest[9:]))
	if age > ticks(oldestLabel) || unused >= ticks(labelLife) {
		return subject{}, label{}, errRefused
	}
	l := label{written - age + min(age, 1), written - unused - transitTime, binary.BigEndian.Uint32(rest[1:]), rest[0]}
	return subject(body[:len(subject{})]), l, nil
}

func (t labels) merge(body []byte, a arrival) error {
	key, l, err := readLabel(body, a.written)
	if l.priority(a.now) > 0 {
		t.update(a.now, key, func(v *label) { *v = v.merge(l) })
	}
	return err
}

// restore implements restorer. Of two dumps, the one in which the label was set later wins.
func (t labels) restore(body []byte, a arrival) error {
	key, l, err := readLabel(body, a.written)
	l.version = min(l.version, restoredVersion)
	if l.priority(a.now) > 0 {
		t.update(a.now, key, func(v *label) {
			if v.version != restoredVersion || l.version != restoredVersion {
				*v = v.merge(l)
			} else if l.since > v.since {
				*v = l
			}
		})
	}
	return err
}

func (t labels) dump(b []byte, shard int, now moment) []byte {
	t.each(shard, now, func(key subject, l *label) { b = t.encode(b, key, *l, now) })
	return b
}

// labelScript writes a label under the first key. To keep or renew one, it takes the first that there is.
// In Redis a label is labelFormat, its value as an octet, and when it got this value: by the clock of
// Redis, in decimal milliseconds since 1970.
const labelScript = `
local label
if ARGV[3] ~= 'set' then
  for _, key in ipairs(KEYS) do label = label or redis.call('GET', key) end
end
if not label or ARGV[3] == 'renew' and string.sub(label, 1, 2) ~= ARGV[1] then
  local time = redis.call('TIME')
  label = ARGV[1] .. time[1] .. string.format('%03d', math.floor(time[2] / 1000))
end
redis.call('SET', KEYS[1], label, 'PX', ARGV[2])
return label`

// backdateScript replaces the label ARGV[1] by ARGV[2], unless it has changed since.
const backdateScript = `
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3]) end`

// labelFormat is the version of a label in Redis. Others count as no label.
const labelFormat = 1

// writeLabel runs labelScript. In a Cluster the keys for older secrets are in other slots. So they are
// read beside the script, and a label that it has made anew is replaced by the older one afterwards.
func (e *engine) writeLabel(keys []string, value byte, how string) {
	ctx, begins := context.Background(), []byte{labelFormat, value}
	var before func() []any
	var written *redis.Cmd
	e.enqueue(&request{
		queue: func(pipe redis.Pipeliner) {
			reachable := keys
			if l := e.layout(); l.sharded && len(keys) > 1 {
				before, reachable = l.queueGets(pipe, keys), keys[:1]
			}
			written = pipe.Eval(ctx, labelScript, reachable, begins, labelLife.Milliseconds(), how)
		},
		then: func() {
			if before == nil {
				return
			}
			all := before()
			at := slices.IndexFunc(all, func(v any) bool { return v != nil })
			if at > 0 && (how == "keep" || strings.HasPrefix(all[at].(string), string(begins))) {
				e.write(func(pipe redis.Pipeliner) {
					pipe.Eval(ctx, backdateScript, keys[:1], written.Val(), all[at], labelLife.Milliseconds())
				})
			}
		},
	})
}

// readLabels fills values and ages. keys has, for each label, one key for each secret.
func (e *engine) readLabels(keys []string, values []byte, ages []time.Duration) {
	ctx := context.Background()
	var read func() []any
	var now *redis.TimeCmd
	queue := func(pipe redis.Pipeliner) {
		read, now = e.layout().queueGets(pipe, keys), e.layout().queueTime(pipe, keys[0])
	}
	// Callers judge by all labels together, so one that could not be read must not look like none.
	if len(keys) == 0 || !e.query(ctx, labelKind, queue) || now.Err() != nil || slices.Contains(read(), any(errSkipped)) {
		for i := range ages {
			ages[i] = -1
		}
		return
	}
	stored, each := read(), len(keys)/len(values)
	for i := range values {
		own := stored[i*each : (i+1)*each]
		if at := slices.IndexFunc(own, func(v any) bool { return v != nil }); at >= 0 {
			text, _ := own[at].(string)
			values[i], ages[i] = parseLabel(text, now.Val())
		}
	}
}

func parseLabel(text string, now time.Time) (value byte, age time.Duration) {
	if len(text) < 3 || text[0] != labelFormat || text[1] == 0 {
		return 0, 0
	}
	since, err := strconv.ParseInt(text[2:], 10, 64)
	if err != nil {
		return 0, 0
	}
	return text[1], max(now.Sub(time.UnixMilli(since)), 0)
}
