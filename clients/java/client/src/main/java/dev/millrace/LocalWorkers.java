package dev.millrace;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/**
 * What the test broker needs to know of its workers in this process. It is not for applications.
 *
 * @hidden
 */
public final class LocalWorkers {
  /** Those that have started and not drained. */
  static final Set<Session> SESSIONS = ConcurrentHashMap.newKeySet();

  private final String portSuffix;

  /** Those of the gateway at {@code host:port}, by any name of the host. */
  public LocalWorkers(String address) {
    portSuffix = address.substring(address.lastIndexOf(':'));
  }

  /** The job types that they ask for, or will once they have connected. */
  public Set<String> wantedTypes() {
    return types((session, task) -> session.intakes.get(task).isWanted());
  }

  /**
   * The job types whose handlers are all blocked at this moment, or find no slot beside such
   * handlers.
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
