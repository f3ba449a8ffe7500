package worker

import (
	"context"
	"sync"
	"time"
)

// turn is how long a stream keeps its last credit while another job type has none.
const turn = time.Second

// A pool has the credits of a worker: one for each job that it may hold or request at a time. It
// gives a free credit to the job type that has the fewest unused ones. So a busy job type gets most
// of them, and a quiet one keeps some for its next job.
type pool struct {
	mu  sync.Mutex
	max int
	// held and requested are never more than max together, except after overdraw.
	held, requested int
	sources         []*credits
	// timer ends the turn of a stream; nil when nobody waits for that.
	timer *time.Timer
	waits int64
	// isClosed: no more credits are given.
	isClosed bool
}

// credits are those of one source, which brings the jobs of one job type.
type credits struct {
	pool *pool
	task *task
	// limit is the number of jobs that it wants to have requested.
	limit     int
	requested int
	// granted are credits of the present round.
	granted   int
	grantedAt time.Time
	// grant tells the source that it may request so many jobs. The pool is locked meanwhile.
	grant func(jobs int)
	// reclaim asks a stream to return unused credits. It returns how many came back at once; the
	// others come with cancel. nil for polls. The pool is locked meanwhile.
	reclaim func(jobs int) int
	// returning credits were reclaimed and did not come back yet.
	returning int
}

func (p *pool) open(t *task, grant func(int), reclaim func(int) int) *credits {
	p.mu.Lock()
	defer p.mu.Unlock()
	source := &credits{pool: p, task: t, grant: grant, reclaim: reclaim}
	p.sources = append(p.sources, source)
	return source
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isClosed = true
}

// request waits for credits, at most limit. It returns 0 when the context ends.
func (p *pool) request(ctx context.Context, source *credits, limit int) int {
	granted := make(chan int, 1)
	p.mu.Lock()
	source.limit = limit
	source.grant = func(jobs int) {
		source.limit = 0
		granted <- jobs
	}
	p.distribute()
	if source.requested == 0 {
		p.waits++
	}
	p.mu.Unlock()
	select {
	case jobs := <-granted:
		return jobs
	case <-ctx.Done():
	}
	p.mu.Lock()
	source.limit = 0
	p.mu.Unlock()
	select {
	case jobs := <-granted:
		source.cancel(jobs)
	default:
	}
	return 0
}

// want sets how many jobs a stream wants to have requested.
func (c *credits) want(limit int) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.limit = limit
	c.pool.distribute()
}

func (c *credits) hasRequested() bool {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	return c.requested > 0
}

// receive turns requested credits into held ones. It returns how many there were: further jobs have
// arrived without a credit.
func (c *credits) receive(jobs int) int { return c.receiveFor(c.task, jobs) }

// receiveFor does the same for a source that serves several job types.
func (c *credits) receiveFor(t *task, jobs int) int {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	if t.window != nil {
		t.window.open = max(0, t.window.open-jobs)
	}
	jobs = min(jobs, c.requested)
	c.requested -= jobs
	c.returning = min(c.returning, c.requested)
	c.task.requested -= jobs
	t.held += jobs
	c.pool.refillWindow(t)
	c.pool.requested -= jobs
	c.pool.held += jobs
	c.pool.distribute()
	return jobs
}

// cancel frees requested credits for which no job will arrive.
func (c *credits) cancel(jobs int) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.free(jobs)
	c.pool.distribute()
}

// cancelAll frees all requested credits and requests no more.
func (c *credits) cancelAll() {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.limit = 0
	c.free(c.requested)
	c.pool.distribute()
}

func (c *credits) free(jobs int) {
	jobs = min(jobs, c.requested)
	c.requested -= jobs
	c.returning = min(c.returning, c.requested)
	c.task.requested -= jobs
	c.pool.requested -= jobs
}

// returned frees the credits that the broker has returned.
func (c *credits) returned(jobs int) {
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.returning = 0
	c.free(jobs)
	c.pool.distribute()
}

// release frees the credits of jobs that are settled.
func (p *pool) release(t *task, jobs int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.held -= jobs
	p.held -= jobs
	p.refillWindow(t)
	p.distribute()
}

// overdraw takes a credit for a job that has lent its own.
func (p *pool) overdraw(t *task) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.held++
	p.held++
}

