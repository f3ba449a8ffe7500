package dev.millrace;

import dev.millrace.api.RunState;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.GetRunJournalRequest;
import dev.millrace.contract.v1.GetRunJournalResponse;
import dev.millrace.contract.v1.JournalState;
import dev.millrace.contract.v1.RunsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Tests a handler's code against the unfinished runs of its job type, as before a deployment. It
 * replays the handler over each run's journal, the broker's record of its durable steps, in a
 * worker session that takes no jobs and writes nothing. A run that the code could not continue is a
 * "departure".
 */
final class DryReplays {
  private static final Duration RUN_TIMEOUT = Duration.ofSeconds(30);

  /** The pretended lease of a replayed job. Nothing renews it, so it must outlast the timeout. */
  private static final Duration LEASE = RUN_TIMEOUT.multipliedBy(2);

  /** A failed run is open while it has an incident. */
  private static final List<RunState> OPEN =
      List.of(
          RunState.DELAYED,
          RunState.WAITING,
          RunState.RUNNING,
          RunState.SLEEPING,
          RunState.RETRYING,
          RunState.FAILED);

  private final Session session;
  private final List<ReplayReport.Departure> departures = new ArrayList<>();
  private int checked;

  private DryReplays(Session session) {
    this.session = session;
  }

  static ReplayReport check(MillraceClient client, String type, JobHandler handler)
      throws InterruptedException {
    var options = new WorkerOptions();
    options.isDry = true;
    var task =
        new Task(
            type,
            Futures.awaiting(handler),
            List.of(),
            new TaskOptions(),
            LEASE,
            0,
            new Counts(),
            Set.of());
    var session = new Session(client, options, List.of(task), new ScheduledThreadPoolExecutor(1));
    try {
      return new DryReplays(session).checkAll(type);
    } finally {
      session.interruptThreads();
      session.timer.shutdownNow();
    }
  }

  private ReplayReport checkAll(String type) throws InterruptedException {
    var runs =
        session
            .client
            .api()
            .listRunsAll(list -> list.filter(open -> open.types(type).states(OPEN)))
            .iterator();
    while (runs.hasNext()) {
      var run = runs.next();
      var state = run.endedAt().isPresent() ? null : journalOf(run.key());
      if (state != null && hasPast(state.getJournal())) {
        checked++;
        problemOf(jobOf(run, state))
            .ifPresent(
                problem ->
                    departures.add(new ReplayReport.Departure(run.key(), run.id(), problem)));
      }
    }
    return new ReplayReport(checked, List.copyOf(departures));
  }

  /**
   * Whether there is something to replay. With an empty journal, code outside of steps would run
   * here for the first time, with real effects.
   */
  private static boolean hasPast(JournalState journal) {
    return !journal.getUndoing() && Delivery.hasEntries(journal);
  }

  /** Null if the run has ended meanwhile. */
  private GetRunJournalResponse journalOf(long key) {
    try {
      return session.client.call(
          RunsGrpc.getGetRunJournalMethod(),
          GetRunJournalRequest.newBuilder().setRef(RunAddress.of(key).wire).build());
    } catch (MillraceException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  private static ActivatedJob jobOf(dev.millrace.api.Run run, GetRunJournalResponse state) {
    var headers =
        Map.of(
            Journal.HEADER,
            Base64.getEncoder().encodeToString(state.getJournal().toByteArray()),
            "millrace:attempt",
            Integer.toString(run.attempt()));
    return ActivatedJob.newBuilder()
        .setKey(state.getJobKey())
        .setType(run.type())
        .setProcessInstanceKey(run.key())
        .setTenantId(run.tenantId())
        .setRetries(1)
        .setVariables(state.getVariables())
        .setCustomHeaders(Tree.text(headers))
        .build();
  }

  private Optional<String> problemOf(ActivatedJob wire) throws InterruptedException {
    var job = new Held(wire, 0, System.nanoTime(), LEASE, Duration.ZERO);
    var replay = new FutureTask<>(() -> new Run(session, job).check());
    session.handlerThreads.execute(replay);
    try {
      return replay.get(RUN_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      return Optional.of(
          "expected the replay to end within "
              + RUN_TIMEOUT.toSeconds()
              + " s. Move what the handler waits for into a step");
    } catch (ExecutionException e) {
      return Optional.of(JobFailure.textOf(e));
    } finally {
      session.locked(() -> job.abort(Lost.CLOSING));
      replay.cancel(true);
    }
  }
}
