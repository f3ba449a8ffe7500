package dev.millrace;

import dev.millrace.Counts.Ending;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.CompleteOutcome;
import dev.millrace.contract.v1.FailOutcome;
import dev.millrace.contract.v1.GiveBackOutcome;
import dev.millrace.contract.v1.Outcome;
import dev.millrace.contract.v1.ThrowErrorOutcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** One run of a worker: each job from its arrival until its outcome is settled. */
final class Session {
  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

  /** Characters of an error message that a broker keeps. */
  private static final int MESSAGE_MAX = 10_000;

  /** Surplus jobs that are given back at a time. A push stream can have buffered thousands. */
  private static final int RETURNS_MAX = 32;

  final MillraceClient client;
  final WorkerOptions options;
  final List<Task> tasks;
  final Health health;
  final FailureLog failures;
  final Report report;

  /** Ends when the worker stops: it then asks for no more jobs. */
  final Stop demand = new Stop();

  final OpenCalls calls = new OpenCalls(demand);

  final ExecutorService threads = Threads.perTask();

  /** Runs short tasks that are due. It keeps the program alive until the worker is closed. */
  final ScheduledExecutorService timer;

  /** Locks what follows. */
  final ReentrantLock lock = new ReentrantLock();

  final Credits credits;
  final Map<Long, Held> held = new HashMap<>();

  /** Streams that can carry outcomes. */
  final List<OpenStream> streams = new ArrayList<>();

  /** Jobs on their way back that nobody had asked for. */
  int givingBack;

  /** Those of them that wait for a thread. */
  private final Queue<ActivatedJob> surplus = new ArrayDeque<>();

  /** Jobs whose outcome the broker has not confirmed since the drain began. */
  final List<JobRef> unconfirmed = new ArrayList<>();

  /** Jobs whose handler has not begun. */
  private final Queue<Held> waiting = new ArrayDeque<>();

  /** A thread is on its way to the next job. */
  private boolean isWaking;

  private boolean isTurnAwaited;

  Session(
      MillraceClient client,
      WorkerOptions options,
      List<Task> tasks,
      ScheduledExecutorService timer) {
    this.client = client;
    this.options = options;
    this.tasks = tasks;
    this.timer = timer;
    this.failures = new FailureLog(LOG, client.addresses());
    this.report = new Report(this);
    this.credits =
        new Credits(
            options.max,
            tasks.stream()
                .map(task -> task.options().max == null ? options.max : task.options().max)
                .toList());
    this.health =
        new Health(
            problem ->
                warn("worker-cluster-down").addKeyValue("problem", problem).log("cluster down"));
  }

  LoggingEventBuilder warn(String code) {
    return describe(LOG.atWarn(), code);
  }

  LoggingEventBuilder error(String code) {
    return describe(LOG.atError(), code);
  }

  LoggingEventBuilder info(String code) {
    return describe(LOG.atInfo(), code);
  }

  private LoggingEventBuilder describe(LoggingEventBuilder line, String code) {
    return line.addKeyValue("code", code).addKeyValue("cluster", client.addresses());
  }

