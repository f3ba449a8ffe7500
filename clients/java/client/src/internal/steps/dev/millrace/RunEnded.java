package dev.millrace;

/**
 * Unwinds a handler whose job is parked, given back or refused. No {@code Exception} catches it.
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
