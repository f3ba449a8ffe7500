package dev.millrace;

import dev.millrace.contract.v1.IfExists;
import dev.millrace.contract.v1.JobOptions;

/** The defaults of a job that must be sent, because an absent field means something else. */
final class Defaults {
  /** The format of runs, journals and outbox rows, which store it in the field {@code edition}. */
  static final int FORMAT = 2027;

  /** What such a call names in its place, so that a broker which would ignore the undo refuses. */
  static final int FORMAT_OF_CALL_WITH_UNDO = 2028;

  private Defaults() {}

  static void checkEdition(int year) {
    if (year != FORMAT) {
      throw new IllegalArgumentException(
          "expected the edition 2027, but got " + year + ". Remove the option, which does nothing");
    }
  }

  static JobOptions fill(JobOptions options) {
    var filled = options.toBuilder().setEdition(FORMAT);
    if (!options.hasFailWhenExhausted()) {
      filled.setFailWhenExhausted(true).setEndIsDefault(true);
    }
    return filled.build();
  }

  /** For a job that the handler of an old journal enqueues. It has format 0, and its defaults. */
  static <O> NewJob<O> fillOld(NewJob<O> job) {
    var options = job.request.getOptions();
    var fails = options.getFailWhenExhausted();
    return copyOf(job, options.toBuilder().setFailWhenExhausted(fails).setEdition(0).build());
  }

  static <O> NewJob<O> fill(NewJob<O> job) {
    var given = job.request;
    var copy = copyOf(job, fill(given.getOptions()));
    // The broker has one pending run for AFTER with a debounce, which may take no time.
    if (given.getDebounceMs() > 0 && !given.hasIfExists()) {
      copy.request.setIfExists(IfExists.IF_EXISTS_AFTER);
    } else if (given.getDebounceMs() == 0 && given.getIfExists() == IfExists.IF_EXISTS_AFTER) {
      copy.request.setDebounceMaxMs(given.getDebounceMaxMs());
    }
    return copy;
  }

  /** A program may use the given job again, so that stays as it is. */
  private static <O> NewJob<O> copyOf(NewJob<O> job, JobOptions options) {
    var copy = new NewJob<>(job.request.getType(), job.input, job.resultType, options);
    copy.request.mergeFrom(job.request.build());
    return copy;
  }
}
