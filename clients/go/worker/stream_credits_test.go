package worker

import (
	"slices"
	"testing"

	"millrace.dev/clients/go/millracepb"
)

// A broker without pools answers only a negative count, and no credit moves until that answer.
func TestAGrantAndAReclaimAreTwoMessages(t *testing.T) {
	source := newJobStream(&session{pool: &pool{max: 32}}, []*task{{max: 32}, {max: 32}})
	stream := &openStream{source: source, wakeUp: make(chan struct{}, 1)}
	for _, one := range source.subscriptions {
		one.stream = stream
		one.credits.want(1_000)
	}
	var counts []int32
	for _, message := range stream.creditMessages() {
		counts = append(counts, message.GetCredit().Count)
	}
	if !slices.Equal(counts, []int32{32, -16}) {
		t.Errorf("expected 32 and -16, but got %v", counts)
	}
}

func TestCreditsOfALoneJobType(t *testing.T) {
	for _, test := range []struct {
		name         string
		hasPools     bool
		max          int
		subscription uint32
	}{
		{"go to the pool", true, 8, poolNumber},
		{"go to the subscription at a broker without pools", false, 8, 1},
		{"go to the subscription with a max of its own", true, 2, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			lone := &task{jobType: "lone", max: test.max, metrics: new(taskMetrics)}
			w := &Worker{tasks: []*task{lone}, session: &session{pool: &pool{max: 8}}}
			source := newJobStream(w.session, w.tasks)
			stream := &openStream{source: source, members: map[*subscription]bool{}, wakeUp: make(chan struct{}, 1)}
			source.subscriptions[0].stream = stream
			isPooled := test.hasPools && source.membership(lone) != nil
			stream.startCredits(source.subscriptions[0], &millracepb.Subscribed{CreditsMax: 1_000, Pooled: &isPooled})
			sent := stream.creditMessages()
			if len(sent) != 1 || sent[0].GetCredit().Subscription != test.subscription || int(sent[0].GetCredit().Count) != test.max {
				t.Errorf("expected %d credits for subscription %d, but got %v", test.max, test.subscription, sent)
			}
			if requested := w.Metrics().Types["lone"].Requested; requested != test.max {
				t.Errorf("expected %d requested jobs of the type, but got %d", test.max, requested)
			}
		})
	}
}
