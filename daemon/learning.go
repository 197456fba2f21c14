package daemon

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/VictoriaMetrics/metrics"

	"sluice/cluster"
	"sluice/console/backend"
	"sluice/console/lesson"
	"sluice/daemon/assemble"
	"sluice/daemon/site"
	"sluice/filter"
	"sluice/filter/attachment"
	"sluice/filter/headers"
	"sluice/filter/learning"
	"sluice/filter/links"
	"sluice/filter/reports"
	"sluice/filter/sender"
	"sluice/filter/starter"
	"sluice/policy/problem"
)

// featuresPurpose is the purpose of the key for features.
const featuresPurpose = "learned features"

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

// A teacher gives the learned score its examples, from reports and from stored mail.
type teacher struct {
	learner *learning.Learner
	modules *modules
	site    *site.Site
	pod     *pod
	log     *slog.Logger
}

func openLearner(conf site.Config, here *site.Site, pod *pod, stores *storage, modules *modules, desk *reports.Desk, phase *phase, log *slog.Logger) (*teacher, service) {
	c := learning.Config{Key: pod.Key(featuresPurpose), Log: log, Pods: pod, Now: stores.clock.Earliest}
	if secrets := conf.TableSecrets(); len(secrets) > 0 { // not an inherited one, which ends with a restart
		c.Key = cluster.New(cluster.Config{Secrets: secrets}).Key(featuresPurpose)
	}
	if conf.Learned.Keep {
		c.Stores, c.Seal = stores.Set, stores.keys
	}
	t := &teacher{learning.New(c, learningSettings(conf)), modules, here, pod, log}
	if desk != nil {
		desk.Teach(t.teachLearner)
	}
	return t, service{
		apply:    func(next *site.State) { t.learner.Set(learningSettings(next.Config)) },
		start:    t.learner.Start,
		run:      phase.whileServing(t.runLearner),
		problems: t.listLearningProblems,
		gauges:   t.writeLearnedGauges,
		memory:   countLearningMemory,
	}
}

func (t *teacher) beginUploadedLesson(o lesson.Options) (lesson.Lesson, error) {
	l, err := t.BeginLesson(LessonOptions(o))
	if err != nil {
		return nil, err
	}
	return l, nil
}

// runLearner learns until ctx ends, and then passes on what only this pod has.
func (t *teacher) runLearner(ctx context.Context) {
	t.learner.Run(ctx)
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), keepWait)
	defer cancel()
	if err := t.learner.Stop(last); err != nil {
		t.log.Warn("not saved at the stop", "what", "the latest examples for learning", "reason", err.Error())
	}
}

// teachLearner passes a report, or evidence, to the learner.
func (t *teacher) teachLearner(ctx context.Context, l reports.Lesson) {
	conf := t.site.Config()
	l.Name = sender.Carrier(l.Name)
	switch {
	case !conf.LearnsOnline():
	case l.Evidence:
		t.learner.Convict(l.ID)
	default:
		t.learner.Label(ctx, learning.Opinion{
			ID: l.ID, Ham: l.Ham, Undo: l.Undo, User: l.User, Tenant: l.Tenant, Sender: l.Name, Sample: t.readSample(ctx, conf, l),
		})
	}
}

// readSample returns the features of a reported message, or nil if there is none.
func (t *teacher) readSample(ctx context.Context, conf site.Config, l reports.Lesson) *learning.Sample {
	if l.Message == nil {
		return nil
	}
	s := &learning.Sampler{Learner: t.learner, Sites: conf.KnownSites, Traced: l.Traced, Proven: l.Name, Other: l.Other}
	t.passToSampler(ctx, s, l.Message, time.Now())
	return s.Sample
}

// passToSampler passes a message through the modules whose findings are features, as if it arrived at the given time.
func (t *teacher) passToSampler(ctx context.Context, s *learning.Sampler, message []byte, at time.Time) {
	conf := t.site.Config()
	modules, err := filter.New(
		filter.Entry{Module: t.modules.contentModule(conf)}, filter.Entry{Module: attachment.Module{}},
		filter.Entry{Module: headers.Module{Sites: conf.KnownSites, Authenticates: s.Traced, Now: func() time.Time { return at }}},
		filter.Entry{Module: links.Module{Sites: conf.KnownSites, Authenticates: s.Traced}},
		s.SenderEntry(), starter.Module{}.Entry(), filter.Entry{Module: s},
	)
	if err == nil {
		err = assemble.Send(context.WithoutCancel(ctx), modules, s.Envelope, message) // or the sample could be written after the return
	}
	if err != nil {
		t.log.Error("a report is not learned from", "error", err)
	}
}

func (t *teacher) writeLearnedGauges(w io.Writer) {
	s := t.learner.Status()
	writeFlag(w, "sluice_learned_active", s.Counts)
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="good"}`, uint64(s.Good))
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="none"}`, uint64(s.Waiting))
	metrics.WriteGaugeUint64(w, `sluice_learned_examples{label="spam"}`, uint64(s.Spam))
}

// listLearningProblems returns what keeps examples from the stores.
func (t *teacher) listLearningProblems() []problem.Problem {
	err := t.learner.Status().Unkept
	if err == nil {
		return nil
	}
	return []problem.Problem{{
		Code: problem.StateUnsaved, Subject: "learning",
		What:   fmt.Sprintf("Training data may be lost if Sluice restarts: %s.", err),
		Remedy: "Learning goes on in memory, and catches up when the store works again.",
	}}
}

// describeLearning returns whether anything is learned, and whether it counts yet.
func describeLearning(l site.Config, learner *learning.Learner) backend.Layer {
	layer := backend.Layer{
		Name: "learning", Title: "Learning", On: l.Learned.Model != "" || l.Learned.Online,
		How:     "Nothing is learned from your own good mail and spam.",
		Setting: "learned: {online: true}", Page: "docs/training.md",
	}
	if !l.LearnsOnline() || learner == nil {
		return layer
	}
	s := learner.Status()
	layer.State = fmt.Sprintf("Learning is active. It uses %d examples of good mail and %d of spam.", s.Good, s.Spam)
	switch {
	case s.TagsAlone:
		layer.State += " It is accurate enough to tag a stranger's mail without another rule."
		return layer
	case s.Counts:
		layer.State += " It does not tag mail alone: that takes 100 good examples, and spam that clearly differs from them."
		return layer
	}
	layer.State = "Learning is not active yet. " + s.Lack
	if l.Auth.Enabled {
		layer.State += " Good examples come from known senders and “Not spam” reports, spam from stopped mail, reports and spamtraps."
	} else {
		layer.State += " Without auth.enabled no sender is known, so good examples come only from “Not spam” reports."
	}
	layer.State += ` "sluice learn" takes both from the mail that you already have.`
	return layer
}
