package learning

import (
	"context"
	"math/rand/v2"
	"runtime"
	"slices"

	"sluice/filter/learning/background"
	"sluice/policy/catalog"
)

const (
	// spamSum is the sum that training gives spam at least: 16. Good mail gets 0 at most, and so does mail that is
	// unlike any example. That is the scale of points, however many examples there are.
	spamSum = 16
	// mostPull limits what one example adds to each group's part of its own sum, as its label may be wrong.
	mostPull = spamSum / 2
	// passes is the number of times that training sees each example: 5. With 3 it stops 1.5 % less of all spam.
	passes = 5
)

// A backgroundFunc returns the good examples that a fit gets besides the site's. They are made at the first call, so a
// site without a model spends nothing on them.
type backgroundFunc func() backgroundMail

type backgroundMail struct {
	whole, others []*example // see background.Read
	retired       []uint16   // the indexes of the rules that are catalog.NoFeature
}

func noBackground() backgroundMail { return backgroundMail{} }

// hashBackground returns the background that ships, with the key's indexes.
func (k *key) hashBackground() (b backgroundMail) {
	c := collector{key: k}
	err := background.Read(background.File, func(f background.Features, whole bool) {
		c.reset()
		for g, list := range f {
			for _, feature := range list {
				c.add(g, feature)
			}
		}
		to := &b.others
		if whole {
			to = &b.whole
		}
		*to = append(*to, &example{head{Sender: uint64(len(*to))}, c.features()})
		yieldNowAndThen(len(*to))
	})
	if err != nil {
		panic(err) // a test has read the same octets
	}
	for _, name := range slices.Sorted(slices.Values(catalog.ListIncoming())) {
		if catalog.Find(name).Has(catalog.NoFeature) {
			b.retired = append(b.retired, k.index(hashFact(findingName, name)))
		}
	}
	return b
}

// removeRetired returns the examples without some features of their build. Version 0.7.0 has stored files with rules that
// neither the background nor arriving mail has, and a model would tell spam by these.
func removeRetired(all []*example, retired []uint16) []*example {
	isRetired := func(i uint16) bool { return slices.Contains(retired, i) }
	all = slices.Clone(all)
	for i, x := range all {
		text, rest := x.list[:x.sizes[textGroup]], x.list[x.sizes[textGroup]:]
		build, markup := rest[:x.sizes[buildGroup]], rest[x.sizes[buildGroup]:]
		yieldNowAndThen(i)
		if slices.ContainsFunc(build, isRetired) {
			build = slices.DeleteFunc(slices.Clone(build), isRetired)
			bare := *x
			bare.list, bare.sizes[buildGroup] = slices.Concat(text, build, markup), uint16(len(build))
			all[i] = &bare
		}
	}
	return all
}

// listGoodForms returns the good examples without their text. Where spam is built alike, a model would otherwise blame
// the form and excuse the usual words, and give points to any letter on a new subject.
func listGoodForms(all []*example) (forms []*example) {
	for _, x := range all {
		if !x.Spam {
			form := *x
			form.list, form.sizes[textGroup] = x.list[x.sizes[textGroup]:], 0
			forms = append(forms, &form)
		}
	}
	return forms
}

// train fits a linear support vector machine, by dual coordinate descent. Only examples near the border between the
// labels get a pull, so thousands of good ones that are unlike the site's spam do not outweigh it.
func (w *weights) train(ctx context.Context, all []*example) {
	pulls, random := make([]float64, len(all)), rand.New(rand.NewPCG(1, 0))
	for range passes {
		for step, i := range random.Perm(len(all)) {
			yieldNowAndThen(step)
			if ctx.Err() != nil {
				return
			}
			x, filled := all[i], 0
			for _, n := range x.sizes {
				filled += btoi(n > 0)
			}
			aim, least, most := 0.0, -float64(mostPull), 0.0
			if x.Spam {
				aim, least, most = spamSum, 0, mostPull
			}
			if pull := min(max(pulls[i]+(aim-w.sum(&x.features))/float64(max(filled, 1)), least), most); pull != pulls[i] {
				w.move(&x.features, pull-pulls[i])
				pulls[i] = pull
			}
		}
	}
}

// yieldNowAndThen lets sessions run after every 16 examples, some 100 µs. Go would interrupt a fit
// only after 10 ms, which a reply would have to wait on a single processor.
func yieldNowAndThen(i int) {
	if i%16 == 0 {
		runtime.Gosched()
	}
}
