package millrace

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// Overlap says what happens at a time of a schedule while the run before has not ended.
type Overlap string

// The time does not start; it starts beside the other run; it waits; the other run is canceled.
const (
	OverlapSkip    Overlap = "skip"
	OverlapAllow   Overlap = "allow"
	OverlapQueue   Overlap = "queue"
	OverlapReplace Overlap = "replace"
)

// Missed says what happens to the times that have passed in an outage or a pause.
type Missed string

// The latest one starts; none starts; the latest 100 start.
const (
	MissedOnce Missed = "once"
	MissedSkip Missed = "skip"
	MissedAll  Missed = "all"
)

// ScheduleSettings say what a schedule starts, and when. They need one of JobType and ProcessID, and one
// of Cron and Every.
type ScheduleSettings struct {
	// JobType: each run is an enqueued job, with JobOptions.
	JobType    string
	JobOptions JobOptions
	// ProcessID: each run is an instance of the latest version of this process.
	ProcessID string
	// Cron has five fields, or six with seconds first.
	Cron string
	// TimeZone is an IANA name, only for Cron. Default: UTC.
	TimeZone string
	// Every is an interval of at least 1 s. Its times are its multiples since 1970.
	Every time.Duration
	// Variables are anything that encoding/json writes as an object. Each run also gets scheduledAt. In
	// the answers of Set and Get they are a json.RawMessage.
	Variables any
	// Overlap has the default OverlapSkip.
	Overlap Overlap
	// Missed has the default MissedOnce.
	Missed Missed
	// Jitter: each run starts up to so much later than its time.
	Jitter time.Duration
}

// A Schedule starts a job or a process at its times, each time once.
type Schedule struct {
	ID       string
	TenantID string
	Settings ScheduleSettings
	Paused   bool
	// NextRunAt is zero in a pause.
	NextRunAt time.Time
	// LastRun is nil before the first run.
	LastRun *ScheduleRun
	// Waiting counts the times that wait for the end of a run.
	Waiting int
	// Skipped counts the times that Overlap has skipped since the last run began.
	Skipped int
}

// A ScheduleRun is one run of a schedule.
type ScheduleRun struct {
	ScheduledAt time.Time
	// Key is that of the instance; 0 if it has not started.
	Key int64
	// State is "running", "incident", "completed", "canceled" or "not-started". It is empty if it is not
	// known, and in the answer of [Schedules.Run].
	State string
	// Problem is the message of its incident, or why it could not start.
	Problem string
}

// A StartTimer is a timer start event of a deployed process.
type StartTimer struct {
	ProcessID string
	TenantID  string
	ElementID string
	// Timer is its date, cycle or expression.
	Timer     string
	NextRunAt time.Time
}

const (
	overlapPrefix = "SCHEDULE_OVERLAP_"
	missedPrefix  = "SCHEDULE_MISSED_"
)

func (s *ScheduleSettings) wire(ctx context.Context, c *Client, tenantID, id string) (*millracepb.ScheduleSettings, error) {
	text, err := c.encodeFor(ctx, tenantID, s.Variables, id)
	if err != nil {
		return nil, err
	}
	overlap := millracepb.ScheduleOverlap_value[overlapPrefix+strings.ToUpper(string(s.Overlap))]
	if overlap == 0 && s.Overlap != "" {
		return nil, invalid("expected the overlap skip, allow, queue or replace, but got %q", s.Overlap)
	}
	missed := millracepb.ScheduleMissed_value[missedPrefix+strings.ToUpper(string(s.Missed))]
	if missed == 0 && s.Missed != "" {
		return nil, invalid("expected missed to be once, skip or all, but got %q", s.Missed)
	}
	return &millracepb.ScheduleSettings{
		JobType: s.JobType, JobOptions: s.JobOptions.wire(), ProcessId: s.ProcessID, Cron: s.Cron, TimeZone: s.TimeZone,
		EveryMs: s.Every.Milliseconds(), Variables: text, JitterMs: s.Jitter.Milliseconds(),
		Overlap: millracepb.ScheduleOverlap(overlap), Missed: millracepb.ScheduleMissed(missed),
	}, nil
}

// enumWord makes "not-started" of PREFIX_NOT_STARTED, and nothing of PREFIX_UNSPECIFIED.
func enumWord(name, prefix string) string {
	return strings.ReplaceAll(strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(name, prefix), "UNSPECIFIED")), "_", "-")
}

func settingsFrom(wire *millracepb.ScheduleSettings) ScheduleSettings {
	duration := func(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
	options := wire.GetJobOptions()
	settings := ScheduleSettings{
		JobType: wire.GetJobType(), ProcessID: wire.GetProcessId(), Cron: wire.GetCron(), TimeZone: wire.GetTimeZone(),
		Every: duration(wire.GetEveryMs()), Jitter: duration(wire.GetJitterMs()),
		Overlap: Overlap(enumWord(wire.GetOverlap().String(), overlapPrefix)),
		Missed:  Missed(enumWord(wire.GetMissed().String(), missedPrefix)),
		JobOptions: JobOptions{
			Attempts: options.GetAttempts(), Priority: options.GetPriority(),
			Backoff: Backoff{From: duration(options.GetBackoffFromMs()), To: duration(options.GetBackoffToMs())},
		},
	}
	if options != nil {
		settings.JobOptions.KeepCompleted, settings.JobOptions.KeepFailed = keptFor(options.KeepCompletedMs), keptFor(options.KeepFailedMs)
	}
	if options.GetFailWhenExhausted() {
		settings.JobOptions.OnExhausted = ExhaustedFail
	}
	if text := wire.GetVariables(); text != "" {
		settings.Variables = json.RawMessage(text)
	}
	return settings
}

func scheduleFrom(wire *millracepb.Schedule) Schedule {
	if wire == nil {
		return Schedule{}
	}
	schedule := Schedule{
		ID: wire.Id, TenantID: wire.TenantId, Settings: settingsFrom(wire.Settings), Paused: wire.IsPaused,
		Waiting: int(wire.Waiting), Skipped: int(wire.Skipped),
	}
	if wire.NextRunAtMs != nil {
		schedule.NextRunAt = time.UnixMilli(*wire.NextRunAtMs)
	}
	if run := wire.LastRun; run != nil {
		schedule.LastRun = &ScheduleRun{
			ScheduledAt: time.UnixMilli(run.ScheduledAtMs), Key: run.GetProcessInstanceKey(),
			State: enumWord(run.State.String(), "SCHEDULE_RUN_STATE_"), Problem: run.Error,
		}
	}
	return schedule
}
