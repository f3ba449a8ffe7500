package dev.millrace;

/**
 * Thrown out of a durable step, sleep, wait or call when the worker ends this call of the handler:
 * as when the job goes back to the broker to wait, or the handler has made a mistake. It is an
 * {@code Error}, so that {@code catch (Exception e)} does not take it for a failure.
 */
final class RunEnded extends Error { // NOPMD - Handlers must not take it for a failure.
  private static final long serialVersionUID = 1;

  RunEnded(String reason) {
    super(
        "this run of the handler has ended (" + reason + "): pass this error on",
        null,
        false,
        false);
  }
}