  /** Gives free credits away after a change. The session is locked. */
  void distribute() {
    if (credits.distribute() && !isTurnAwaited) {
      isTurnAwaited = true;
      timer.schedule(this::nextTurn, Credits.TURN_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void nextTurn() {
    locked(
        () -> {
          isTurnAwaited = false;
          distribute();
        });
  }

  void locked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }

  /** Begins jobs that have arrived. Those without a credit are given back. */
  void receive(Credits.Share share, List<ActivatedJob> jobs, long arrivedAt) {
    lock.lock();
    try {
      var taken = credits.receive(share, jobs.size());
      var counts = tasks.get(share.task).counts();
      counts.received += taken;
      counts.surplus += jobs.size() - taken;
      for (var job : jobs.subList(0, taken)) {
        begin(job, share.task, arrivedAt);
      }
      for (var job : jobs.subList(taken, jobs.size())) {
        givingBack++;
        if (givingBack <= RETURNS_MAX) {
          threads.execute(() -> returnSurplus(job));
        } else {
          surplus.add(job);
        }
      }
      distribute();
    } finally {
      lock.unlock();
    }
  }

  private void returnSurplus(ActivatedJob first) {
    var job = first;
    while (job != null && !threads.isShutdown()) {
      report.giveBack(job);
      lock.lock();
      try {
        givingBack--;
        job = surplus.poll();
      } finally {
        lock.unlock();
      }
    }
  }

  /** Begins a job that has a credit. The session is locked. */
  void begin(ActivatedJob job, int task, long arrivedAt) {
    var settings = tasks.get(task);
    var earlier = held.get(job.getKey());
    if (earlier != null) {
      if ((earlier.isReporting || earlier.lost != null) && earlier.redelivery == null) {
        // Jobs and results take different ways: this one may have been failed or given back.
        earlier.redelivery = job;
        return;
      }
      settings.counts().duplicates++;
      earlier.beginLease(arrivedAt, settings.lease());
      credits.release(task);
      return;
    }
    var fresh = new Held(job, task, arrivedAt, settings.lease(), settings.options().maxLifetime);
    held.put(job.getKey(), fresh);
    waiting.add(fresh);
    wakeRunner();
  }

  /**
   * Sees to it that a thread comes for the next job. The session is locked. Only one is on its way
   * at a time: when it takes a job and there are more, it calls another one. So a job never waits
   * for a handler that blocks, and one thread runs many jobs whose handlers are quick.
   */
  private void wakeRunner() {
    if (!isWaking && !waiting.isEmpty()) {
      isWaking = true;
      threads.execute(this::runJobs);
    }
  }

  private void runJobs() {
    locked(() -> isWaking = false);
    for (var job = nextJob(); job != null; job = nextJob()) {
      run(job);
    }
  }

  private Held nextJob() {
    lock.lock();
    try {
      var job = waiting.poll();
      wakeRunner();
      return job;
    } finally {
      lock.unlock();
    }
  }

  /** Calls the handler and reports its outcome. */
  private void run(Held job) {
    var beganAt = System.nanoTime();
    var mayBegin = begins(job, beganAt);
    var outcome = mayBegin ? workSafely(job) : null;
    long endsAt;
    lock.lock();
    try {
      job.thread = null;
      job.isReporting = true;
      endsAt = job.endsAt;
      tasks.get(job.task).counts().handlerNanos += System.nanoTime() - beganAt;
    } finally {
      lock.unlock();
    }
    // An interrupt was for the handler.
    Thread.interrupted();
    if (job.lost == Lost.GONE || (outcome == null && job.lost != null)) {
      // Another worker has the job, or nobody: a command now could only do harm.
      finish(job, Ending.GONE, null, false);
      return;
    }
    report.begin(job, outcome == null ? givenBack(job.wire) : outcome, endsAt);
  }

  /** Whether the handler may begin. */
  private boolean begins(Held job, long now) {
    lock.lock();
    try {
      if (job.lost == null && now - job.endsAt >= 0) {
        // Another worker may have the job. Begun here, it would run twice.
        job.lost = Lost.LEASE_ENDED;
      }
      if (job.lost != null || demand.isDone()) {
        return false;
      }
      job.thread = Thread.currentThread();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Code of the user also runs after the handler: getters, texts of errors, the backoff. */
  private Outcome workSafely(Held job) {
    var checkpoints = new Checkpoints(this, job);
    try {
      return work(job, checkpoints);
    } catch (RuntimeException | Error e) {
      var reason = "expected an outcome that can be reported, but got a " + e.getClass().getName();
      return failed(job, JobFailure.permanent(reason));
    } finally {
      checkpoints.close();
    }
  }

  /** Returns the outcome of a job. */
  private Outcome work(Held job, Checkpoints checkpoints) {
    var task = tasks.get(job.task);
    Job described;
    try {
      described = new Job(job.wire, client.json, job, checkpoints);
      if (!described.variables().strip().startsWith("{")) {
        throw new IllegalArgumentException("expected variables that are a JSON object");
      }
    } catch (IllegalArgumentException e) {
      locked(() -> task.counts().unreadable++);
      return failed(job, JobFailure.permanent(e));
    }
    Object result;
    try {
      result = callHandler(task, described);
    } catch (BpmnError e) {
      return thrown(job, e);
    } catch (Throwable e) {
      // An interrupted handler has not failed.
      return job.lost == Lost.CLOSING ? givenBack(job.wire) : failed(job, e);
    }
    try {
      var complete = CompleteOutcome.newBuilder().setVariables(client.json.write(result));
      return Outcome.newBuilder().setJobKey(job.wire.getKey()).setComplete(complete).build();
    } catch (IllegalArgumentException e) {
      return failed(job, JobFailure.permanent(e));
    }
  }

  private Object callHandler(Task task, Job job) throws Exception {
    var timeout = task.options().timeout;
    if (timeout == null) {
      return task.handler().handle(job);
    }
    var thread = Thread.currentThread();
    var limit = timer.schedule(thread::interrupt, timeout.toMillis(), TimeUnit.MILLISECONDS);
    try {
      return task.handler().handle(job);
    } catch (InterruptedException e) {
      throw job.lost() != null
          ? e
          : new IllegalStateException(
              "expected the handler to end within " + timeout + ", but it did not", e);
    } finally {
      limit.cancel(false);
    }
  }

  private Outcome thrown(Held job, BpmnError error) {
    try {
      var fields =
          ThrowErrorOutcome.newBuilder()
              .setCode(error.getCode())
              .setMessage(shortened(error.getText()))
              .setVariables(client.json.write(error.getVariables()));
      return Outcome.newBuilder().setJobKey(job.wire.getKey()).setThrowError(fields).build();
    } catch (IllegalArgumentException e) {
      return failed(job, JobFailure.permanent(e));
    }
  }

  private Outcome failed(Held job, Throwable cause) {
    var options = tasks.get(job.task).options();
    var failure = cause instanceof JobFailure known ? known : null;
    var retries =
        Math.max(
            0,
            failure == null || failure.retries == null
                ? job.wire.getRetries() - 1
                : failure.retries);
    var backoff = failure == null || failure.backoff == null ? null : failure.backoff;
    var message = shortened(JobFailure.textOf(cause));
    var fields = FailOutcome.newBuilder().setRetries(retries).setMessage(message);
    fields.setStackTrace(StackTraces.of(cause));
    if (retries > 0) {
      var wait = backoff == null ? options.backoff.apply(retries) : backoff;
      fields.setBackoffMs(wait.toMillis());
    }
    failures.write(job.wire, fields.build(), cause);
    return Outcome.newBuilder().setJobKey(job.wire.getKey()).setFail(fields).build();
  }

  /** Cuts an error message to what a broker keeps. */
  static String shortened(String message) {
    if (message.length() <= MESSAGE_MAX) {
      return message;
    }
    var note = "... (cut: it has " + message.length() + " characters)";
    return message.substring(0, MESSAGE_MAX - note.length()) + note;
  }

  static Outcome givenBack(ActivatedJob job) {
    var outcome = Outcome.newBuilder().setJobKey(job.getKey());
    return outcome.setGiveBack(GiveBackOutcome.getDefaultInstance()).build();
  }

  /** Frees the credit of a job that is settled. {@code isOver}: it cannot come again. */
  void finish(Held job, Ending how, MillraceException problem, boolean isOver) {
    var task = tasks.get(job.task);
    lock.lock();
    try {
      task.counts().settled[how.ordinal()]++;
      held.remove(job.wire.getKey());
      if (how == Ending.UNKNOWN && demand.isDone()) {
        unconfirmed.add(new JobRef(task.type(), job.wire.getKey()));
      }
      credits.release(job.task);
      if (job.redelivery != null && isOver) {
        // It was on its way when the broker ended the job.
        credits.release(job.task);
      } else if (job.redelivery != null) {
        begin(job.redelivery, job.task, System.nanoTime());
      }
      distribute();
    } finally {
      lock.unlock();
    }
    if (how == Ending.GONE || how == Ending.UNKNOWN || how == Ending.REFUSED) {
      // The broker has most likely written an earlier attempt, and its answer got lost.
      var isLikelyDone = how == Ending.GONE && problem != null && problem.isMaybeWritten();
      var isTakenAway = how == Ending.GONE && job.lost == Lost.GONE;
      var level = isTakenAway ? LOG.atInfo() : LOG.atWarn();
      describe(isLikelyDone ? LOG.atDebug() : level, "worker-job-" + how.label())
          .addKeyValue("type", task.type())
          .addKeyValue("jobKey", job.wire.getKey())
          .addKeyValue("problem", problem == null ? job.lost : problem.getMessage())
          .log(isTakenAway ? "job taken away by the broker" : "job not settled as intended");
    }
  }

  /** Waits until the condition holds, at most so long. The session is locked for the condition. */
  void await(Duration limit, BooleanSupplier condition) throws InterruptedException {
    var endsAt = System.nanoTime() + limit.toNanos();
    while (true) {
      lock.lock();
      try {
        if (condition.getAsBoolean() || System.nanoTime() - endsAt >= 0) {
          return;
        }
      } finally {
        lock.unlock();
      }
      Thread.sleep(5);
    }
  }
}
