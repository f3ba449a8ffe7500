// Package hooks has what the packages of this module tell each other, and users do not see.
package hooks

import (
	"time"

	"google.golang.org/grpc"
)

// ReplayEachStep is a key in the context of a worker's Run. With any value, handlers are replayed between two steps.
type ReplayEachStep struct{}

// Held is the option of a call that the broker may hold. The time is added to its timeout.
type Held struct {
	grpc.EmptyCallOption
	For time.Duration
}

// Encoded are variables that the codec of a job has written, so the client sends them as they are.
type Encoded string

// Later is the result of a handler whose job another program completes.
type Later struct{}
