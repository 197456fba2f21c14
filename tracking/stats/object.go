package stats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Objects have these names:
//
//	counts/batch_DAY_SERIES_NUMBER
//	counts/sum_PERIOD_GENERATION_ID_SHARD_SHARDS
//
// Their content is sealed for their name: the version, a header in JSON behind its length, and packed rows.
const (
	folder  = "counts/"
	version = 1
	// afterBatches sorts after the names of batches, and before those of sums.
	afterBatches = folder + "c"
	// shardRows is the number of rows in one object of a sum, on average at most: 2,048. So the page of
	// one tenant reads little, however many there are.
	shardRows = 2048
)

// MonthLayout is the form of a month as a period. That of a day is time.DateOnly.
const MonthLayout = "2006-01"

// DayOf returns the day of a time, as a period.
func DayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

func monthOf(period string) string { return period[:len(MonthLayout)] }

func isMonth(period string) bool { return len(period) == len(MonthLayout) }

type header struct {
	Began int64 `json:"began"` // the earliest start of a process that has counted, in Unix seconds
	// Covers has the number of the last batch of each series that is in a sum.
	Covers map[string]int `json:"covers,omitempty"`
	Lost   bool           `json:"lost,omitempty"` // some of those batches were in no store
}

// An object is a batch, or one shard of a sum. It never changes.
type object struct {
	header
	rows packed
}

type batchName struct {
	day, series string
	number      int // from 1
}

func (b batchName) String() string {
	return fmt.Sprintf("%sbatch_%s_%s_%08d", folder, b.day, b.series, b.number)
}

// A sumName names all shards of a sum.
type sumName struct {
	period     string
	generation int // one more than that of the sum from which it was made
	id         string
	shards     int
}

func (s sumName) shard(i int) string {
	return fmt.Sprintf("%ssum_%s_%08d_%s_%d_%d", folder, s.period, s.generation, s.id, i, s.shards)
}

func (s sumName) shardOf(tenant string) int {
	return int(crc32.ChecksumIEEE([]byte(tenant)) % uint32(s.shards))
}

// shardsFor returns the names of the objects that can have the selected rows.
func (s sumName) shardsFor(rows Selection) (names []string) {
	if rows.Limit == 0 {
		return []string{s.shard(s.shardOf(rows.Tenant))}
	}
	for i := range s.shards {
		names = append(names, s.shard(i))
	}
	return names
}

func (s sumName) replaces(other sumName) bool {
	return s.generation > other.generation || s.generation == other.generation && s.id > other.id
}

// A listing is what the stores have.
type listing struct {
	batches []batchName          // those of a series follow each other, by number
	shards  map[sumName][]string // those that are there
	latest  map[string]sumName   // by period, of the sums that have all their shards
}

// parseListing reads sorted names. It ignores those of other forms.
func parseListing(names []string) listing {
	l := listing{shards: map[sumName][]string{}, latest: map[string]sumName{}}
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // the name is compared afterwards
		return n
	}
	for _, name := range names {
		switch f := strings.Split(name, "_"); len(f) {
		case 4:
			if b := (batchName{f[1], f[2], number(f[3])}); b.String() == name && len(b.day) == len(time.DateOnly) {
				l.batches = append(l.batches, b)
			}
		case 6:
			s, i := sumName{f[1], number(f[2]), f[3], number(f[5])}, number(f[4])
			if s.shard(i) != name || i < 0 || i >= s.shards || len(s.period) < len(MonthLayout) {
				continue
			}
			l.shards[s] = append(l.shards[s], name)
			if len(l.shards[s]) == s.shards && s.replaces(l.latest[s.period]) {
				l.latest[s.period] = s
			}
		}
	}
	return l
}

// encode returns the content of an object in the stores.
func (o *object) encode() []byte {
	head, err := json.Marshal(o.header)
	if err != nil {
		panic(err) // it has only numbers and strings
	}
	return append(appendField([]byte{version}, head), o.rows...)
}

func decodeObject(content []byte) (*object, error) {
	o, r := new(object), reader{data: content}
	if r.number() != version || json.Unmarshal(r.field(), &o.header) != nil {
		return nil, errFormat
	}
	o.rows = r.data
	return o, nil
}

// fetch returns objects by name, from the cache or the stores. The error says why some are missing.
func (c *Counter) fetch(ctx context.Context, names ...string) (map[string]*object, error) {
	all := map[string]*object{}
	var unread []string
	for _, name := range names {
		all[name], _ = c.cache.Get(name)
		if all[name] == nil {
			unread = append(unread, name)
		}
	}
	var mu sync.Mutex // guards all
	missed, err := c.objects.Fetch(ctx, unread, func(i int, content []byte) error {
		o, err := decodeObject(content)
		if err != nil {
			return err
		}
		c.cache.Add(unread[i], o)
		mu.Lock()
		defer mu.Unlock()
		all[unread[i]] = o
		return nil
	})
	if missed.Count() > 0 {
		err = errors.Join(err, fmt.Errorf("read %s: %w", missed.Names()[0], errFormat))
	}
	return all, err
}
