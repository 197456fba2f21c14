package tracking

import (
	"context"
	"encoding/json"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"sluice/cluster/store/sealed"
	"sluice/internal/pace"
)

const (
	// tidyEvery is how often a pod tidies the folders that it has written to: 1 minute.
	tidyEvery = time.Minute
	// tidyAllEvery is how often it tidies all folders, for what other pods have left behind: 1 hour.
	tidyAllEvery = time.Hour
	// firstTidy is the pause before it does so first: 10 s and up to as much again. By then it knows the
	// other pods, and pods that start together do not all do the same work.
	firstTidy = 10 * time.Second
)

// A tidier keeps the objects in one store few: it deletes old days and replaced parts, merges small
// objects (merge.go), regroups by tenant (regroup.go) and indexes old ones (index.go). It deletes an outcome from its store only after that
// store has confirmed another object with it. So several pods may do this at once, and may be killed at
// any moment. They avoid it all the same, or requests would grow with the square of their number.
type tidier struct {
	log      *Log
	archive  *Archive
	own, any sealed.Objects  // its store; all stores, its own first
	damaged  map[string]bool // names of objects that cannot be opened, and are left alone
	waits    map[folder]turnWait

	mu      sync.Mutex // guards touched
	touched map[folder]bool
}

func newTidier(l *Log, i int) *tidier {
	all := l.archive.Stores
	return &tidier{
		log: l, archive: l.archive, own: l.archive.objectsIn(all[i]), any: l.archive.objectsIn(slices.Concat(all[i:], all[:i])...),
		damaged: map[string]bool{}, waits: map[folder]turnWait{}, touched: map[folder]bool{},
	}
}

// touch makes the next round tidy a folder.
func (t *tidier) touch(f folder) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.touched[f] = true
}

// run tidies until ctx ends.
func (t *tidier) run(ctx context.Context) {
	var surveyed time.Time
	early := mathrand.N(tidyAllEvery) // by which the second survey comes sooner
	for pause := firstTidy + mathrand.N(firstTidy); ; pause = tidyEvery {
		if !pace.Sleep(ctx, pause) {
			return
		}
		var err error
		if time.Since(surveyed) >= tidyAllEvery {
			if err = t.survey(ctx); err == nil {
				// Pods that start together must not delete an old day together.
				surveyed, early = time.Now().Add(-early), 0
			}
		}
		if failed := t.tidyTouched(ctx); err == nil {
			err = failed
		}
		t.archive.warn(ctx, "history of messages not tidied", err)
	}
}

// survey deletes the days that are older than Config.Keep, indexes objects of version 1, and touches the
// folders in which there may be something to merge.
func (t *tidier) survey(ctx context.Context) error {
	c := &t.log.ring.config
	oldDays := map[int64]bool{}
	for _, in := range allSeries {
		names, err := t.own.List(ctx, seriesPrefixes[in], "")
		if err != nil {
			return err
		}
		kept, _ := slices.BinarySearch(names, folder{in, dayOf(c.oldest())}.prefix())
		if err := t.own.Delete(ctx, names[:kept]...); err != nil {
			return err
		}
		small := map[folder]int{}
		for _, o := range parseObjects(names[kept:]) {
			switch o.class {
			case classOld:
				oldDays[o.folder.day] = true
			case classUngrouped:
				t.touch(o.folder)
			case classPart, classSmall:
				small[o.folder]++
				if small[o.folder] > 1 || o.class == classPart {
					t.touch(o.folder)
				}
			}
		}
	}
	for _, day := range slices.Backward(slices.Sorted(maps.Keys(oldDays))) {
		if day <= dayOf(c.Now().UnixMilli())-indexDays {
			break
		}
		if err := t.index(ctx, day); err != nil {
			return err
		}
	}
	return nil
}

// tidyTouched tidies the touched folders. After a failure, those that are left stay touched.
func (t *tidier) tidyTouched(ctx context.Context) (err error) {
	t.mu.Lock()
	touched := t.touched
	t.touched = map[folder]bool{}
	t.mu.Unlock()
	for f := range touched {
		if err == nil {
			err = t.tidy(ctx, f)
		}
		if err != nil {
			t.touch(f)
		}
	}
	return err
}

