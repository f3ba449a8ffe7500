package dev.millrace;

import dev.millrace.Counts.Ending;
import dev.millrace.Outcomes.Verdict;
import dev.millrace.contract.v1.LogLevel;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.MDC;

/**
 * The way of one job through its interceptors and its attempts, until it is decided what the broker
 * is told. The session locks it. "Attempts" in the worker protocol has the rules.
 */
final class Run {
  /** How long a handler may go on after its signal, in ms. */
  static final long STOP_MS = 800;

  /** One call of the handler. An interceptor that retries makes several. */
  static final class Attempt {
    private final Thread thread = Thread.currentThread();

    private volatile boolean isRunning = true;

    /** The failure of an attempt whose time-out has passed, else null. */
    private volatile IllegalStateException timeout;

    /** The result or BPMN error, if it counts although a signal comes. */
    private volatile Object finishedWith = UNFINISHED;

    /** Null until the handler makes a step. */
    private volatile Operations steps;

    /** When its timeout began, as a time of nanoTime. */
    private long beganAt = System.nanoTime();
  }

  private static final Object UNFINISHED = new Object();

  private final Session session;
  private final Held job;
  private final Task task;
  private final Checkpoints checkpoints;
  private final Thread thread = Thread.currentThread();
  private final long beganAt = System.nanoTime();
  private volatile Attempt latest;

  /** Knows the subjects of the job. It is set before any code of the user runs. */
  private volatile Json json;

  /** The time-out that came before the stop of the worker, and so decides. */
  private IllegalStateException earlierTimeout;

  private boolean hasReturned;

  /** What the codec has taken before the first attempt, whose timeout includes it, in ns. */
  private long preparedIn;

  /** The handler has succeeded, so the job must not go back as if it had not run. */
  private volatile boolean hasSucceeded;

  /** Null until the result is encoded, or the job has failed. */
  private volatile Verdict decided;

  /** The time that another program gets for the outcome; zero if the handler decides it. */
  private volatile Duration handedOverFor = Duration.ZERO;

  /** Both are null until the handler uses them. */
  private Journal journal;

  private volatile Reporter reporter;

  /** It is set before any code of the user runs. */
  private volatile Delivery delivery;

  /** Gives back what an abandoned handler occupies, when it returns at last. */
  private Runnable onReturn = () -> {};

  /** Makes the run for the present thread. */
  Run(Session session, Held job) {
    this.session = session;
    this.job = job;
    this.task = session.tasks.get(job.task);
    this.checkpoints = new Checkpoints(session, job);
  }

  /** Calls interceptors and handler, and reports the outcome unless they were abandoned. */
  void work() {
    session.observers.started(task);
    var verdict = verdictSafely();
    decided = verdict;
    session.observers.ended(task, job.isParked ? null : verdict, beganAt);
    checkpoints.close();
    closeReports();
    boolean isAbandoned;
    session.lock.lock();
    try {
      hasReturned = true;
      isAbandoned = job.isReporting;
      job.isReporting = true;
      task.counts().handlerNanos += System.nanoTime() - beganAt;
      onReturn.run();
    } finally {
      session.lock.unlock();
    }
    // The interrupt and the context of the log belonged to this job, and the thread takes another.
    Thread.interrupted();
    MDC.clear();
    if (!isAbandoned) {
      conclude(verdict);
    }
  }

  /** Code of the user also runs after the handler: getters, texts of errors, the backoff. */
  private Verdict verdictSafely() {
    try {
      return verdict();
    } catch (CodecException | JobFailure e) {
      return Outcomes.failed(job.wire, task.options(), e);
    } catch (RuntimeException | Error e) { // NOPMD - Each job needs a verdict.
      return Outcomes.unreportable(e);
    }
  }

