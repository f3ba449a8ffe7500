// Time limits and retries for the key store and the object store of the payload codec, which decodes a job's input
// before its handler and encodes the result afterwards.

package worker

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"millrace.dev/clients/go/internal/variables"
)

const (
	// storeRepeatMax is how long the encoding of a result is repeated while a store fails.
	storeRepeatMax = time.Minute
	// lastStoreTry is how long the stores still have at the deadline of a drain, which abandons the job soon after.
	lastStoreTry = 500 * time.Millisecond
)

var errStoresLate = fmt.Errorf("the stores of the codec have not answered in time: %w", context.DeadlineExceeded)

// apart calls work in a goroutine, which is left behind if it ignores the end of its context. A panic is a *PanicError.
func apart[T any](ctx context.Context, work func(context.Context) (T, error)) (T, error) {
	var none, value T
	ended := make(chan error, 1)
	go func() {
		err := errors.New("the codec or the value has called runtime.Goexit")
		defer func() {
			if reason := recover(); reason != nil {
				err = &PanicError{reason, debug.Stack()}
			}
			ended <- err
		}()
		value, err = work(ctx)
	}()
	select {
	case err := <-ended:
		return value, err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}

// inTime gives work the timeout of the task, if that has one.
func (t *task) inTime(ctx context.Context, work func(context.Context) (string, error)) (string, error) {
	if t.timeout <= 0 {
		return work(ctx)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, t.timeout, errStoresLate)
	defer cancel()
	return apart(ctx, work)
}

// storeResult encodes the result of finished work, whose kind is "handler" or "step". While a store fails, it retries
// only the encoding. In the end it asks for an incident: a retry of the job would repeat the work, and a failed run
// would undo it.
func storeResult[T any](ctx context.Context, h *heldJob, kind string, encode func(context.Context) (T, error)) (T, error) {
	limited, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	endsAt := time.Now().Add(storeRepeatMax)
	if timeout := h.task.timeout; timeout > 0 {
		endsAt = earliest(endsAt, time.Now().Add(timeout))
		defer time.AfterFunc(timeout, func() { cancel(errStoresLate) }).Stop()
	}
	defer context.AfterFunc(h.codec.ctx, func() {
		if context.Cause(h.codec.ctx) == ErrClosing {
			time.AfterFunc(lastStoreTry, func() { cancel(errStoresLate) })
		}
	})()
	for failures := 1; ; failures++ {
		value, err := apart(limited, encode)
		if err == nil || ctx.Err() != nil || (limited.Err() == nil && !variables.MayPass(err)) {
			return value, err
		}
		wait := backoffAfter(failures, false)
		if limited.Err() != nil || h.codec.ctx.Err() != nil || time.Now().Add(wait).After(endsAt) {
			// It is not wrapped, so that it no longer counts as a temporary error.
			return value, checkError{fmt.Errorf("the %s has succeeded, but its result could not be stored: %v. Retrying the job runs the %s again", kind, err, kind)}
		}
		if failures == 1 {
			h.session.log.Warn("result not stored yet: the worker tries again", "code", "worker-result-not-stored",
				"type", h.task.jobType, "jobKey", h.wire.Key, "problem", h.redact(err.Error()))
		}
		pause(h.codec.ctx, wait)
	}
}
