package millrace

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// schedulesPerPage is the most that the gateway gives.
const schedulesPerPage = 500

// Schedules sets and controls the schedules of a tenant. It needs Millrace at feature level 3. All
// methods but Set, Remove and List fail with NotFound if there is no such schedule.
type Schedules struct {
	client   *Client
	wire     millracepb.SchedulesClient
	tenantID string
}

// A ScheduleList is the answer of [Schedules.List].
type ScheduleList struct {
	// Schedules are sorted by tenant and id, and have no variables.
	Schedules []Schedule
	// StartTimers are up to 1,000 timer start events that will fire.
	StartTimers []StartTimer
	// Gaps has a sentence for each partition or cluster whose schedules are missing.
	Gaps []string
}

// ScheduleFilter says which schedules to list. The zero value lists all.
type ScheduleFilter struct {
	// OnlyFailing lists those whose last run has an incident or could not start.
	OnlyFailing bool
}

// Schedules returns the schedules of the client's tenant.
func (c *Client) Schedules() Schedules {
	return Schedules{client: c, wire: millracepb.NewSchedulesClient(c.connection), tenantID: c.tenant("")}
}

// OfTenant returns the schedules of another tenant.
func (s Schedules) OfTenant(tenantID string) Schedules {
	s.tenantID = tenantID
	return s
}

// Set creates a schedule, or replaces its settings. The id has 1 to 200 characters. The same settings
// change nothing, so a service may set them at each start. A paused schedule stays paused.
func (s Schedules) Set(ctx context.Context, id string, settings ScheduleSettings) (schedule Schedule, changed bool, err error) {
	wire, err := settings.wire(ctx, s.client, s.tenantID, id)
	if err != nil {
		return Schedule{}, false, err
	}
	answer, err := s.wire.SetSchedule(ctx, &millracepb.SetScheduleRequest{Id: id, TenantId: s.tenantID, Settings: wire})
	if err == nil {
		schedule, err = s.opened(ctx, answer.GetSchedule())
	}
	return schedule, answer.GetChanged(), err
}

// Get returns a schedule.
func (s Schedules) Get(ctx context.Context, id string) (Schedule, error) {
	answer, err := s.wire.GetSchedule(ctx, &millracepb.GetScheduleRequest{Id: id, TenantId: s.tenantID})
	if err != nil {
		return Schedule{}, err
	}
	return s.opened(ctx, answer.GetSchedule())
}

// opened returns a schedule whose variables cannot be opened without them, and the error.
func (s Schedules) opened(ctx context.Context, wire *millracepb.Schedule) (schedule Schedule, err error) {
	if settings := wire.GetSettings(); settings != nil {
		settings.Variables, err = s.client.opened(ctx, settings.Variables)
	}
	return scheduleFrom(wire), err
}

// List returns the schedules that the caller may read. Without a tenant, those are of all tenants.
func (s Schedules) List(ctx context.Context, filter ScheduleFilter) (ScheduleList, error) {
	var list ScheduleList
	request := &millracepb.ListSchedulesRequest{TenantId: s.tenantID, OnlyFailing: filter.OnlyFailing, PageSize: schedulesPerPage}
	for {
		page, err := s.wire.ListSchedules(ctx, request)
		if err != nil {
			return ScheduleList{}, err
		}
		for _, schedule := range page.Schedules {
			list.Schedules = append(list.Schedules, scheduleFrom(schedule))
		}
		for _, timer := range page.StartTimers {
			list.StartTimers = append(list.StartTimers, StartTimer{
				ProcessID: timer.ProcessId, TenantID: timer.TenantId, ElementID: timer.ElementId, Timer: timer.Timer, NextRunAt: time.UnixMilli(timer.NextRunAtMs),
			})
		}
		for _, gap := range page.Gaps {
			if !slices.Contains(list.Gaps, gap) {
				list.Gaps = append(list.Gaps, gap)
			}
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" {
			return list, nil
		}
	}
}

// Pause stops the times of a schedule. Its runs go on. changed is false if it was paused already.
func (s Schedules) Pause(ctx context.Context, id string) (changed bool, err error) {
	answer, err := s.wire.PauseSchedule(ctx, &millracepb.PauseScheduleRequest{Id: id, TenantId: s.tenantID})
	return answer.GetChanged(), err
}

// Resume ends a pause. changed is false if there was none.
func (s Schedules) Resume(ctx context.Context, id string) (changed bool, err error) {
	answer, err := s.wire.ResumeSchedule(ctx, &millracepb.ResumeScheduleRequest{Id: id, TenantId: s.tenantID})
	return answer.GetChanged(), err
}

// Run starts a run now, also in a pause. Its Key is 0 if it waits for another run. It fails with
// FailedPrecondition if the run cannot start, or would be skipped.
func (s Schedules) Run(ctx context.Context, id string) (ScheduleRun, error) {
	answer, err := s.wire.RunSchedule(ctx, &millracepb.RunScheduleRequest{Id: id, TenantId: s.tenantID, RequestId: rand.Text()})
	if err != nil {
		return ScheduleRun{}, err
	}
	return ScheduleRun{ScheduledAt: time.UnixMilli(answer.ScheduledAtMs), Key: answer.GetProcessInstanceKey()}, nil
}

// Backfill starts up to 1,000 past times of a span, both ends included. repeated counts those that had
// started or were waiting already.
func (s Schedules) Backfill(ctx context.Context, id string, from, to time.Time) (added, repeated int, err error) {
	answer, err := s.wire.BackfillSchedule(ctx, &millracepb.BackfillScheduleRequest{Id: id, TenantId: s.tenantID, FromMs: from.UnixMilli(), ToMs: to.UnixMilli()})
	return int(answer.GetAdded()), int(answer.GetRepeated()), err
}

// Remove removes a schedule. Its runs go on. removed is false if there was none.
func (s Schedules) Remove(ctx context.Context, id string) (removed bool, err error) {
	answer, err := s.wire.RemoveSchedule(ctx, &millracepb.RemoveScheduleRequest{Id: id, TenantId: s.tenantID})
	return answer.GetRemoved(), err
}