  /** Returns null if the handler was told to stop, because it then decides nothing. */
  private Verdict verdict() {
    DefinitionCheck.warn(session, task, job.wire);
    delivery = Delivery.of(job.wire, session.client.json);
    Job delivered;
    try {
      var variables = job.wire.getVariables();
      if (!variables.isEmpty() && !variables.strip().startsWith("{")) {
        throw new IllegalArgumentException("expected variables that are a JSON object");
      }
      var ofTenant = session.client.json.forTenant(job.wire.getTenantId());
      json = ofTenant.forJob(variables, task.options().variables);
      delivered = new Job(job.wire, json, this);
    } catch (IllegalArgumentException | CodecException e) {
      session.locked(
          () -> {
            task.counts().unreadable++;
          });
      return Outcomes.permanent(e);
    }
    Object result;
    try {
      if (json.hasCodec() && json.texts().asksBeforeHandler()) {
        ResultStorage.within(
            session, task.options().timeout, Executors.callable(json.texts()::prepare));
        preparedIn = System.nanoTime() - beganAt;
      }
      result = task.intercepted(this::attempt).handle(delivered);
    } catch (BpmnError e) {
      return isFinished(e) ? Outcomes.thrown(afterSuccess(), e) : null;
    } catch (Throwable e) { // NOPMD - Whatever a handler throws costs only its job.
      return job.lost == null ? Outcomes.failed(job.wire, task.options(), e) : null;
    }
    return isFinished(result) ? returned(result) : null;
  }

  private Verdict returned(Object result) {
    return isHandedOver()
        ? Outcomes.later(handedOverFor)
        : Outcomes.completed(afterSuccess(), job.wire, result);
  }

  /** The stores get the timeout anew, so that a slow handler does not lose its result. */
  private Json afterSuccess() {
    hasSucceeded = true;
    return json.storingIn(new ResultStorage(session, job, "handler", task.options().timeout));
  }

  /** Until the timeout of the present attempt; null without one. */
  Duration timeLeft() {
    var timeout = task.options().timeout;
    return timeout == null ? null : timeout.minusNanos(System.nanoTime() - latest.beganAt);
  }

  /** It counts for the present attempt. Interceptors have none. */
  void handOver(Attempt attempt, Duration within) {
    if (attempt == null || attempt.isRunning) {
      handedOverFor = within;
    }
  }

  boolean isHandedOver() {
    return !handedOverFor.isZero();
  }

  /** Nobody can see whether code has read its interrupt, so only work from before it counts. */
  private boolean isFinished(Object outcome) {
    return job.lost == null
        || latest != null && latest.finishedWith == outcome; // NOPMD - The very same object.
  }

  /**
   * The innermost link of the interceptors: calls the handler with a job and a signal of its own.
   */
  private Object attempt(Job given) throws Exception {
    var attempt = begin();
    Future<?> limit = null;
    Object result = null;
    Throwable thrown = null;
    try {
      var fresh = given.forAttempt(this, attempt, checkpoints.addTo(given.wireVariables()));
      var timeout = task.options().timeout;
      if (timeout != null) {
        limit =
            session.timer.schedule(
                () -> session.locked(() -> timeOut(attempt)),
                timeout.minusNanos(System.nanoTime() - attempt.beganAt).toMillis(),
                TimeUnit.MILLISECONDS);
      }
      result = handle(attempt, fresh);
      return result;
    } catch (Exception | Error e) { // NOPMD - It is thrown again.
      thrown = e;
      throw e;
    } finally {
      if (limit != null) {
        limit.cancel(false);
      }
      end(attempt, result, thrown);
    }
  }

  private Object handle(Attempt attempt, Job fresh) throws Exception {
    Object result;
    try {
      result = task.handler().handle(fresh);
    } catch (Exception | Error e) { // NOPMD - It is thrown again.
      finishSteps(attempt, fresh, e);
      throw e;
    }
    finishSteps(attempt, fresh, null);
    return result;
  }

  private void finishSteps(Attempt attempt, Job fresh, Throwable thrown) throws Exception {
    // A handler must account for its journal, even if it has no steps any more.
    if (attempt.steps != null || session.options.isDry || delivery.isUndoing() || isReplay()) {
      steps(attempt, fresh).finish(thrown);
    }
  }

  /** Calls the handler of a dry session. Returns why the worker would refuse the run. */
  Optional<String> check() {
    var verdict = verdictSafely();
    var problem =
        latest == null ? verdict.failure() : latest.steps == null ? null : latest.steps.problem();
    return Optional.ofNullable(problem).map(JobFailure::textOf);
  }

  private static void stopSteps(Attempt attempt) {
    if (attempt != null && attempt.steps != null) {
      attempt.steps.stop();
    }
  }

