package worker

import (
	"slices"
	"testing"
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
