package dev.millrace;

import java.time.Duration;
import java.util.function.Supplier;

/** A failure that says how the job goes on. Any other exception leaves that to the job type. */
public final class JobFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Causes that the text of a failure names, at most. */
  private static final int CAUSES_MAX = 5;

  /** As retries: an incident, also for a job that would otherwise fail for good. */
  static final int STOPPED = -1;

  /** The attempts that are left, or null for one less than before. */
  final Integer retries;

  /** The wait before the next attempt, or null for that of the job type. */
  final Duration backoff;

  /** It stands for an ordinary error of a step, which only the journal makes permanent. */
  boolean isOfStep;

  private JobFailure(String message, Throwable cause, Integer retries, Duration backoff) {
    super(message, cause);
    this.retries = retries;
    this.backoff = backoff;
  }

  /** Another attempt would not help: the broker raises an incident. */
  public static JobFailure permanent(String reason) {
    return new JobFailure(reason, null, 0, null);
  }

  /** Another attempt would not help: the broker raises an incident. */
  public static JobFailure permanent(Throwable cause) {
    return new JobFailure(textOf(cause), cause, 0, null);
  }

  /** Encodes an argument. What cannot be encoded would fail each further attempt, too. */
  static <T> T unlessBadArgument(Supplier<T> encode) {
    try {
      return encode.get();
    } catch (CodecException e) {
      throw e.isFinal() ? permanent(e) : e;
    } catch (IllegalArgumentException e) {
      throw permanent(e);
    }
  }

  /** The failure of this step is in the journal. */
  static JobFailure ofStep(StepFailed step, String reason) {
    var failure = permanent(reason);
    failure.isOfStep = !Entries.NON_RETRYABLE.equals(step.getType());
    return failure;
  }

  /** A check of the replay has refused the run, which must neither end nor be undone for that. */
  static JobFailure stopped(String reason) {
    return new JobFailure(reason, null, STOPPED, null);
  }

  static JobFailure refused(String subject, String problem) {
    return stopped("the worker refused " + subject + ". " + problem);
  }

  /** A store of a codec that is down only fails the attempt. */
  static Exception refused(String subject, Throwable cause) {
    return cause instanceof CodecException coded && !coded.isFinal()
        ? coded
        : refused(subject, textOf(cause));
  }

  /** One that is not final uses an attempt of the job. */
  static JobFailure ofUndo(String reason, Throwable cause, boolean isFinal) {
    var backoff = cause instanceof JobFailure known ? known.backoff : null;
    return new JobFailure(reason, cause, isFinal ? Integer.valueOf(0) : null, backoff);
  }

  static JobFailure stopped(Throwable cause) {
    return new JobFailure(textOf(cause), cause, STOPPED, null);
  }

  /** Whether it only says that this worker lacks a codec, or one of its stores. */
  static boolean lacksCodec(Throwable thrown) {
    var inner = thrown instanceof JobFailure ? thrown.getCause() : thrown;
    return inner instanceof Coding.Unopened
        || inner instanceof CodecException coded
            && coded.failure() == CodecException.Failure.NOT_CONFIGURED;
  }

  static boolean isPermanent(Throwable thrown) {
    return thrown instanceof JobFailure known && known.retries != null;
  }

  /**
   * The job has one retry less, and the next attempt comes after this time. A null or negative time
   * is ignored. A cause that is {@link #permanent} stays so.
   */
  public static JobFailure retryAfter(Duration backoff, Throwable cause) {
    var inner = cause instanceof Exception thrown ? Futures.unwrapped(thrown) : cause;
    if (inner instanceof JobFailure known && known.retries != null && !known.isOfStep) {
      return known;
    }
    return new JobFailure(textOf(cause), cause, null, Backoff.usable(backoff));
  }

  /**
   * What a failed job says: the text of what was thrown, and its causes as far as they say more.
   */
  static String textOf(Throwable thrown) {
    if (thrown == null) {
      return "no cause was given";
    }
    var text = new StringBuilder(ownTextOf(thrown));
    var cause = thrown.getCause();
    for (var count = 0; count < CAUSES_MAX && cause != null; count++) {
      var more = ownTextOf(cause);
      if (text.indexOf(more) < 0) {
        text.append(". Cause: ").append(more);
      }
      cause = cause.getCause();
    }
    return text.toString();
  }

  /** One word, such as the name of a host, says nothing without the class of the exception. */
  private static String ownTextOf(Throwable thrown) {
    var message = thrown.getMessage() == null ? "" : thrown.getMessage().strip();
    return message.contains(" ") || thrown instanceof JobFailure ? message : thrown.toString();
  }
}
