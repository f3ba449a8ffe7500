package dev.millrace;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Tells the threads of a source to end. */
final class Stop {
  private final List<Runnable> actions = new ArrayList<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /** Returns one that ends with this one, and can end before. Close it. */
  Child child() {
    return new Child(List.of(this));
  }

  /** The same, but it also ends with another one. */
  Child or(Stop other) {
    return new Child(List.of(this, other));
  }

  /** A part of another {@link Stop}. */
  static final class Child implements AutoCloseable {
    final Stop stop = new Stop();
    private final List<Stop> parents;
    private final Runnable action = stop::now;

    private Child(List<Stop> parents) {
      this.parents = parents;
      parents.forEach(parent -> parent.onStop(action));
    }

    @Override
    public void close() {
      stop.now();
      parents.forEach(parent -> parent.forget(action));
    }
  }

  void now() {
    List<Runnable> due;
    synchronized (this) {
      due = List.copyOf(actions);
      actions.clear();
      stopped.complete(null);
    }
    due.forEach(Runnable::run);
  }

  boolean isDone() {
    return stopped.isDone();
  }

  /** Runs an action when it stops, at once if it has. */
  void onStop(Runnable action) {
    synchronized (this) {
      if (!stopped.isDone()) {
        actions.add(action);
        return;
      }
    }
    action.run();
  }

  synchronized void forget(Runnable action) {
    actions.remove(action);
  }

  /** Waits, but not after it has stopped. */
  void pause(long ms) {
    await(new CompletableFuture<Void>(), ms);
  }

  /** Waits for an event, at most so long, and not after it has stopped. */
  void await(CompletableFuture<Void> event, long ms) {
    Runnable wake = () -> event.complete(null);
    onStop(wake);
    try {
      event.get(ms, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      // The time is over.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      forget(wake);
    }
  }
}
