package dev.millrace;

import java.util.List;

/**
 * What {@link MillraceClient#checkReplay} has found.
 *
 * @param checked the number of runs that were replayed
 * @param departures those that do not fit the handler
 */
public record ReplayReport(int checked, List<Departure> departures) {
  /**
   * A run that would stop, or that shows why a new run would.
   *
   * @param key its key
   * @param id its id; empty if it has none
   * @param problem the cause and the remedy
   */
  public record Departure(long key, String id, String problem) {}
}
