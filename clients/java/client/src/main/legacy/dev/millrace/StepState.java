package dev.millrace;

/**
 * Where a run of a handler stands. All SDKs have these states, and {@link Replay#moveTo} changes
 * them.
 */
enum StepState {
  /** Settled entries are handed over. */
  REPLAYING,
  /** New uses begin. */
  RUNNING,
  /** A failure that the handler went on from is being written. New uses are held. */
  COMMITTING,
  /** A write that parks is under way, and the broker may hold it. New uses are held. */
  WAITING,
  /** The handler is replayed only to find the undos of its steps. */
  UNDOING,
  /** Nothing begins any more. Running steps and writes are awaited. */
  ENDING,
  ENDED;

  boolean leadsTo(StepState next) {
    return switch (next) {
      case REPLAYING -> false;
      case RUNNING -> this == REPLAYING || this == COMMITTING || this == WAITING;
      case COMMITTING, WAITING -> this == RUNNING;
      case UNDOING -> this == REPLAYING;
      case ENDING, ENDED -> this != ENDED;
    };
  }
}
