// Helps the circuit breaker to tell bad jobs from a broken service. A job that has failed before may itself be the
// cause, so only first failures count. For the trial of a half-open circuit, a "search" picks a job with the fewest
// failures. A worker cannot look into the broker's queue, so the search postpones jobs to see those behind them. Every
// third search is "deep": it also looks for the newest such job. The rules are in docs/reference/circuit-breaker.md.

package worker

import "time"

const (
	// rememberedJobsMax failed jobs are known, for brokers that count no attempts. One more, and all are forgotten.
	rememberedJobsMax = 10_000
	// skippedJobsMax jobs without a failure are postponed by a search. The next one is the trial.
	skippedJobsMax = 500
	// One trial in deepTrialInterval is the newest job, because bad ones may fill the head of the queue.
	deepTrialInterval = 3
	passMin           = time.Second
	// A deep pass lasts reachFactor times circuitTriage.reach, but at most as long as stretchMax ordinary passes.
	reachFactor, stretchMax = 4, 10
	// After streakMin failures in a row, retries yield to other jobs.
	streakMin = 3
	// A key without its partition rises with each new job of that partition.
	serialMask = 1<<51 - 1
)

// A trialSearch postpones jobs in its first pass to compare them. The second takes the best when it returns.
type trialSearch struct {
	beganAt time.Time
	pass    time.Duration
	// found is the number of jobs with the fewest failures, and newest their highest serial number.
	fewest, found int
	newest        int64
}

// A circuitTriage decides which failures a circuit counts, and which job is its trial.
type circuitTriage struct {
	openFor              time.Duration
	failures             map[int64]int
	failedTrials, streak int
	wasTrialRetry        bool
	search               *trialSearch
	// Until restartsUntil, a job that has never failed restarts the search.
	restartsUntil time.Time
	// If a successful trial has skipped older jobs, these are probably bad. Failures of jobs below the serial number
	// excusedBelow do not count during the next excuses first attempts.
	excuses      int
	excusedBelow int64
	// reach is the longest time that a first pass has needed to get past retries and jobs that it had seen before.
	reach       time.Duration
	newestKnown int64
	// isYieldDue: a failure was counted, and no retry has yielded since.
	isYieldDue  bool
	yieldsUntil time.Time
}

// yieldDelay returns how long a closed circuit postpones a job, so that others can show an outage.
func (t *circuitTriage) yieldDelay(key int64, attempt int, now time.Time) time.Duration {
	if t.streak < streakMin || t.failuresOf(key, attempt) == 0 {
		return 0
	}
	if t.isYieldDue {
		t.isYieldDue, t.yieldsUntil = false, now.Add(min(t.openFor, passMin))
	}
	return max(0, t.yieldsUntil.Sub(now))
}

// searchDelay returns how long a half-open circuit postpones a job, or 0 for the trial.
func (t *circuitTriage) searchDelay(key int64, attempt int, now time.Time) time.Duration {
	failures, isDeep := t.failuresOf(key, attempt), (t.failedTrials+1)%deepTrialInterval == 0
	short := min(t.openFor, max(passMin, t.openFor/10))
	if failures == 0 && (!isDeep || t.wasTrialRetry) {
		// This trial may end without a decision. Restart the search, so that its time is not used up for the jobs
		// behind this one.
		if t.restartsUntil.IsZero() {
			t.restartsUntil = now.Add(stretchMax * short)
		}
		if now.Before(t.restartsUntil) {
			t.search = nil
		}
		return 0
	}
	if t.search == nil {
		pass := short
		if isDeep {
			// A slow worker needs more time to get past the jobs that it knows.
			pass = min(stretchMax*pass, max(pass, reachFactor*t.reach))
		}
		t.search = &trialSearch{beganAt: now, pass: pass, fewest: failures}
	}
	s, pass, elapsed := t.search, t.search.pass, now.Sub(t.search.beganAt)
	if elapsed < pass {
		if failures > 0 || key&serialMask <= t.newestKnown {
			t.reach = max(t.reach, elapsed)
		}
		if failures < s.fewest {
			*s = trialSearch{beganAt: s.beganAt, pass: pass, fewest: failures}
		}
		if failures == s.fewest {
			s.found, s.newest = s.found+1, max(s.newest, key&serialMask)
		}
		if failures == 0 && s.found > skippedJobsMax {
			return 0
		}
		return pass
	}
	isBest := failures < s.fewest || (failures == s.fewest && (!isDeep || key&serialMask >= s.newest))
	// After the second pass, another worker must have taken the best.
	if isBest || elapsed >= 2*pass {
		return 0
	}
	return pass
}

// record notes the end of a job that is no trial, and reports whether the circuit counts it.
func (t *circuitTriage) record(key int64, attempt int, hasFailed bool) bool {
	isFirst := t.remember(key, attempt, hasFailed) == 0
	isExcused := t.excuses > 0 && key&serialMask < t.excusedBelow
	if isFirst && t.excuses > 0 {
		t.excuses--
	}
	counts := !hasFailed || (isFirst && !isExcused)
	if counts {
		t.isYieldDue, t.yieldsUntil = hasFailed, time.Time{}
	}
	return counts
}

func (t *circuitTriage) recordTrial(key int64, attempt int, hasFailed bool) {
	t.wasTrialRetry = t.remember(key, attempt, hasFailed) > 0
	t.failedTrials++
	t.restartsUntil = time.Time{}
	t.excuses, t.excusedBelow = 0, key&serialMask
	if !hasFailed {
		t.failedTrials, t.reach = 0, 0
		if t.search != nil && t.search.fewest == 0 {
			t.excuses = skippedJobsMax
		}
	}
	if t.search != nil {
		t.newestKnown, t.search = max(t.newestKnown, t.search.newest), nil
	}
}

func (t *circuitTriage) failuresOf(key int64, attempt int) int {
	return max(attempt-1, t.failures[key])
}

// remember returns the failures of the job before this attempt.
func (t *circuitTriage) remember(key int64, attempt int, hasFailed bool) int {
	failures := t.failuresOf(key, attempt)
	delete(t.failures, key)
	if !hasFailed {
		t.streak = 0
		return failures
	}
	if t.failures == nil || len(t.failures) >= rememberedJobsMax {
		t.failures = map[int64]int{}
	}
	t.failures[key], t.streak = failures+1, min(t.streak+1, streakMin)
	return failures
}
