package dev.millrace;

import dev.millrace.contract.v1.ScheduleMissed;
import dev.millrace.contract.v1.ScheduleOverlap;
import dev.millrace.contract.v1.ScheduleSettings;
import java.time.Duration;
import java.time.ZoneId;

/** What a schedule starts, and when. It needs {@link #cron} or {@link #every}. */
public final class NewSchedule {
  final String id;
  final Object variables;
  final ScheduleSettings.Builder settings = ScheduleSettings.newBuilder();

  /** What happens to an occurrence (a scheduled time) while the previous run has not ended. */
  public enum Overlap {
    /** The occurrence is skipped. */
    SKIP,
    /** It starts beside the other run. */
    ALLOW,
    /** It waits. */
    QUEUE,
    /** The other run is cancelled. */
    REPLACE,
    /**
     * It waits if the previous run is being retried. If that run waits for a worker, {@link Missed}
     * decides. Otherwise it is skipped.
     */
    AUTO
  }

  /**
   * Which of the occurrences missed in an outage still start. After a pause, only ALL starts any.
   */
  public enum Missed {
    /** The latest one. */
    ONCE,
    /** None. */
    SKIP,
    /** The latest 100. */
    ALL
  }

  private NewSchedule(String id, Object variables) {
    this.id = id;
    this.variables = variables;
  }

  /**
   * Each run is this job, whose input also has {@code scheduledAt}.
   *
   * @throws IllegalArgumentException if the job has an id, a delay or a debounce
   */
  public static NewSchedule ofJob(String id, NewJob<?> job) {
    job.refuseEnqueueOptions();
    var wire = job.request;
    if (!wire.getId().isEmpty() || wire.getDelayMs() != 0 || wire.getDebounceMs() != 0) {
      throw new IllegalArgumentException("expected a scheduled job without id, delay and debounce");
    }
    if (wire.hasAtMs() || wire.hasTags()) {
      throw new IllegalArgumentException("expected a scheduled job without at and tags");
    }
    var schedule = new NewSchedule(id, job.input);
    schedule.settings.setJobType(wire.getType()).setJobOptions(wire.getOptions());
    if (wire.hasQueue()) {
      schedule.settings.setQueue(wire.getQueue());
    }
    return schedule;
  }

  /** Each run is an instance of the latest version of a process. The variables may be null. */
  public static NewSchedule ofProcess(String id, String processId, Object variables) {
    var schedule = new NewSchedule(id, variables);
    schedule.settings.setProcessId(processId);
    return schedule;
  }

  /** The times: five fields, or six with seconds first. */
  public NewSchedule cron(String cron) {
    settings.setCron(cron);
    return this;
  }

  /** The zone of {@link #cron}, such as Europe/Berlin. Default: UTC. */
  public NewSchedule timeZone(ZoneId zone) {
    settings.setTimeZone("Z".equals(zone.getId()) ? "UTC" : zone.getId());
    return this;
  }

  /** An interval of at least 1 s. The schedule fires at its multiples since 1970. */
  public NewSchedule every(Duration interval) {
    settings.setEveryMs(interval.toMillis());
    return this;
  }

  /** Default: {@link Overlap#AUTO}. */
  public NewSchedule overlap(Overlap overlap) {
    settings.setOverlap(ScheduleOverlap.valueOf("SCHEDULE_OVERLAP_" + overlap));
    return this;
  }

  /** Default: {@link Missed#ONCE}. */
  public NewSchedule missed(Missed missed) {
    settings.setMissed(ScheduleMissed.valueOf("SCHEDULE_MISSED_" + missed));
    return this;
  }

  /** Delays each run by up to this much after its scheduled time. Default: none. */
  public NewSchedule jitter(Duration jitter) {
    settings.setJitterMs(jitter.toMillis());
    return this;
  }
}
