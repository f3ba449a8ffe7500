package dev.millrace;

import dev.millrace.contract.v1.Outcome;
import java.time.Duration;
import java.util.Locale;
import java.util.TreeMap;

/** The figures of one job type. The session locks it. */
final class Counts {
  /** How a job was settled. */
  enum Ending {
    COMPLETED,
    FAILED,
    ERROR_THROWN,
    GIVEN_BACK,
    GONE,
    UNKNOWN,
    REFUSED,
    LATER;

    static Ending of(Outcome outcome) {
      return switch (outcome.getKindCase()) {
        case COMPLETE -> COMPLETED;
        case FAIL -> FAILED;
        case THROW_ERROR -> ERROR_THROWN;
        case EXTEND_LEASE -> LATER;
        default -> GIVEN_BACK;
      };
    }

    String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  final long[] settled = new long[Ending.values().length];
  long received;
  long unreadable;
  long duplicates;
  long surplus;
  long polls;
  long emptyPolls;
  long failedPolls;
  long renewals;
  long failedRenewals;
  long handlerNanos;
  long leaks;

  Metrics.OfType snapshot(int held, int requested) {
    var ends = new TreeMap<String, Long>();
    for (var ending : Ending.values()) {
      ends.put(ending.label(), settled[ending.ordinal()]);
    }
    return new Metrics.OfType(
        held,
        requested,
        received,
        ends,
        unreadable,
        duplicates,
        surplus,
        polls,
        emptyPolls,
        failedPolls,
        renewals,
        failedRenewals,
        Duration.ofNanos(handlerNanos),
        leaks);
  }
}
