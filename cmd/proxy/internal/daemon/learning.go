package daemon

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster"
	"sluice/cmd/proxy/internal/assemble"
	"sluice/cmd/proxy/internal/site"
	"sluice/console"
	"sluice/filter"
	"sluice/filter/attachment"
	"sluice/filter/headers"
	"sluice/filter/links"
	"sluice/internal/filter/learning"
	"sluice/internal/filter/sender"
	"sluice/internal/ui/lesson"
	"sluice/reports"
)

const (
	// featuresPurpose is the purpose of the key for features.
	featuresPurpose = "learned features"
	// examplesWait is how long a start waits for the examples of other pods and of the stores: 5 s.
	// The rest arrives while the pod serves.
	examplesWait = 5 * time.Second
)

func learningSettings(l site.Config) learning.Settings {
	return learning.Settings{On: l.LearnsOnline(), Every: l.Learned.Every, Memory: int64(l.Learned.Memory)}
}

// countLearningMemory returns the memory that examples may take.
func countLearningMemory(l site.Config) int64 {
	if !l.LearnsOnline() {
		return 0
	}
	return int64(l.Learned.Memory)
}

// openLearner sets p.learner.
func (p *Proxy) openLearner(conf site.Config) (service, error) {
	c := learning.Config{Key: p.pod.Key(featuresPurpose), Log: p.log, Pods: p.pod, Now: p.clock.Earliest}
	if secrets := conf.TableSecrets(); len(secrets) > 0 { // not an inherited one, which ends with a restart
		c.Key = cluster.New(cluster.Config{Secrets: secrets}).Key(featuresPurpose)
	}
	if conf.Learned.Keep {
		c.Stores, c.Seal = p.stores, p.keys
	}
	p.learner = learning.New(c, learningSettings(conf))
	p.site.Parts.BeginLesson = p.beginUploadedLesson
	if p.desk != nil {
		p.desk.Teach(p.teachLearner)
	}
	return service{
		apply:    func(next *site.State) { p.learner.Set(learningSettings(next.Config)) },
		start:    p.startLearner,
		run:      p.whileServing(p.runLearner),
		problems: p.listLearningProblems,
		gauges:   p.writeLearnedGauges,
		memory:   countLearningMemory,
	}, nil
}

func (p *Proxy) beginUploadedLesson(o lesson.Options) (lesson.Lesson, error) {
	l, err := p.BeginLesson(LessonOptions(o))
	if err != nil {
		return nil, err
	}
	return l, nil
}

// startLearner gets the examples, so that the first message meets the model of the other pods.
func (p *Proxy) startLearner(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, examplesWait)
	defer cancel()
	p.learner.Start(ctx)
}

// runLearner learns until ctx ends, and then passes on what only this pod has.
func (p *Proxy) runLearner(ctx context.Context) {
	p.learner.Run(ctx)
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), keepWait)
	defer cancel()
	if err := p.learner.Stop(last); err != nil {
		p.log.Warn("not saved at the stop", "what", "the latest examples for learning", "reason", err.Error())
	}
}

// teachLearner passes a report, or evidence, to the learner.
func (p *Proxy) teachLearner(ctx context.Context, l reports.Lesson) {
	conf := p.site.Config()
	switch {
	case !conf.LearnsOnline():
	case l.Evidence:
		p.learner.Convict(l.ID)
	default:
		p.learner.Label(ctx, learning.Opinion{
			ID: l.ID, Ham: l.Ham, Undo: l.Undo, User: l.User, Tenant: l.Tenant, Sender: l.Name, Sample: p.readSample(ctx, conf, l),
		})
	}
}

// readSample returns the features of a reported message, or nil if there is none.
func (p *Proxy) readSample(ctx context.Context, conf site.Config, l reports.Lesson) *learning.Sample {
	if l.Message == nil {
		return nil
	}
	s := &learning.Sampler{Learner: p.learner, Sites: conf.KnownSites, Traced: l.Traced, Proven: l.Name, Other: l.Other}
	p.passToSampler(ctx, s, l.Message, time.Now())
	return s.Sample
}

// passToSampler passes a message through the modules whose findings are features, as if it arrived at the given time.
func (p *Proxy) passToSampler(ctx context.Context, s *learning.Sampler, message []byte, at time.Time) {
	conf := p.site.Config()
	modules, err := filter.New(
		filter.Entry{Module: p.contentModule(conf)}, filter.Entry{Module: attachment.Module{}},
		filter.Entry{Module: headers.Module{Sites: conf.KnownSites, Now: func() time.Time { return at }}},
		filter.Entry{Module: links.Module{Sites: conf.KnownSites}},
		sender.Module{Alone: true}.Entry(), filter.Entry{Module: s},
	)
	if err != nil {
		p.log.Error("a report is not learned from", "error", err)
		return
	}
	assemble.Send(ctx, modules, message)
}

func (p *Proxy) writeLearnedGauges(w io.Writer) {
	s, active := p.learner.Status(), uint64(0)
	if s.Counts {
		active = 1
	}
	metrics.WriteGaugeUint64(w, "sluice_learned_active", active)
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="good"}`, uint64(s.Good))
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="none"}`, uint64(s.Waiting))
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="spam"}`, uint64(s.Spam))
}

// listLearningProblems returns what keeps examples from the stores.
func (p *Proxy) listLearningProblems() []console.Problem {
	err := p.learner.Status().Unkept
	if err == nil {
		return nil
	}
	return []console.Problem{{
		What:   fmt.Sprintf("What was learned may not outlast a restart of all pods: %s.", err),
		Remedy: "Learning goes on in memory, and catches up when the store works again.",
	}}
}

// describeLearning returns whether anything is learned, and whether it counts yet.
func describeLearning(l site.Config, learner *learning.Learner) console.Layer {
	layer := console.Layer{
		Name: "learning", Title: "Learning", On: l.Learned.Model != "" || l.Learned.Online,
		How:     "Nothing is learned from your own good mail and spam.",
		Setting: "learned: {online: true}", Page: "docs/training.md",
	}
	if !l.LearnsOnline() || learner == nil {
		return layer
	}
	s := learner.Status()
	layer.State = fmt.Sprintf("The learned score counts. It rests on %d examples of good mail and %d of spam.", s.Good, s.Spam)
	switch {
	case s.TagsAlone:
		layer.State += " It has proven itself on them, and tags a stranger's mail alone where it is sure."
		return layer
	case s.Counts:
		layer.State += " It does not tag mail alone: that takes 200 good examples, and spam that stands clear of them."
		return layer
	}
	layer.State = "The learned score does not count yet. " + s.Lack
	if l.Auth.Enabled {
		layer.State += " Good examples come from known senders and releases, spam from reports and spamtraps."
	} else {
		layer.State += " Without auth.enabled no sender is known, so good examples come only from releases and reports of ham."
	}
	layer.State += ` "sluice learn" takes both from the mail that you already have.`
	return layer
}
