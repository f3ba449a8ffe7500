// The operations of a handler whose journal has no edition. Only newLegacyRun and legacyWatch lead into the files legacy_*.go.

package worker

import (
	"context"
	"fmt"
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

func newLegacyRun(e *execution) *legacyRun {
	r := &legacyRun{
		execution: e, openWaits: map[string]bool{}, root: lane{ctx: e.attempt.Context}, branches: map[*lane]bool{}, stopped: make(chan struct{}),
		unreturned: map[*stepCall]bool{}, marks: map[*use]bool{},
	}
	r.unwanted, r.endUnwanted = context.WithCancel(context.Background())
	return r
}

func (r *legacyRun) step(ctx context.Context, name string, step *stepCall, target any) error {
	if step.undo != nil {
		defer r.noteReturn(step)
	}
	u, err := r.tryAll(ctx, name, step)
	if err != nil {
		return err
	}
	err = r.decode(u.key, u.result, target)
	if failed, hasFailed := err.(*StepError); hasFailed {
		failed.Step = name
		return r.throw(u, failed)
	}
	return err
}

func (r *legacyRun) open(ctx context.Context, kind millracepb.EntryKind, name string, entries ...*millracepb.NewEntry) (*millracepb.JournalEntry, error) {
	last := len(entries) - 1
	u := &use{entry: entries[last], parts: entries[:last:last]}
	if u.entry.Receive != nil {
		u.role = receiveRole
	}
	if err := r.settle(ctx, kind, name, u); err != nil {
		return nil, err
	}
	return u.result, nil
}

// patched writes no deprecated marker, because released workers may get the run, and refuse one that is no boolean.
func (r *legacyRun) patched(ctx context.Context, name, _ string) (bool, error) {
	u := &use{role: patchRole, entry: stepEntry(entryKey{}, &millracepb.StepEntry{Value: patchMarker})}
	if err := r.settle(ctx, stepKind, name, u); err != nil {
		return false, err
	}
	return u.result.Value != "false", nil
}

// settle waits until the broker has settled the entry of a use.
func (r *legacyRun) settle(ctx context.Context, kind millracepb.EntryKind, name string, u *use) error {
	defer r.attempt.legacy.forgetWatcher(u)
	if err := r.begin(ctx, kind, name, u); err != nil {
		return err
	}
	return r.await(ctx, u)
}

// outcomesOf lets the run stand still meanwhile.
func (r *legacyRun) outcomesOf(wanted *millracepb.CallAllEntry, result *millracepb.JournalEntry) (outcomes []*millracepb.JournalEntry, err error) {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	defer func() {
		r.isReading, r.activeAt = false, time.Now()
		r.advance()
	}()
	if result.Failure != nil {
		r.unlocked(func() { err = r.decode(keyOf(result), result, nil) })
		return nil, err
	}
	if problem := otherInputs(wanted, result); problem != nil {
		return nil, r.halt(Permanent(problem))
	}
	r.unlocked(func() { outcomes, err = r.journal.held.readOutcomes(r.ctx, result.FanOut) })
	if err != nil && r.ctx.Err() == nil {
		_ = r.end(refusal(fmt.Errorf("the outcomes of %s cannot be read: %w", keyOf(result), err)))
	}
	return outcomes, r.problem(r.ctx)
}

func (r *legacyRun) needsInput(name string) bool {
	key := r.next(callKind, name)
	// begin refuses a journal that cannot be read.
	return r.readJournal() != nil || !(r.journal.position(key) >= 0 || slices.Contains(r.past.open, key) || r.state == stateUndoing)
}

func (r *legacyRun) hasUnread() bool {
	if r.past == nil {
		return r.attempt.job.hasJournal
	}
	place := r.past.place
	_, isAhead := r.past.ahead(&place, anyEntry, true)
	return isAhead
}
