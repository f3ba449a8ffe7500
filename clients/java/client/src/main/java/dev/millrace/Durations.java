package dev.millrace;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads durations from text, as all SDKs of Millrace do. */
public final class Durations {
  private static final String AMOUNT = "(\\d+(?:\\.\\d+)?)";

  /** Both patterns have a group for each of these units, from weeks down. */
  private static final long[] UNITS_MS = {604_800_000, 86_400_000, 3_600_000, 60_000, 1_000, 1};

  private static final Pattern WITH_UNITS =
      unitsPattern(
          "w|weeks?", "d|days?", "h|hours?", "m|min|minutes?", "s|seconds?", "ms|milliseconds?");

  private static final String ISO_TIME = "(?:(\\d+)H)?(?:(\\d+)M)?(?:" + AMOUNT + "S)?";
  private static final Pattern ISO =
      Pattern.compile("(?i)P(?!$)(?:(\\d+)W)?(?:(\\d+)D)?(?:T(?!$)" + ISO_TIME + ")?");

  private Durations() {}

  /**
   * Reads a duration to the millisecond. A day has 24 hours.
   *
   * @param text such as 1.5s, 1h30m, 1w, "1 hour", PT10M, or a bare number of milliseconds
   * @return empty for any other text, also for a sign, months and years
   */
  public static Optional<Duration> parse(String text) {
    var stripped = text.strip();
    var parts = WITH_UNITS.matcher(stripped.matches(AMOUNT) ? stripped + "ms" : stripped);
    if (!parts.matches() && !parts.usePattern(ISO).matches()) {
      return Optional.empty();
    }
    double ms = 0;
    for (int group = 1; group <= parts.groupCount(); group++) {
      if (parts.group(group) != null) {
        ms += Double.parseDouble(parts.group(group)) * UNITS_MS[group - 1];
      }
    }
    return Double.isFinite(ms) ? Optional.of(Duration.ofMillis(Math.round(ms))) : Optional.empty();
  }

  private static Pattern unitsPattern(String... units) {
    var parts = Stream.of(units).map(names -> "(?:" + AMOUNT + "\\s*(?:" + names + ")\\s*)?");
    return Pattern.compile("(?i)(?!$)" + parts.collect(Collectors.joining()));
  }
}
