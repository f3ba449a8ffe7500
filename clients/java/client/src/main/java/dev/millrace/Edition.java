package dev.millrace;

import dev.millrace.contract.v1.IfExists;
import dev.millrace.contract.v1.JobOptions;

/** The recommended defaults of a year, which one option chooses. */
enum Edition {
  NONE,
  E2027;

  /** The latest that this SDK knows. */
  static final int YEAR = 2027;

  /** {@code name} says where the year was set. */
  static Edition of(String name, Object year) {
    if (!"2027".equals(year.toString())) {
      throw new IllegalArgumentException(
          "expected %s to be 2027, but got '%s'. A later edition needs a newer SDK"
              .formatted(name, year));
    }
    return E2027;
  }

  JobOptions fill(JobOptions options) {
    if (this == NONE) {
      return options;
    }
    var fails = !options.hasFailWhenExhausted() || options.getFailWhenExhausted();
    return options.toBuilder().setFailWhenExhausted(fails).setEdition(YEAR).build();
  }

  /** Leaves the given job as it is, because a program may pass it to several clients. */
  <O> NewJob<O> fill(NewJob<O> job) {
    if (this == NONE) {
      return job;
    }
    var given = job.request.build();
    var copy = new NewJob<>(given.getType(), job.input, job.resultType, fill(given.getOptions()));
    copy.request.mergeFrom(given);
    // The broker has one pending run for AFTER with a debounce, which may take no time.
    if (given.getDebounceMs() > 0 && !given.hasIfExists()) {
      copy.request.setIfExists(IfExists.IF_EXISTS_AFTER);
    } else if (given.getDebounceMs() == 0 && given.getIfExists() == IfExists.IF_EXISTS_AFTER) {
      copy.request.setDebounceMaxMs(given.getDebounceMaxMs());
    }
    return copy;
  }
}