// close takes a source out of the pool.
func (c *credits) close() {
	c.cancelAll()
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	for index, one := range c.pool.sources {
		if one == c {
			c.pool.sources = append(c.pool.sources[:index:index], c.pool.sources[index+1:]...)
			break
		}
	}
	c.pool.distribute()
}

// room is the number of jobs that the source may request beside those that it has requested.
func (c *credits) room() int {
	return min(c.limit-c.requested, c.task.max-c.task.held-c.task.requested)
}

// distribute gives the free credits away. The pool is locked.
func (p *pool) distribute() {
	if p.isClosed {
		return
	}
	for free := p.max - p.held - p.requested; free > 0; {
		source, isOnly := p.neediest()
		if source == nil {
			break
		}
		jobs := 1
		if isOnly {
			jobs = min(free, source.room())
		}
		source.requested += jobs
		source.granted += jobs
		source.task.requested += jobs
		p.requested += jobs
		free -= jobs
	}
	// waiting is a source that has nothing. A poll comes first: it returns what it does not need.
	var waiting *credits
	var now time.Time
	for _, source := range p.sources {
		if source.granted > 0 {
			jobs := source.granted
			if len(p.sources) > 1 && now.IsZero() {
				now = time.Now()
			}
			source.granted, source.grantedAt = 0, now
			source.grant(jobs)
		} else if source.requested == 0 && source.room() > 0 && (waiting == nil || source.reclaim == nil) {
			waiting = source
		} else if source.requested == 0 && source.limit > 0 && source.reclaim == nil {
			p.borrow(source)
		}
	}
	if waiting != nil && p.held < p.max {
		p.reclaim(waiting, time.Now())
	}
}

// borrow takes a credit from a stream of the same job type for a poll that the max of the type holds
// back. A push stream would keep that credit for ever, although the jobs that wait never come to it.
func (p *pool) borrow(poll *credits) {
	for _, source := range p.sources {
		if source.task == poll.task && source.reclaim != nil && source.requested > 0 && source.returning == 0 {
			p.takeBack(source, 1)
			return
		}
	}
}

// neediest returns the source with the fewest unused credits among those that want more, and whether
// it is the only one. Equal ones get their credits in turn.
func (p *pool) neediest() (neediest *credits, isOnly bool) {
	claims := 0
	for _, source := range p.sources {
		if source.room() < 1 {
			continue
		}
		claims++
		if neediest == nil || source.requested < neediest.requested ||
			(source.requested == neediest.requested && source.grantedAt.Before(neediest.grantedAt)) {
			neediest = source
		}
	}
	return neediest, claims == 1
}

// reclaim takes unused credits from streams, because a job type has none and none is free. It takes
// half of what a stream has. Another stream gets the last credit only when the turn is over, because the
// two would take it from each other without end.
func (p *pool) reclaim(waiting *credits, now time.Time) {
	var richest, oldest *credits
	for _, source := range p.sources {
		unused := source.requested - source.returning
		if source.reclaim == nil || unused < 1 {
			continue
		}
		if source.returning > 0 {
			// Some are on their way back already.
			return
		}
		if richest == nil || unused > richest.requested {
			richest = source
		}
		if oldest == nil || source.grantedAt.Before(oldest.grantedAt) {
			oldest = source
		}
	}
	if richest == nil {
		return
	}
	jobs := richest.requested / 2
	if jobs == 0 {
		if rest := turn - now.Sub(oldest.grantedAt); rest > 0 && waiting.reclaim != nil {
			p.distributeAfter(rest)
			return
		}
		richest, jobs = oldest, 1
	}
	p.takeBack(richest, jobs)
}

func (p *pool) takeBack(stream *credits, jobs int) {
	stream.returning = jobs
	if back := stream.reclaim(jobs); back > 0 {
		stream.returning = 0
		stream.free(back)
		// The next round gives it away. It begins when this one has ended.
		p.distributeAfter(0)
	}
}

// distributeAfter begins another round later.
func (p *pool) distributeAfter(wait time.Duration) {
	if p.timer != nil {
		return
	}
	p.timer = time.AfterFunc(wait, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.timer = nil
		p.distribute()
	})
}
