package dev.millrace;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The JVM shutdown hook that drains all workers of the process, and then halts it: with 0 if no job
 * was left, and otherwise with 1. With a hook per worker, the first to finish would halt the
 * others.
 */
final class Shutdown {
  static final Shutdown PROCESS = new Shutdown();

  interface Drainer {
    /** Returns whether no job was left. */
    boolean drain();
  }

  private final Set<Drainer> running = new HashSet<>();

  /** Workers that have asked for the hook. They affect the exit code even if drained earlier. */
  private final Set<Drainer> named = new HashSet<>();

  synchronized void add(Drainer worker) {
    running.add(worker);
  }

  synchronized void remove(Drainer worker) {
    running.remove(worker);
  }

  synchronized void install(Drainer worker) {
    if (named.isEmpty()) {
      // The virtual machine would exit with 143 after a signal.
      Runnable hook = () -> Runtime.getRuntime().halt(drainAll() ? 0 : 1);
      Runtime.getRuntime().addShutdownHook(new Thread(hook, "millrace-worker-shutdown"));
    }
    named.add(worker);
  }

  /** Drains the workers side by side, and returns whether no job was left. */
  boolean drainAll() {
    Executor threads = task -> new Thread(task, "millrace-worker-drain").start();
    var drains =
        workers().stream().map(one -> CompletableFuture.supplyAsync(one::drain, threads)).toList();
    CompletableFuture.allOf(drains.toArray(CompletableFuture<?>[]::new)).join();
    return drains.stream().allMatch(CompletableFuture::join);
  }

  private synchronized Set<Drainer> workers() {
    var all = new HashSet<>(running);
    all.addAll(named);
    return all;
  }
}
