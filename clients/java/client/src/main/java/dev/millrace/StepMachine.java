package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.NewEntry;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Serves one call of a handler by the rules of its journal. Each key may be null. */
interface StepMachine {
  /**
   * The call of the handler.
   *
   * @param variables those that it began with
   * @param warn adds a warning to the log of the job
   * @param inform adds information to it
   */
  record Handler(
      Thread thread,
      String jobId,
      String variables,
      Consumer<String> warn,
      Consumer<String> inform,
      Runnable beforePark) {}

  <T> T step(StepCall<T> call) throws InterruptedException;

  /** A sleep, a wait or a call. */
  <T> T await(EntryKind kind, String name, String key, Type type, Supplier<NewEntry.Builder> make)
      throws InterruptedException;

  Optional<ReceivedMessage> receive(List<String> names, Duration timeout)
      throws InterruptedException;

  <O> List<CallOutcome<O>> callAll(String name, String key, CallAll<O> call)
      throws InterruptedException;

  boolean patched(String name, String key, boolean isDeprecated) throws InterruptedException;

  /** Returns or throws what unwinds the handler. */
  RunEnded restart(Object input) throws InterruptedException;

  <T> List<T> all(List<Callable<? extends T>> branches) throws Exception;

  <T> T race(List<Callable<? extends T>> branches) throws Exception;

  /** The answer to a checkpoint that is not to be saved. */
  Optional<Boolean> answerCheckpoint(Object variables);

  /** The handler has thrown this, or returned if it is null. Throws any other outcome. */
  void finish(Throwable thrown) throws Exception;

  /** Interrupts the steps, and drops their results. */
  void stop();

  /** Whether the handler has got to what no earlier call of it has done. */
  boolean isCaughtUp();

  /** Whether the worker unwinds the present thread, and a later call may go on from the journal. */
  boolean isPaused();

  boolean isGivenBack();

  /** Null unless the worker has refused to go on. */
  Exception refusal();

  /** Whether a last failure says nothing against the run, which must then not end or be undone. */
  boolean isCodeAtFault(Throwable failure);
}
