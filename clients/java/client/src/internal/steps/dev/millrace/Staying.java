package dev.millrace;

/**
 * Lets a waiting handler "stay" in memory for a moment before its job is parked.
 *
 * <p>Parking ends the lease during a durable sleep, wait or call, and the handler must later be
 * replayed from its journal, the broker's record of its steps. A stay can save that replay. The
 * broker delays its answer to the parking request, and meanwhile other jobs can use the handler's
 * concurrency slot. This is called without the lock of the journal.
 */
final class Staying {
  /** A handler may stay only within the first 1/PARTS of the task's timeout and lifetime. */
  static final int PARTS = 10;

  private static final long STAY_MS = 2_000;

  /** A shorter journal is cheap to replay. */
  private static final int ENTRIES_MIN = 16;

  private Staying() {}

  /** Returns for how many ms the handler may stay; 0 if it may not. */
  static int begin(Session session, Held job, int settled) {
    if (settled < ENTRIES_MIN) {
      return 0;
    }
    session.lock.lock();
    try {
      var ms = Math.min(STAY_MS, limitMs(session, job) / PARTS - job.ageMs());
      return ms > 0 && job.mayRenew(System.nanoTime()) && session.slots.beginStay(job)
          ? (int) ms
          : 0;
    } finally {
      session.lock.unlock();
    }
  }

  /** Takes a slot again after the wait. False if the handler needs one and gets none. */
  static boolean end(Session session, Held job) {
    session.lock.lock();
    try {
      return job.isParked
          || job.lost != null
          || session.slots.returnFromStay(job, limitMs(session, job));
    } finally {
      session.lock.unlock();
    }
  }

  private static long limitMs(Session session, Held job) {
    var options = session.tasks.get(job.task).options();
    var isShorter = options.timeout != null && options.timeout.compareTo(options.maxLifetime) < 0;
    return (isShorter ? options.timeout : options.maxLifetime).toMillis();
  }
}
