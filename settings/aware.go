package settings

import (
	"context"
	"slices"
	"sync"
)

// provisionFormat is the answer of a pod that puts provisioned tenants in force.
const provisionFormat = 1

// homeFormat asks a pod whether it adds domains without provision.route, and is the answer if it does. Older pods
// ignore the question, and answer provisionFormat.
const homeFormat = 2

// aliasDomainFormat asks in the same way whether a pod knows alias domains.
const aliasDomainFormat = 3

func answerProvision(_ context.Context, body []byte) []byte {
	if slices.Equal(body, []byte{homeFormat}) || slices.Equal(body, []byte{aliasDomainFormat}) {
		return []byte{body[0]}
	}
	return []byte{provisionFormat}
}

// A rollCall lets all who want to know the unaware pods at one time share one round of calls: a pod
// answers only a few calls at once.
type rollCall struct {
	mu      sync.Mutex // guards current
	current *rollRound
}

type rollRound struct {
	done    chan struct{} // closed when unaware is set
	unaware []string
}

// UnawarePods returns the names of running pods whose version does not know provisioned tenants, and
// would refuse their mail. Pods that answer nothing are left out, so that a crash stops no provisioning.
func (b *Book) UnawarePods(ctx context.Context) []string {
	if b.config.Pods == nil {
		return nil
	}
	b.roll.mu.Lock()
	round, first := b.roll.current, b.roll.current == nil
	if first {
		round = &rollRound{done: make(chan struct{})}
		b.roll.current = round
	}
	b.roll.mu.Unlock()
	if first {
		var question []byte
		if f := b.file.Load(); f != nil && f.template == nil {
			question = []byte{homeFormat}
		}
		round.unaware = b.findUnaware(context.WithoutCancel(ctx), question)
		b.roll.mu.Lock()
		b.roll.current = nil
		b.roll.mu.Unlock()
		close(round.done)
	}
	<-round.done
	return round.unaware
}

// findUnaware returns the running pods that do not know the format in a question.
func (b *Book) findUnaware(ctx context.Context, question []byte) []string {
	_, silent := b.callPods(ctx, provisionCall, question)
	if len(silent) == 0 {
		return nil
	}
	running, _ := b.callPods(ctx, shardsCall, nil, silent...) // all versions answer this
	if len(running) == 0 {
		return nil
	}
	_, unaware := b.callPods(ctx, provisionCall, question, running...) // they may have been busy
	slices.Sort(unaware)
	return unaware
}

// callPods sends a call to the named pods, or to all others. An answer that does not repeat the question
// counts as none.
func (b *Book) callPods(ctx context.Context, kind byte, question []byte, to ...string) (answered, silent []string) {
	for pod, answer := range b.config.Pods.Call(ctx, kind, question, to...) {
		if answer == nil || question != nil && !slices.Equal(answer, question) {
			silent = append(silent, pod.Name)
		} else {
			answered = append(answered, pod.Name)
		}
	}
	return answered, silent
}