  /** The steps of an attempt, which begin with the first one. */
  Operations steps(Attempt attempt, Job caller) throws InterruptedException {
    if (attempt.steps != null) {
      return attempt.steps;
    }
    var id = caller.id();
    session.lock.lock();
    try {
      if (!attempt.isRunning) {
        session.warnOfDroppedStep(job);
      }
      if (!attempt.isRunning || job.lost != null || attempt.timeout != null) {
        throw stopped(null);
      }
      if (journal == null) {
        journal = new Journal(session, job, json, delivery.isOld());
      }
      if (attempt.steps == null) {
        var handler =
            new Operations.Handler(
                attempt.thread,
                id,
                text -> sendLine(attempt, LogLevel.LOG_LEVEL_WARN, text),
                this::flushReports);
        attempt.steps = new Operations(journal, handler);
      }
      return attempt.steps;
    } finally {
      session.lock.unlock();
    }
  }

  /** It does not lock the session, because checks warn while they hold the lock of the journal. */
  synchronized Reporter reporter() {
    if (reporter == null) {
      reporter = new Reporter(session, job);
    }
    return reporter;
  }

  /** A replay does not repeat the information that an earlier run has sent. */
  void sendLine(Attempt attempt, LogLevel level, String text) {
    var steps = attempt.steps;
    var isRepeated =
        level == LogLevel.LOG_LEVEL_INFO && (steps == null || !steps.isCaughtUp()) && isReplay();
    if (session.options.sendsLogs && attempt.isRunning && !isRepeated) {
      reporter().add(level, json.conceal(text, SealedTexts.LINE_BYTES_MAX));
    }
  }

  /** A replay does not repeat what precedes an entry. */
  void emit(Attempt attempt, String name, Object data) {
    var output = Output.checked(json, name, data);
    var steps = attempt.steps;
    var isRepeated = !Output.isInStep() && (steps == null || !steps.isCaughtUp()) && isReplay();
    if (!isRepeated && attempt.isRunning && attempt.equals(latest) && !job.isParked) {
      output().add(output, attempt);
    }
  }

  private synchronized Output output() {
    if (job.output == null) {
      job.output = new Output(session, job);
    }
    return job.output;
  }

  boolean isReplay() {
    return delivery != null && delivery.hasEntries();
  }

  boolean hasOldJournal() {
    return delivery.isOld();
  }

  long enqueueOnce(NewJob<?> child, Step step) {
    return new Enqueuer(session.client).enqueueOnce(child, step, json, job.wire);
  }

  private void flushReports() {
    if (reporter != null) {
      reporter.flush();
    }
  }

  private void closeReports() {
    if (job.output != null) {
      job.output.flush();
    }
    if (reporter != null) {
      reporter.close();
    }
  }

  private Attempt begin() throws InterruptedException {
    session.lock.lock();
    try {
      job.checkLease();
      if (job.lost != null || job.isReporting) {
        // An interceptor that retries whatever is thrown ends in its next wait.
        Thread.currentThread().interrupt();
        throw stopped(null);
      }
      stopSteps(latest);
      var attempt = new Attempt();
      attempt.beganAt -= preparedIn;
      preparedIn = 0;
      latest = attempt;
      handedOverFor = Duration.ZERO;
      return latest;
    } finally {
      session.lock.unlock();
    }
  }

  /** Throws in place of a handler that was told to stop, so that no interceptor sees a result. */
  private void end(Attempt attempt, Object result, Throwable thrown) throws InterruptedException {
    session.lock.lock();
    try {
      attempt.isRunning = false;
      stopSteps(attempt);
      var isTold = job.lost != null || attempt.timeout != null;
      if (!isTold && (thrown == null || thrown instanceof BpmnError)) {
        attempt.finishedWith = thrown == null ? result : thrown;
        return;
      }
      job.checkLease();
      if (job.lost == null && attempt.timeout == null) {
        return;
      }
      Thread.interrupted();
      if (thrown instanceof BpmnError && mayAnswerTimeOut(attempt)) {
        attempt.finishedWith = thrown;
        return;
      }
      warnOfDroppedResult(thrown);
      throwStop(attempt, thrown);
    } finally {
      session.lock.unlock();
    }
  }

