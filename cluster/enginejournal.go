package cluster

import (
	"context"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"sluice/cluster/journal"
	"sluice/cluster/numbering"
)

// Each partition lists the latest changes of the registers of reports, so that a pod need not read them all after each.
// "sluice:j:" with the kind is a sorted set, by the count of changes. putScript writes its members:
//
//	the key, 16 bytes; then with a space between them the count, the expiry or 0 for a removal, and the time of the change

// hasJournal reports whether the changes of a kind of registers are listed. The other kinds have few values.
func hasJournal(kind byte) bool { return kind == numbering.VoteRegister }

func journalKey(tag string, kind byte) string { return "sluice:j:" + tag + string([]byte{kind}) }

// journalScript returns the birth and the count of changes, and then the last members of the journal: one more than
// there were changes since a count, or only the last if that is negative.
const journalScript = `
local r = redis.call('HMGET', KEYS[2], 'born' .. ARGV[1], ARGV[1])
local n = ARGV[2] + 0 < 0 and 0 or math.max((r[2] or 0) - ARGV[2], 0)
return {r[1] or '', r[2] or '', unpack(redis.call('ZRANGE', KEYS[1], -n - 1, -1))}`

func queueJournal(pipe redis.Pipeliner, tag string, kind byte, since int64) *redis.Cmd {
	return pipe.Eval(context.Background(), journalScript, []string{journalKey(tag, kind), changesKey + tag}, []byte{kind}, since)
}

// A journalEntry is a member of a journal.
type journalEntry struct {
	key           string
	count, expiry int64
}

func parseJournalEntry(member string) (e journalEntry, ok bool) {
	if len(member) < 16 {
		return e, false
	}
	fields := strings.Fields(member[16:])
	if len(fields) < 3 {
		return e, false
	}
	count, errCount := strconv.ParseInt(fields[0], 10, 64)
	expiry, errExpiry := strconv.ParseInt(fields[1], 10, 64)
	return journalEntry{member[:16], count, expiry}, errCount == nil && errExpiry == nil
}

// followJournal returns the mark at the end of an answer of journalScript, and the changes after since, the oldest first.
// ok is false if some are missing, or if Redis has lost or been set back behind since.
func followJournal(answer []string, since journal.Mark) (next journal.Mark, changes []journalEntry, ok bool) {
	if len(answer) < 2 {
		return next, nil, false
	}
	next.Born, _ = strconv.ParseInt(answer[0], 10, 64) // 0 if there is none
	next.Count, _ = strconv.ParseInt(answer[1], 10, 64)
	last, isGapless := "", true
	for _, member := range answer[2:] {
		e, isEntry := parseJournalEntry(member)
		if !isEntry || e.count > next.Count {
			continue
		}
		if e.count == next.Count {
			next.Last = member
		}
		if e.count == since.Count {
			last = member
		} else if e.count > since.Count {
			changes = append(changes, e)
			isGapless = isGapless && e.count == since.Count+int64(len(changes))
		}
	}
	isSame := since.Count == 0 || next.Born == since.Born && last == since.Last
	return next, changes, isSame && isGapless && int64(len(changes)) == next.Count-since.Count
}

// readJournals reads the registers that have changed since a position. ok is false if all have to be read.
func (e *engine) readJournals(ctx context.Context, kind byte, since journal.Position) (r kindReading, ok bool, err error) {
	r = kindReading{revisions: map[string][2]int64{}, evicted: map[[16]byte]bool{}}
	var now *redis.TimeCmd
	var answers []*redis.Cmd
	if err := e.readAside(ctx, func(l layout, pipe redis.Pipeliner) {
		r.layout = l
		if len(since) != len(l.tags()) {
			return
		}
		now = l.queueTime(pipe, indexKey(l.tags()[0], kind))
		for i, tag := range l.tags() {
			answers = append(answers, queueJournal(pipe, tag, kind, since[i].Count))
		}
	}); err != nil || answers == nil {
		return r, false, err
	}
	expiries := map[string]int64{}
	for i, tag := range r.layout.tags() {
		answer, _ := answers[i].StringSlice() // nil is a gap
		next, changes, ok := followJournal(answer, since[i])
		if !ok {
			return r, false, nil
		}
		r.next, r.revisions[tag] = append(r.next, next), parseRevision([]any{answer[0], answer[1]}, now.Val())
		for _, c := range changes {
			expiries[c.key] = c.expiry
		}
	}
	var index []redis.Z
	for key, expiry := range expiries {
		index = append(index, redis.Z{Member: key, Score: float64(expiry)})
	}
	err = e.readValues(ctx, &r, kind, index, now.Val())
	return r, true, err
}
