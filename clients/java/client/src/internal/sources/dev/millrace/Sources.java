package dev.millrace;

import dev.millrace.Credits.Route;
import dev.millrace.contract.v1.JobStreamGrpc;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Brings jobs from the first source that the broker offers. */
final class Sources {
  /** Job types on one stream; a limit of the contract. */
  static final int SUBSCRIPTIONS_MAX = 256;

  /** After so many streams without a message, the broker counts as one without job streams. */
  private static final int SILENT_STREAMS_MAX = 2;

  /** The same for job sessions in a row that did not open, or whose calls missed their gateway. */
  private static final int FAILED_SESSIONS_MAX = 3;

  /**
   * The end of a stream that was open for so long, in ns, is no sign of a fault, because proxies
   * end such streams, some of them also busy ones.
   */
  static final long OPEN_FOR_LONG = 30_000_000_000L;

  /** After this time a stream has opened well, in ns. */
  static final long OPEN_WELL = 1_000_000_000L;

  /** The wait before a source is tried again that the broker does not offer, in ms. */
  private static final long UNSUPPORTED_WAIT_MS = 5_000;

  /** The least time between two tries for the job stream where it was not offered, in ns. */
  private static final long JOB_STREAM_AGAIN = 30_000_000_000L;

  private final Session session;

  Sources(Session session) {
    this.session = session;
  }

  /** Returns what completes when all sources have ended. */
  CompletableFuture<Void> start() {
    var running = new ArrayList<CompletableFuture<Void>>();
    for (var first = 0; first < session.tasks.size(); first += SUBSCRIPTIONS_MAX) {
      var shares = new ArrayList<Credits.Share>();
      var end = Math.min(session.tasks.size(), first + SUBSCRIPTIONS_MAX);
      for (var task = first; task < end; task++) {
        shares.add(session.credits.share(task, Route.JOB_STREAM));
      }
      running.add(run("job stream", () -> keepJobStream(shares)));
    }
    return CompletableFuture.allOf(running.toArray(CompletableFuture[]::new));
  }

  /** Runs a source in a thread of its own. After a fault in it, it starts again. */
  private CompletableFuture<Void> run(String name, Runnable source) {
    return CompletableFuture.runAsync(
        () -> {
          while (!session.demand.isDone()) {
            try {
              source.run();
              return;
            } catch (RuntimeException | Error e) {
              session.error("worker-source-crashed").setCause(e).log(name + " crashed");
              session.demand.pause(UNSUPPORTED_WAIT_MS);
            }
          }
        },
        session.threads);
  }

  /** Sources that replace a job stream. */
  private final class Others {
    private Stop.Child stop;
    private CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);

    synchronized void start(List<Credits.Share> shares) {
      if (stop != null) {
        return;
      }
      stop = session.demand.child();
      var token = stop.stop;
      ended =
          CompletableFuture.allOf(
              shares.stream()
                  .map(share -> run("source", () -> pushOrPoll(share.task, token)))
                  .toArray(CompletableFuture[]::new));
    }