  /** Finished work looks like that of a handler which has seen its interrupt and returned. */
  private void warnOfDroppedResult(Throwable thrown) {
    if (job.lost == Lost.LEASE_ENDED && (thrown == null || thrown instanceof BpmnError)) {
      session
          .warn("worker-result-dropped")
          .addKeyValue("type", task.type())
          .addKeyValue("jobKey", job.wire.getKey())
          .log("result dropped: the lease has ended. Give the task a longer lease or maxLifetime");
    }
  }

  /** A handler may answer its time-out with a BPMN error. A later shutdown does not undo that. */
  private boolean mayAnswerTimeOut(Attempt attempt) {
    var hasJob = job.lost == null || job.lost == Lost.CLOSING;
    return attempt.timeout != null && hasJob && !job.isReporting;
  }

  private void throwStop(Attempt attempt, Throwable thrown) throws InterruptedException {
    if (job.lost != null) {
      throw stopped(thrown);
    }
    if (thrown != null) {
      attempt.timeout.addSuppressed(thrown);
    }
    throw attempt.timeout;
  }

  private InterruptedException stopped(Throwable cause) {
    var reason = job.lost == null ? "its outcome is decided" : "it is lost: " + job.lost;
    var stop = new InterruptedException("expected to have the job, but " + reason);
    stop.initCause(cause);
    return stop;
  }

  private void timeOut(Attempt attempt) {
    if (!attempt.isRunning || job.lost != null) {
      return;
    }
    var limit = task.options().timeout;
    var text = "expected the handler to end within its timeout of " + limit + ", but it did not";
    var failure = new IllegalStateException(text, new TimeoutException(text));
    // Where the handler stands says more than where the timer does.
    failure.setStackTrace(attempt.thread.getStackTrace());
    attempt.timeout = failure;
    stopSteps(attempt);
    attempt.thread.interrupt();
    afterStopTime(() -> abandon(attempt));
  }

  /** Interrupts handler and interceptors, because the job is lost. The session is locked. */
  void stop() {
    if (isTimingOut()) {
      earlierTimeout = latest.timeout;
    }
    stopSteps(latest);
    thread.interrupt();
    if (latest != null && latest.isRunning) {
      // An interceptor may have handed the job to another thread.
      latest.thread.interrupt();
    }
    afterStopTime(() -> abandon(null));
  }

  private void afterStopTime(Runnable action) {
    session.timer.schedule(() -> session.locked(action), STOP_MS, TimeUnit.MILLISECONDS);
  }

  /** Goes on without a thread that does not stop: that of this timed-out attempt, or any. */
  private void abandon(Attempt timedOut) {
    if (job.isReporting || timedOut != null && !timedOut.isRunning) {
      return;
    }
    job.isReporting = true;
    var failure = timedOut == null ? null : timedOut.timeout;
    session.threads.execute(
        () -> {
          session
              .warn("worker-handler-abandoned")
              .addKeyValue("type", task.type())
              .addKeyValue("jobKey", job.wire.getKey())
              .addKeyValue("reason", failure == null ? reasonOf(job.lost) : "timeout")
              .log("handler does not stop");
          checkpoints.close();
          closeReports();
          conclude(failure == null ? ofAbandoned() : timedOut(failure));
        });
  }

  /** After a success, the thread is stuck in a store or on its way to the report. */
  private Verdict ofAbandoned() {
    if (!hasSucceeded || decided != null) {
      return hasSucceeded ? decided : null;
    }
    var failure = ResultStorage.notStored("handler", "the worker has stopped");
    return Outcomes.failed(job.wire, task.options(), failure);
  }

  private static String reasonOf(Lost lost) {
    return switch (lost) {
      case GONE -> "gone";
      case LEASE_ENDED -> "ended";
      case CLOSING -> "closing";
    };
  }

  private Verdict timedOut(IllegalStateException failure) {
    try {
      return Outcomes.failed(job.wire, task.options(), failure);
    } catch (RuntimeException | Error e) { // NOPMD - Each job needs a verdict.
      return Outcomes.unreportable(e);
    }
  }

