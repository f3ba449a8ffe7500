package dev.millrace;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/**
 * Tells the test broker what the workers in this process are doing, so that it can wait for busy
 * handlers before it moves its clock. It is not for applications.
 *
 * @hidden
 */
public final class LocalWorkers {
  /** The sessions of all workers that have started and not yet drained. */
  static final Set<Session> SESSIONS = ConcurrentHashMap.newKeySet();

  private final String portSuffix;

  /** Selects the workers of the gateway at {@code host:port} by the port, as host names vary. */
  public LocalWorkers(String address) {
    portSuffix = address.substring(address.lastIndexOf(':'));
  }

  /** The job types that they ask for, or will once they have connected. */
  public Set<String> wantedTypes() {
    return types((session, task) -> session.intakes.get(task).isWanted());
  }

  /**
   * The job types that cannot make progress now: all their handlers are blocked, as on a latch, or
   * blocked handlers occupy all slots of the worker.
   *
   * @param countsSlow whether a handler without steps is blocked while it sleeps or awaits a future
   */
  public Set<String> blockedTypes(boolean countsSlow) {
    return types(
        (session, task) -> {
          var isFull = session.held.size() >= session.options.max;
          var jobs =
              session.held.values().stream().filter(job -> isFull || job.task == task).toList();
          return !jobs.isEmpty()
              && jobs.stream().allMatch(job -> job.run != null && job.run.isBlocked(countsSlow));
        });
  }

  private Set<String> types(BiPredicate<Session, Integer> test) {
    var types = new HashSet<String>();
    for (var session : SESSIONS) {
      if (session.client.addresses().endsWith(portSuffix)) {
        session.locked(
            () ->
                IntStream.range(0, session.tasks.size())
                    .filter(task -> test.test(session, task))
                    .forEach(task -> types.add(session.tasks.get(task).type())));
      }
    }
    return types;
  }
}
