// Sends a worker's free "credits" (concurrency slots) over a job stream. The broker may send one job for each. They
// belong either to one subscription (a job type), or to the stream's pool, which its subscriptions share. The type pool
// is something else: it divides all credits of the worker among its sources.

package worker

import "millrace.dev/clients/go/millracepb"

// poolNumber is the subscription that addresses the pool of a stream.
const poolNumber = 0

// creditChanges wait to be sent. A grant and a reclaim are never added up, because the broker answers only a negative
// count, and the worker's pool waits for that answer.
type creditChanges struct {
	granted, reclaimed int32
}

// A window enforces the max of a job type that uses the stream's pool: each of its jobs also takes a credit of its
// subscription. These credits are counted apart from those of the worker. The mutex of the worker's pool guards it.
type window struct {
	// open are credits that the broker has and did not use; it keeps max of them.
	open, max int
	grant     func(jobs int)
}

// openCredits gives a subscription, or the pool of the stream, credits from the worker's pool.
func (j *jobStream) openCredits(one *subscription) {
	one.credits = j.session.pool.open(one.task, func(jobs int) { j.addCredits(one, jobs) }, func(jobs int) int {
		j.addCredits(one, -jobs)
		return 0
	})
}

// addCredits tells the broker how many jobs more, or fewer, it may send. The pool is locked.
func (j *jobStream) addCredits(one *subscription, jobs int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if one.stream == nil {
		// The stream has just ended, and its credits come back with it.
		return
	}
	if jobs > 0 {
		one.changes.granted += int32(jobs)
	} else {
		one.changes.reclaimed -= int32(jobs)
	}
	one.stream.wake()
}

// creditMessages takes the changes of credits that wait to be sent.
func (o *openStream) creditMessages() (messages []*millracepb.WorkRequest) {
	o.source.mu.Lock()
	defer o.source.mu.Unlock()
	for _, one := range o.source.accounts {
		if one.stream != o || one.isLeaving {
			continue
		}
		for _, count := range [...]int32{one.changes.granted, -one.changes.reclaimed} {
			if count != 0 {
				credit := &millracepb.Credit{Subscription: one.number, Count: count}
				messages = append(messages, &millracepb.WorkRequest{Frame: &millracepb.WorkRequest_Credit{Credit: credit}})
			}
		}
		one.changes = creditChanges{}
	}
	return messages
}

// membership is what a subscription says to join the pool of its stream; nil when there is none.
func (j *jobStream) membership(t *task) *millracepb.PoolMembership {
	if j.pooled == nil {
		return nil
	}
	return &millracepb.PoolMembership{Limited: t.max < j.pooled.task.max}
}

// startCredits begins to send credits for a subscription that the broker has opened.
func (o *openStream) startCredits(one *subscription, answer *millracepb.Subscribed) {
	j, creditsMax := o.source, max(1, int(answer.CreditsMax))
	if j.pooled == nil || !answer.GetPooled() {
		one.credits.want(creditsMax)
		return
	}
	o.members[one] = true
	j.mu.Lock()
	j.pooled.stream = o
	j.mu.Unlock()
	if j.membership(one.task).Limited {
		j.session.pool.setWindow(one.task, &window{max: creditsMax, grant: func(jobs int) { j.addCredits(one, jobs) }})
	}
	j.pooled.credits.want(creditsMax)
}

// endCredits frees the credits of a subscription through which no job can arrive any more.
func (o *openStream) endCredits(one *subscription) {
	j := o.source
	one.credits.cancelAll()
	if !o.members[one] {
		return
	}
	delete(o.members, one)
	j.session.pool.setWindow(one.task, nil)
}

// endPool frees the credits of the stream's pool.
func (o *openStream) endPool() {
	if j := o.source; j.pooled != nil {
		j.mu.Lock()
		j.pooled.stream, j.pooled.changes = nil, creditChanges{}
		j.mu.Unlock()
		j.pooled.credits.cancelAll()
	}
}

// payer returns the credits that the jobs of a subscription use.
func (o *openStream) payer(one *subscription) *credits {
	if o.members[one] {
		return o.source.pooled.credits
	}
	return one.credits
}

func (p *pool) setWindow(t *task, w *window) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.window = w
	p.refillWindow(t)
}

// refillWindow lets the broker send as many jobs as the job type has room for. The pool is locked.
func (p *pool) refillWindow(t *task) {
	if t.window == nil || p.isClosed {
		return
	}
	if jobs := min(t.max-t.held, t.window.max) - t.window.open; jobs > 0 {
		t.window.open += jobs
		t.window.grant(jobs)
	}
}
