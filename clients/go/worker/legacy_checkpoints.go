// Notices a replay whose loop begins at a checkpoint while its steps count from 1, so that rounds get the results of others.

package worker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
)

// counterMax is the least number that is taken for a time or an id, and not for the position of a loop.
const counterMax = 1_000_000_000

// A checkpointWatch belongs to the mutex of the journal.
type checkpointWatch struct {
	delivered checkpoints
	// last is the latest use without a key, if it was replayed. hasRepeat: such a name has been used twice.
	last      entryKey
	hasRepeat bool
	trails    map[string]*trail
}

// A trail is how a replay has saved a variable that came with the job.
type trail struct {
	// after is the use before the last save.
	after         entryKey
	value, stride int64
	// strides counts the saves that have gone on evenly from the delivered value; -1 after any other.
	strides int
	// isFromTop: it was saved with the delivered value, as by a loop that begins at its first item.
	isFromTop bool
}

func (w *checkpointWatch) noteUse(key entryKey, isReplayed bool) {
	w.last, w.hasRepeat = entryKey{}, w.hasRepeat || key.occurrence > 1
	if isReplayed {
		w.last = key
	}
}

func (w *checkpointWatch) noteCheckpoint(delivered, text string) {
	if w.last == (entryKey{}) {
		return
	}
	if w.trails == nil {
		w.trails = map[string]*trail{}
		_ = json.Unmarshal([]byte(delivered), &w.delivered) // What cannot be read has shifted nothing.
	}
	var saved checkpoints
	_ = json.Unmarshal([]byte(text), &saved) // Encode has written it.
	for name, value := range saved {
		first, hasCome := w.delivered[name]
		if !hasCome {
			continue
		}
		if w.trails[name] == nil {
			w.trails[name] = &trail{}
		}
		w.trails[name].add(first, value, w.last)
	}
}

func (t *trail) add(first, saved []byte, after entryKey) {
	t.isFromTop = t.isFromTop || bytes.Equal(first, saved)
	start, _ := strconv.ParseInt(string(first), 10, 64)
	value, err := strconv.ParseInt(string(saved), 10, 64)
	switch {
	case err != nil || start == 0 || start >= counterMax:
		t.strides = -1
	case t.strides == 0:
		t.stride, t.strides = value-start, 1
	case value == t.value:
		return
	case t.strides > 0 && value-t.value == t.stride && after.name == t.after.name && after != t.after:
		t.strides++
	default:
		t.strides = -1
	}
	t.value, t.after = value, after
}

// checkShift precedes each new use, and the completion.
func (r *legacyRun) checkShift() error {
	const problem = "A loop that begins there skips work, because its steps count from 1. " +
		"Let it begin at its first item, since finished steps return at once"
	for name, t := range r.watch.trails {
		switch {
		case t.isFromTop:
		case t.strides >= 2:
			failure := checkFailure("the checkpoint %q has shifted this replay. %s", name, problem)
			// With what the replay has saved, a retry of the same code would skip the rest unnoticed.
			failure.Variables = checkpoints{name: r.watch.delivered[name]}
			return r.halt(failure)
		case r.watch.hasRepeat:
			r.warn("worker-checkpoint-shift", fmt.Sprintf("check the checkpoint %q. %s", name, problem))
		}
	}
	return nil
}

// admitsCheckpoint takes one of a running step as that step's own position.
func (r *legacyRun) admitsCheckpoint(j *Job, text string) bool {
	r.journal.mu.Lock()
	defer r.journal.mu.Unlock()
	if r.runningSteps > 0 || r.state == stateEnded {
		return true
	}
	r.watch.noteCheckpoint(j.Variables, text)
	if r.task.isStrict {
		r.warnOfCheckpoint()
	}
	return !r.task.isStrict && r.state != stateUndoing
}
