// The client's calls for schedules. A "time" is one occurrence of a schedule's rule, and a "run" is what it starts.

package millrace

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"millrace.dev/clients/go/api"
)

// schedulesPerPage is the most that the gateway gives.
const schedulesPerPage = 500

// Schedules sets and controls the schedules of a tenant. It needs Millrace. All
// methods but Set, Remove and List fail with NotFound if there is no such schedule.
type Schedules struct {
	client   *Client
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
	return Schedules{client: c, tenantID: c.tenant("")}
}

// OfTenant returns the schedules of another tenant.
func (s Schedules) OfTenant(tenantID string) Schedules {
	s.tenantID = tenantID
	return s
}

// Set creates a schedule, or replaces its settings. The id has 1 to 200 characters. The same settings
// change nothing, so a service may set them at each start. A paused schedule stays paused.
func (s Schedules) Set(ctx context.Context, id string, settings ScheduleSettings) (schedule Schedule, changed bool, err error) {
	answer, err := s.client.API().SetSchedule(ctx, api.SetScheduleRequest{ID: id, TenantID: s.tenantID, Settings: settings.typed()})
	if err == nil {
		schedule, err = s.opened(ctx, answer.Schedule)
	}
	return schedule, answer.Changed, err
}

// Get returns a schedule.
func (s Schedules) Get(ctx context.Context, id string) (Schedule, error) {
	answer, err := s.client.API().GetSchedule(ctx, api.GetScheduleRequest{ID: id, TenantID: s.tenantID})
	if err != nil {
		return Schedule{}, err
	}
	return s.opened(ctx, answer.Schedule)
}

// opened converts a schedule, and decodes its variables. If that fails, it returns the schedule without them, and the
// error.
func (s Schedules) opened(ctx context.Context, wire api.Schedule) (schedule Schedule, err error) {
	schedule = scheduleFrom(wire)
	stored, _ := wire.Settings.Variables.(api.Variables)
	text, err := s.client.opened(ctx, stored.String())
	if text != "" {
		schedule.Settings.Variables = json.RawMessage(text)
	}
	return schedule, err
}

// List returns the schedules that the caller may read. Without a tenant, those are of all tenants.
func (s Schedules) List(ctx context.Context, filter ScheduleFilter) (ScheduleList, error) {
	var list ScheduleList
	request := api.ListSchedulesRequest{TenantID: s.tenantID, OnlyFailing: filter.OnlyFailing, PageSize: schedulesPerPage}
	for {
		page, err := s.client.API().ListSchedules(ctx, request)
		if err != nil {
			return ScheduleList{}, err
		}
		for _, schedule := range page.Schedules {
			list.Schedules = append(list.Schedules, scheduleFrom(schedule))
		}
		for _, timer := range page.StartTimers {
			list.StartTimers = append(list.StartTimers, StartTimer{
				ProcessID: timer.ProcessID, TenantID: timer.TenantID, ElementID: timer.ElementID, Timer: timer.Timer, NextRunAt: timer.NextRunAt,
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
	answer, err := s.client.API().PauseSchedule(ctx, api.PauseScheduleRequest{ID: id, TenantID: s.tenantID})
	return answer.Changed, err
}

// Resume ends a pause. changed is false if there was none.
func (s Schedules) Resume(ctx context.Context, id string) (changed bool, err error) {
	answer, err := s.client.API().ResumeSchedule(ctx, api.ResumeScheduleRequest{ID: id, TenantID: s.tenantID})
	return answer.Changed, err
}

// Run starts a run now, also in a pause. Its Key is 0 if it waits for another run. It fails with
// FailedPrecondition if the run cannot start, or would be skipped.
func (s Schedules) Run(ctx context.Context, id string) (ScheduleRun, error) {
	answer, err := s.client.API().RunSchedule(ctx, api.RunScheduleRequest{ID: id, TenantID: s.tenantID})
	return ScheduleRun{ScheduledAt: answer.ScheduledAt, Key: answer.ProcessInstanceKey}, err
}

// Backfill starts up to 1,000 past times of a span, both ends included. repeated counts those that had
// started or were waiting already.
func (s Schedules) Backfill(ctx context.Context, id string, from, to time.Time) (added, repeated int, err error) {
	answer, err := s.client.API().BackfillSchedule(ctx, api.BackfillScheduleRequest{ID: id, TenantID: s.tenantID, From: from, To: to})
	return int(answer.Added), int(answer.Repeated), err
}

// Remove removes a schedule. Its runs go on. removed is false if there was none.
func (s Schedules) Remove(ctx context.Context, id string) (removed bool, err error) {
	answer, err := s.client.API().RemoveSchedule(ctx, api.RemoveScheduleRequest{ID: id, TenantID: s.tenantID})
	return answer.Removed, err
}
