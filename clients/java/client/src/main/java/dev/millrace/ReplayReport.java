package dev.millrace;

import java.util.List;

/**
 * The result of {@link MillraceClient#checkReplay}, which replays the journals (recorded steps) of
 * open runs against a handler, to find incompatible code before it is deployed.
 *
 * @param checked the number of runs that were replayed
 * @param departures those that do not fit the handler
 */
public record ReplayReport(int checked, List<Departure> departures) {
  /**
   * A run that the handler could not continue, or whose replay shows a mistake for which a new run
   * would be refused.
   *
   * @param key its key
   * @param id its id; empty if it has none
   * @param problem the cause and the remedy
   */
  public record Departure(long key, String id, String problem) {}
}
