package worker

import (
	"context"
	"slices"
	"time"

	"millrace.dev/clients/go/internal/group"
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
	var running group.Group
	defer running.Wait()
	source := s.worker.options.Source
	switch source {
	case Auto, JobStream:
		for tasks := range slices.Chunk(s.worker.tasks, subscriptionsMax) {
			running.Go(func() { s.runJobStream(tasks, source == Auto) })
		}
	default:
		for _, t := range s.worker.tasks {
			running.Go(func() { s.runAlone(t, source) })
		}
	}
}

// runJobStream keeps a job stream open. When the broker does not offer it, other sources may replace
// it until the cluster was away, because a newer broker may have come back.
func (s *session) runJobStream(tasks []*task, mayReplace bool) {
	stopOthers := func() {}
	defer func() { stopOthers() }()
	for s.demand.Err() == nil {
		triedAt := time.Now()
		stream := newJobStream(s, tasks)
		err := stream.run(func() {
			stopOthers()
			stopOthers = func() {}
		})
		stream.close()
		if err == nil {
			return
		}
		if !mayReplace {
			s.unsupported(tasks, JobStream, err)
			continue
		}
		stopOthers()
		stopOthers = s.startOthers(tasks)
		for s.health.awaitReturn(s.demand) && time.Since(triedAt) < jobStreamAgain {
			// Too soon: each try costs the broker one call.
			continue
		}
	}
}

// startOthers begins with the sources that Zeebe has. It returns a function that ends them.
func (s *session) startOthers(tasks []*task) (stop func()) {
	ctx, cancel := context.WithCancel(s.demand)
	var running group.Group
	for _, t := range tasks {
		running.Go(func() {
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
func (s *session) runAlone(t *task, source Source) {
	t.gate.whileOpen(s.demand, func(ctx context.Context) {
		if source == Poll {
			s.poll(ctx, s.demand, t)
		} else if err := s.push(ctx, s.demand, t); err != nil {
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
