package dev.millrace;

import dev.millrace.api.BackfillScheduleRequest;
import dev.millrace.api.GetScheduleRequest;
import dev.millrace.api.ListSchedulesRequest;
import dev.millrace.api.RunScheduleRequest;
import dev.millrace.contract.v1.BackfillScheduleResponse;
import dev.millrace.contract.v1.ListSchedulesResponse;
import dev.millrace.contract.v1.RunScheduleResponse;
import dev.millrace.contract.v1.Schedule;
import dev.millrace.contract.v1.SetScheduleRequest;
import java.time.Instant;

/**
 * Sets, controls and lists the schedules of the client's tenant. All calls are safe to repeat. For
 * an unknown id, all but {@link #set} and {@link #remove} fail with {@link ErrorCode#NOT_FOUND}.
 * {@link MillraceClient#schedules()} returns it.
 */
public final class Schedules {
  private static final int PAGE_SIZE = 500;

  private final MillraceClient client;

  Schedules(MillraceClient client) {
    this.client = client;
  }

  /** Creates a schedule, or replaces its settings. Returns false if it had these settings. */
  public boolean set(NewSchedule schedule) {
    var request =
        SetScheduleRequest.newBuilder().setId(schedule.id).setTenantId(client.tenant(null));
    var variables = client.write(schedule.variables, schedule.id, schedule.settings.getQueue());
    request.setSettings(schedule.settings.clone().setVariables(variables));
    if (!schedule.settings.getJobType().isEmpty()) {
      request
          .getSettingsBuilder()
          .setJobOptions(Defaults.fill(schedule.settings.getJobOptions()))
          .setWaitWhenSuspended(true);
    }
    return client.wire().setSchedule(request).getChanged();
  }

  /** Returns a schedule with its next time and its last run. */
  public Schedule get(String id) {
    return client.wire().getSchedule(new GetScheduleRequest().id(id)).getSchedule();
  }

  /**
   * Returns all pages of schedules as one, with the timer start events, and the gaps that name
   * partitions which have not answered. A client without a tenant gets those of all tenants.
   */
  public ListSchedulesResponse list() {
    var all = ListSchedulesResponse.newBuilder();
    client
        .wire()
        .listSchedulesPages(new ListSchedulesRequest().pageSize(PAGE_SIZE))
        .forEach(all::mergeFrom);
    return all.clearNextPageToken().build();
  }

  /** Stops starting runs; open runs continue. Returns false if it was paused already. */
  public boolean pause(String id) {
    return client.api().pauseSchedule(call -> call.id(id)).changed();
  }

  /** Ends a pause. Returns false if it was not paused. */
  public boolean resume(String id) {
    return client.api().resumeSchedule(call -> call.id(id)).changed();
  }

  /**
   * Starts a run now, also in a pause.
   *
   * @throws MillraceException with {@link ErrorCode#FAILED_PRECONDITION} if it would be skipped
   */
  public RunScheduleResponse run(String id) {
    return client.wire().runSchedule(new RunScheduleRequest().id(id));
  }

  /** Starts up to 1,000 past occurrences in a span, both ends included, that have not started. */
  public BackfillScheduleResponse backfill(String id, Instant from, Instant to) {
    return client.wire().backfillSchedule(new BackfillScheduleRequest().id(id).from(from).to(to));
  }

  /** Removes a schedule; runs go on. Returns false if there was none. */
  public boolean remove(String id) {
    return client.api().removeSchedule(call -> call.id(id)).removed();
  }
}
