package worker

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// unsupportedWait is the wait before a source is tried again that the broker does not offer.
	unsupportedWait = 5 * time.Second
	// jobStreamAgain is the least time between two tries for the job stream at a broker that did not
	// offer it.
	jobStreamAgain = 30 * time.Second
)

// runSources asks for jobs until the worker stops.
func (s *session) runSources() {
	var running sync.WaitGroup
	defer running.Wait()
	for tasks := range slices.Chunk(s.worker.tasks, subscriptionsMax) {
		running.Go(func() { s.runJobStream(tasks, s.worker.options.Source != JobStream) })
	}
}

// runJobStream keeps a job stream open. When the broker does not offer it, other sources may replace
// it until the cluster was away, because a newer broker may have come back.
func (s *session) runJobStream(tasks []*task, mayReplace bool) {
	stopOthers, hasOthers := func() {}, false
	defer func() { stopOthers() }()
	// Sessions may be given up only because the broker behind a load balancer is down, so its first return always counts.
	for isEager := s.worker.usesJobSessions(); s.demand.Err() == nil; isEager = false {
		triedAt := time.Now()
		stream := newJobStream(s, tasks)
		err := stream.run(func() {
			stopOthers()
			stopOthers, hasOthers = func() {}, false
		})
		stream.close()
		if err == nil {
			return
		}
		if !mayReplace {
			s.unsupported(tasks, JobStream, err)
			continue
		}
		if !hasOthers {
			stopOthers, hasOthers = s.startOthers(tasks), true
		}
		for s.health.awaitReturn(s.demand) && !isEager && time.Since(triedAt) < jobStreamAgain {
			// Too soon: each try costs the broker one call.
			continue
		}
	}
}

// startOthers begins with the sources that Zeebe has. It returns a function that ends them.
func (s *session) startOthers(tasks []*task) (stop func()) {
	ctx, cancel := context.WithCancel(s.demand)
	var running sync.WaitGroup
	for _, t := range tasks {
		running.Go(func() {
			if s.worker.usesJobSessions() {
				s.runAlone(ctx, t, s.worker.options.Source)
				return
			}
			t.gate.whileOpen(ctx, func(open context.Context) {
				if s.push(open, ctx, t) != nil {
					s.poll(open, ctx, t)
				}
			})
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// runAlone uses one source and never another.
func (s *session) runAlone(wanted context.Context, t *task, source Source) {
	t.gate.whileOpen(wanted, func(ctx context.Context) {
		if source == Poll {
			s.poll(ctx, wanted, t)
		} else if err := s.push(ctx, wanted, t); err != nil {
			s.unsupported([]*task{t}, source, err)
		}
	})
}

func (s *session) unsupported(tasks []*task, source Source, err error) {
	for _, t := range tasks {
		t.source.Store(sourceUnsupported)
		s.log.Error("the broker does not offer this source", "code", "worker-source-unsupported", "type", t.jobType, "source", source, "error", err)
	}
	pause(s.demand, unsupportedWait)
}
