// Compares one run of a handler with what the journal had before it. See the worker protocol, "Checks of a replay".

package worker

import (
	"slices"
	"strings"

	"millrace.dev/clients/go/millracepb"
)

// A replayedPast belongs to the mutex of the journal.
type replayedPast struct {
	journal *journal
	// isUnasked has a value for each entry that had settled. unasked counts the true ones.
	isUnasked []bool
	unasked   int
	// open are the open entries that no use has asked for.
	open     []entryKey
	families map[entryKey]bool
	// patches are the positions of those that a worker must know.
	patches []int
	// newItems are the keys whose goroutines have left the past. A full pool cannot ask for the other items before these have ended.
	newItems map[string]bool
	// place is the position of the entry that the handler got last. Its own goroutines replay in any order, so all that is known of
	// one is that it has come as far as forkPlace, the last position that a lane got.
	place, forkPlace int
}

func pastOf(j *journal) *replayedPast {
	p := &replayedPast{
		journal: j, isUnasked: make([]bool, len(j.settled)), families: map[entryKey]bool{}, newItems: map[string]bool{}, place: -1, forkPlace: -1,
	}
	for position, entry := range j.settled {
		key := keyOf(entry)
		isOfCodec := key.occurrence >= holderOccurrence || strings.HasPrefix(key.name, "<sealed>") || j.position(key) != position
		if !isOfCodec && key != undoKey && key != undoingKey && key.name != rerunName {
			family, _ := key.split()
			p.isUnasked[position], p.families[family] = true, true
			p.unasked++
			if isPatch(key) && entry.Value != deprecatedMarker {
				p.patches = append(p.patches, position)
			}
		}
	}
	for _, key := range j.open {
		if family, _ := key.split(); j.position(key) < 0 {
			p.open, p.families[family] = append(p.open, key), true
		}
	}
	return p
}

// has reports whether the entry had settled before this run.
func (p *replayedPast) has(key entryKey) bool {
	position := p.journal.position(key)
	return position >= 0 && position < len(p.isUnasked)
}

// ask notes that the handler wants an entry, and reports whether it was open.
func (p *replayedPast) ask(key entryKey) (wasOpen bool) {
	if p.has(key) {
		p.askAt(p.journal.position(key))
		return false
	}
	index := slices.Index(p.open, key)
	if index >= 0 {
		p.open = slices.Delete(p.open, index, index+1)
	}
	return index >= 0
}

func (p *replayedPast) askAt(position int) {
	if position < len(p.isUnasked) && p.isUnasked[position] {
		p.isUnasked[position] = false
		p.unasked--
	}
}

// reach notes that a use has got the entry at this position.
func (p *replayedPast) reach(u *use, position int) {
	if u.lane.hasNoOrder() {
		p.place = max(p.place, position)
		if _, item := u.counted.split(); item != "" && position >= len(p.isUnasked) {
			p.newItems[item] = true
		}
	} else {
		p.place, p.forkPlace = position, position
	}
}

// ahead returns the first entry behind place that counts and is not asked for. It moves place up to it, for the next search.
func (p *replayedPast) ahead(place *int, counts func(entryKey) bool, withOpen bool) (other entryKey, isFound bool) {
	for ; p.unasked > 0 && *place+1 < len(p.isUnasked); *place++ {
		if key := keyOf(p.journal.settled[*place+1]); p.isUnasked[*place+1] && counts(key) {
			return key, true
		}
	}
	if index := slices.IndexFunc(p.open, counts); withOpen && index >= 0 {
		return p.open[index], true
	}
	return other, false
}

// ignoredPatch returns one that an earlier run has taken before this place, and that the handler has not asked for.
func (p *replayedPast) ignoredPatch() (name string, isFound bool) {
	p.patches = slices.DeleteFunc(p.patches, func(position int) bool { return !p.isUnasked[position] })
	if len(p.patches) == 0 || p.patches[0] > p.forkPlace {
		return "", false
	}
	return strings.TrimPrefix(p.journal.settled[p.patches[0]].Name, patchPrefix), true
}

func anyEntry(entryKey) bool { return true }

// departureOf returns the entry with which an earlier run went on where this new use is made.
func (p *replayedPast) departureOf(u *use, withOpen bool) (other entryKey, departs bool) {
	family, item := u.key.split()
	isFurtherRound := p.newItems[item] || ((item != "" || u.key.occurrence > 1) && p.families[family])
	if u.role == patchRole {
		return p.ahead(&u.place, anyEntry, withOpen)
	}
	// A patch has no effect, and may have been removed from the code.
	other, departs = p.ahead(&u.place, func(other entryKey) bool { return !strings.HasPrefix(other.name, patchPrefix) }, withOpen)
	if !departs || !isFurtherRound {
		return other, departs
	}
	// A loop with keys may come in another order, so the entries of other items say nothing.
	return p.ahead(&u.itemPlace, func(other entryKey) bool {
		_, otherItem := other.split()
		return strings.HasPrefix(other.name, patchPrefix) || (item != "" && otherItem == item)
	}, false)
}

// lacksKeyOf reports whether an earlier run has made this new use without its key.
func (p *replayedPast) lacksKeyOf(u *use) bool {
	family, item := u.key.split()
	if item == "" || u.role == patchRole {
		return false
	}
	_, isFound := p.ahead(&u.barePlace, func(other entryKey) bool { return other.kind == family.kind && other.name == family.name }, true)
	return isFound
}

// latestOf returns the entry that counts for a step: itself, or the rerun after the last failure that has ended an attempt.
func (p *replayedPast) latestOf(step entryKey) entryKey {
	j := p.journal
	for latest := step; ; {
		position := j.position(latest)
		markAt := j.position(rerunMarkOf(position))
		if markAt < 0 || j.entry(latest).GetFailure() == nil {
			return latest
		}
		rerun := sequelOf(step.name, " (rerun)", position)
		if j.isUndoing && j.position(rerun) < 0 {
			// Only the failure leads to the steps behind it.
			return latest
		}
		// The handler may not need its clean-up this time.
		for at := position; at <= markAt; at++ {
			p.askAt(at)
		}
		latest = rerun
	}
}

// isTriedAgain reports whether another try follows one. The journal decides; what the code says today counts only where it cannot.
func (p *replayedPast) isTriedAgain(try entryKey, result *millracepb.JournalEntry, pause entryKey, isWanted bool) bool {
	if !mayTryAgain(result.Failure) || result.Value == finalMark {
		return false
	}
	try.occurrence++
	return result.Value == retriedMark || (isWanted && (!p.has(try) || p.followsPause(try, pause)))
}

// isUnmarkedTry reports whether the entry for a new round is a further try of the last one, from a worker that wrote no marks.
func (p *replayedPast) isUnmarkedTry(step, pause entryKey) bool {
	before := p.journal.entry(entryKey{stepKind, step.name, step.occurrence - 1})
	return mayTryAgain(before.GetFailure()) && before.Value == "" && p.followsPause(step, pause)
}

func (p *replayedPast) followsPause(step, pause entryKey) bool {
	j := p.journal
	failedAt, pausedAt, stepAt := j.position(entryKey{stepKind, step.name, step.occurrence - 1}), j.position(pause), j.position(step)
	return failedAt < pausedAt && (stepAt < 0 || pausedAt < stepAt)
}