// tidy deletes the replaced parts in a folder, merges its small objects and regroups others. Objects whose segment a pod
// has in memory are that pod's: it deletes their parts, and nobody merges them, as searches do not read
// them and the pod may replace them. The others are orphans, for which pods take turns.
func (t *tidier) tidy(ctx context.Context, f folder) error {
	ctx, cancel := context.WithTimeout(ctx, sealed.EditLife) // or it could write what has been erased since
	defer cancel()
	names, err := t.own.List(ctx, f.prefix(), "")
	if err != nil {
		return err
	}
	needed, replaced := splitReplaced(parseObjects(names))
	ungrouped := slices.DeleteFunc(slices.Clone(needed), func(o object) bool { return o.class != classUngrouped || t.damaged[o.name] })
	small := slices.DeleteFunc(needed, func(o object) bool { return o.class > classSmall || t.damaged[o.name] })
	var k keepers
	if len(small) > 1 || len(replaced)+len(ungrouped) > 0 {
		k = t.log.findKeepers(ctx, f.series)
	}
	var own, orphans []string
	for _, o := range replaced {
		if isOwn, kept := k.families[familyOf(o.serial)]; isOwn {
			own = append(own, o.name)
		} else if !kept {
			orphans = append(orphans, o.name)
		}
	}
	if err := t.own.Delete(ctx, own...); err != nil {
		return err
	}
	isKept := func(o object) bool { _, kept := k.families[familyOf(o.serial)]; return kept }
	moreFollow := slices.ContainsFunc(ungrouped, isKept)
	small, ungrouped = slices.DeleteFunc(small, isKept), slices.DeleteFunc(ungrouped, isKept)
	chosen := chooseRegrouped(ungrouped, small, moreFollow)
	var first string
	if len(orphans) > 0 {
		first = orphans[0]
	} else if len(chosen) > 0 {
		first = chosen[0].name
	} else if len(small) > 1 {
		first = small[0].name
	}
	if !t.takeTurn(f, first, k.rank) {
		return nil
	}
	if err := t.own.Delete(ctx, orphans...); err != nil || len(small) < 2 && len(chosen) == 0 {
		return err
	}
	defer t.archive.dropListing(f)
	for ; len(chosen) > 0; chosen = chooseRegrouped(ungrouped, small, moreFollow) {
		done, err := t.regroup(ctx, f, chosen)
		if !done || err != nil || len(ungrouped) < regroupAtOnce { // the last ones have taken small objects along
			t.touch(f)
			return err
		}
		ungrouped = ungrouped[regroupAtOnce:]
	}
	if len(small) < 2 {
		return nil
	}
	return t.merge(ctx, f, small)
}

// A turnWait counts the rounds in which a folder had the same first orphan.
type turnWait struct {
	orphan string
	rounds int
}

// takeTurn reports whether this pod has to tidy the orphans of a folder now. orphan is the first that needs
// it, or "". Each pod that comes before this one gets two rounds, since it may be idle or of an older version.
func (t *tidier) takeTurn(f folder, orphan string, rank int) bool {
	w := t.waits[f]
	if w.orphan != orphan {
		w = turnWait{orphan: orphan}
	}
	if orphan == "" || w.rounds >= 2*rank {
		delete(t.waits, f)
		return orphan != ""
	}
	t.waits[f] = turnWait{orphan, w.rounds + 1}
	t.touch(f)
	return false
}

// get reads an object, and notes it if it is damaged.
func (t *tidier) get(ctx context.Context, o *object) (segment, error) {
	s, err := getSegment(ctx, t.any, o.name)
	if err == nil && !s.isSound() {
		err = errSegment // it must not be replaced by what we can read of it
	}
	if isDamaged(err) {
		t.damaged[o.name] = true
		t.archive.warn(ctx, "history of messages not read", err, "object", o.name)
	}
	return s, err
}

// keepers say which segments of a series the pods that answer have in memory.
type keepers struct {
	families map[int64]bool // true: this pod has it
	rank     int            // the number of those pods whose names sort before this one's
}

func (l *Log) findKeepers(ctx context.Context, in series) keepers {
	k, own := keepers{families: map[int64]bool{}}, l.ring.config.Pod
	nothing := Query{Until: time.UnixMilli(1), Hold: in == heldMail, Brief: in == heldMail}
	for pod, body := range l.ask(ctx, searchCall, nothing, l.answerSearch) {
		var a answer
		if json.Unmarshal(body, &a) != nil {
			continue // to tidy the objects of a silent pod does no harm
		}
		if pod < own {
			k.rank++
		}
		for _, serial := range a.Serials {
			k.families[familyOf(serial)] = pod == own // this pod answers last
		}
	}
	return k
}