    synchronized void end() {
      if (stop != null) {
        stop.close();
        stop = null;
      }
    }
  }

  private void pushOrPoll(int task, Stop stop) {
    if (session.usesJobSessions()) {
      runAlone(task, session.options.source, stop);
    } else if (new PushSource(session, task, stop).run() != null) {
      new PollSource(session, task, stop).run();
    }
  }

  /**
   * Keeps a job stream open. When the broker does not offer it, other sources may replace it until
   * the cluster was away, because a newer broker may have come back.
   */
  private void keepJobStream(List<Credits.Share> shares) {
    var others = new Others();
    // Sessions may be given up only because the broker behind a load balancer is down.
    var againAfter = session.usesJobSessions() ? 0 : JOB_STREAM_AGAIN;
    while (!session.demand.isDone()) {
      var triedAt = System.nanoTime();
      var problem = openStreams(shares, others);
      if (problem == null) {
        break;
      }
      if (session.options.source == Source.JOB_STREAM) {
        shares.forEach(share -> unsupported(share.task, problem));
        session.demand.pause(UNSUPPORTED_WAIT_MS);
        continue;
      }
      others.start(shares);
      do {
        session.health.awaitReturn(session.demand);
        // Sooner, each try would cost the broker one call.
      } while (!session.demand.isDone() && System.nanoTime() - triedAt < againAfter);
      againAfter = JOB_STREAM_AGAIN;
    }
    others.end();
    others.ended.join();
  }

  /** Opens streams until the worker stops. Returns an error when the broker has none. */
  private MillraceException openStreams(List<Credits.Share> shares, Others others) {
    var waits = new Backoff();
    var silent = 0;
    var failed = 0;
    var hasAnswered = false;
    while (session.health.acquire(session.demand)) {
      var openedAt = System.nanoTime();
      var stream = new OpenStream(session, shares, others::end);
      var problem = await(stream);
      hasAnswered |= stream.isAnswered;
      silent = stream.isSilent ? silent + 1 : 0;
      if (session.demand.isDone()) {
        return null;
      }
      failed = isFailedSession(problem, hasAnswered, openedAt) ? failed + 1 : 0;
      if (failed >= FAILED_SESSIONS_MAX || isUnsupported(problem, hasAnswered, silent)) {
        session.health.abandoned();
        return problem;
      }
      if (System.nanoTime() - openedAt >= OPEN_WELL) {
        waits.reset();
      }
      if (problem == null || System.nanoTime() - openedAt >= OPEN_FOR_LONG) {
        session.health.abandoned();
      } else {
        session.health.failed(problem);
        if (problem.isUnsent()) {
          continue;
        }
      }
      // Beside the wait of the health: a stream that opens well and ends at once would be opened in
      // a hot loop.
      session.demand.pause(waits.nextMs());
    }
    return null;
  }

  private MillraceException await(OpenStream stream) {
    try {
      if (session.usesJobSessions()) {
        ClientCalls.asyncBidiStreamingCall(new JobSession(session), stream);
      } else {
        JobStreamGrpc.newStub(session.client.streams.open()).work(stream);
      }
    } catch (RuntimeException | Error e) {
      return MillraceException.of(e, "Work");
    }
    stream.start();
    return stream.end.join();
  }

  /** An intermediary may refuse sessions with any status, or send their calls elsewhere. */
  private boolean isFailedSession(MillraceException problem, boolean hasAnswered, long openedAt) {
    if (!session.usesJobSessions() || problem == null || problem.isUnsent()) {
      return false;
    }
    var isYoung = System.nanoTime() - openedAt < OPEN_FOR_LONG;
    return !hasAnswered || (isYoung && problem.code() == ErrorCode.NOT_FOUND);
  }

  private static boolean isUnsupported(MillraceException problem, boolean hasAnswered, int silent) {
    if (problem == null) {
      return false;
    }
    return switch (problem.code()) {
      case UNIMPLEMENTED -> true;
      case PERMISSION_DENIED, NOT_FOUND -> !hasAnswered;
      default -> !hasAnswered && silent >= SILENT_STREAMS_MAX;
    };
  }

  /** Uses one source and never another. */
  private void runAlone(int task, Source source, Stop stop) {
    if (source == Source.POLL) {
      new PollSource(session, task, stop).run();
      return;
    }
    while (!stop.isDone()) {
      var problem = new PushSource(session, task, stop).run();
      if (problem != null) {
        unsupported(task, problem);
        stop.pause(UNSUPPORTED_WAIT_MS);
      }
    }
  }

  private void unsupported(int task, MillraceException problem) {
    session.intakes.get(task).refused(problem.getMessage());
    session
        .error("worker-source-unsupported")
        .addKeyValue("type", session.tasks.get(task).type())
        .addKeyValue("error", problem.getMessage())
        .log("the broker does not offer this source");
  }
}
