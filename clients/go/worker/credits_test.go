package worker

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

func newTask(limit int) *task { return &task{max: limit} }

// openSource opens a source like a job stream, which takes as many credits as it gets. back counts the
// credits that it was asked to return.
func openSource(p *pool, t *task) (source *credits, back *int) {
	back = new(int)
	source = p.open(t, func(int) {}, func(jobs int) int {
		*back += jobs
		return 0
	})
	return source, back
}

func TestCreditsGoToTheBusyType(t *testing.T) {
	p := &pool{max: 8}
	busy, _ := openSource(p, newTask(8))
	quiet, _ := openSource(p, newTask(8))
	busy.want(100)
	quiet.want(100)
	if busy.requested+quiet.requested != 8 || quiet.requested != 0 {
		t.Fatalf("expected all credits to be used at once, but got %d and %d", busy.requested, quiet.requested)
	}
	for range 100 {
		jobs := busy.receive(busy.requested)
		p.release(busy.task, jobs)
	}
	if quiet.requested < 1 || busy.requested < 4 {
		t.Errorf("expected some credits for the quiet type and most for the busy one, but got %d and %d", quiet.requested, busy.requested)
	}
}

func TestLimitOfAJobType(t *testing.T) {
	p := &pool{max: 8}
	source, _ := openSource(p, newTask(3))
	source.want(100)
	if source.receive(5); source.task.held != 3 || source.requested != 0 {
		t.Errorf("expected 3 jobs at most, but got %d and %d requested", source.task.held, source.requested)
	}
}

// TestTurns has more job types than credits: each gets its turn.
func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pool{max: 2}
		got := make([]int, 5)
		for index := range got {
			var source *credits
			source = p.open(newTask(2), func(jobs int) { got[index] += jobs }, func(jobs int) int { return jobs })
			source.want(1)
		}
		time.Sleep(6 * time.Second)
		synctest.Wait()
		for index, turns := range got {
			if turns == 0 {
				t.Errorf("expected a turn for each job type, but %d had none: %v", index, got)
			}
		}
		p.close()
	})
}

// TestNeverMoreThanMax makes random steps and checks the sums after each.
func TestNeverMoreThanMax(t *testing.T) {
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	p := &pool{max: 10}
	defer p.close()
	sources := make([]*credits, 4)
	for index := range sources {
		sources[index], _ = openSource(p, newTask(1+random.IntN(10)))
	}
	for step := range 20_000 {
		source := sources[random.IntN(len(sources))]
		switch random.IntN(5) {
		case 0:
			source.want(random.IntN(20))
		case 1:
			source.receive(random.IntN(5))
		case 2:
			source.cancel(random.IntN(3))
		case 3:
			source.returned(random.IntN(3))
		case 4:
			if source.task.held > 0 {
				p.release(source.task, 1+random.IntN(source.task.held))
			}
		}
		held, requested := 0, 0
		for _, one := range sources {
			held += one.task.held
			requested += one.requested
			if one.requested < 0 || one.task.held+one.task.requested > one.task.max {
				t.Fatalf("seed %d, step %d: a job type has %d held and %d requested of %d", seed, step, one.task.held, one.requested, one.task.max)
			}
		}
		if held != p.held || requested != p.requested || held+requested > p.max {
			t.Fatalf("seed %d, step %d: the sources have %d and %d, the pool %d and %d", seed, step, held, requested, p.held, p.requested)
		}
	}
}

func TestPollBorrowsTheLastCreditOfItsJobType(t *testing.T) {
	for _, workerMax := range []int{1, 8} {
		p, one := &pool{max: workerMax}, &task{max: 1}
		push, poll := p.open(one, func(int) {}, func(int) int { return 1 }), p.open(one, nil, nil)
		push.want(1)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		if jobs := p.request(ctx, poll, pollJobsMax); jobs != 1 {
			t.Errorf("expected the idle push stream to lend its credit to the backlog, but the poll got %d", jobs)
		}
		cancel()
	}
}