  /** Sends what the end of the job calls for. Nothing changes {@code job.lost} any more. */
  private void conclude(Verdict own) {
    if (job.isParked) {
      session.finish(job, Ending.GIVEN_BACK, null, false);
      return;
    }
    var isWorkDone = own != null && own.failure() == null;
    // After a long pause of the process, the handler can be awake before the timer.
    var isLate = job.lost == Lost.LEASE_ENDED || System.nanoTime() - job.endsAt >= 0;
    if (job.lost == Lost.GONE || isLate && !isWorkDone) {
      // Another worker has the job, or nobody: a command now could only do harm.
      session.finish(job, Ending.GONE, null, false);
      return;
    }
    var verdict = own;
    if (job.lost == Lost.CLOSING && !isWorkDone && !hasSucceeded) {
      verdict = earlierTimeout == null ? Outcomes.givenBack(job) : timedOut(earlierTimeout);
    }
    if (verdict.failure() != null
        && verdict.outcome().getFail().getRetries() == 0
        && isCodeAtFault(verdict.failure())) {
      verdict.outcome().getFailBuilder().setRetries(JobFailure.STOPPED);
    }
    var outcome = verdict.redacted(json).of(job.last(job.wire));
    if (verdict.failure() != null) {
      job.failure = new Observers.Failure(verdict.failure(), outcome.getFail().getRetries() <= 0);
      session.failures.write(job.wire, outcome.getFail(), verdict.failure());
    }
    var sent = DefinitionCheck.attached(task.options().definition, job.wire, outcome);
    session.report.begin(job, sent, job.endsAt);
  }

  /** Whether a last failure says nothing against the run, which must then not end or be undone. */
  boolean isCodeAtFault(Throwable failure) {
    var steps = latest == null ? null : latest.steps;
    if (JobFailure.lacksCodec(failure)) {
      return steps != null || isReplay();
    }
    return steps == null
        ? isReplay() && !JobFailure.isPermanent(failure)
        : steps.isCodeAtFault(failure);
  }

  /**
   * Whether the credit of the settled job stays with its abandoned handler, which it does beyond
   * {@code max} of them. The session is locked.
   */
  boolean keepsCredit() {
    if (hasReturned) {
      return false;
    }
    if (session.abandoned < session.options.max) {
      session.abandoned++;
      onReturn =
          () -> {
            session.abandoned--;
          };
      return false;
    }
    onReturn =
        () -> {
          session.credits.release(job.task);
          session.distribute();
        };
    task.counts().leaks++;
    session
        .error("worker-credit-leak")
        .addKeyValue("type", task.type())
        .addKeyValue("jobKey", job.wire.getKey())
        .log("too many handlers do not stop: this one keeps its credit until it returns");
    return true;
  }

  /** See {@link LocalWorkers#blockedTypes}. */
  boolean isBlocked(boolean countsSlow) {
    var attempt = latest;
    var wait =
        attempt == null || !attempt.isRunning ? ThreadWait.NONE : ThreadWait.of(attempt.thread);
    return wait == ThreadWait.RELEASE
        || wait == ThreadWait.SLOW && countsSlow && attempt.steps == null;
  }

  /** Whether a handler still runs whose time-out has passed. */
  boolean isTimingOut() {
    var attempt = latest;
    return attempt != null && attempt.isRunning && attempt.timeout != null;
  }

  /** Interceptors have no attempt: they see the time-out only while the handler still runs. */
  boolean isTimedOut(Attempt attempt) {
    return attempt == null ? isTimingOut() : attempt.timeout != null;
  }

  Lost lost() {
    var steps = latest == null ? null : latest.steps;
    return job.isParked || job.lost == null && steps != null && steps.isGivenBack()
        ? Lost.CLOSING
        : job.lost;
  }

  /** Interceptors have no attempt. For them a refusal is a failure. */
  boolean isParked(Attempt attempt) {
    var steps = attempt == null ? null : attempt.steps;
    return job.isParked
        || steps != null
            && (steps.isPaused() || job.lost == Lost.CLOSING || job.lost == Lost.LEASE_ENDED);
  }

  /** Saves a checkpoint, unless a later attempt has begun. */
  boolean progress(Attempt attempt, Object variables) {
    var steps = attempt == null || !attempt.isRunning ? null : attempt.steps;
    return (steps == null || steps.admitsCheckpoint())
        && (session.options.isDry
            || checkpoints.write(json, variables, () -> attempt == null || attempt.equals(latest)));
  }
}
