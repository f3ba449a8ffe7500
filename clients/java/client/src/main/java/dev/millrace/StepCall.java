package dev.millrace;

import dev.millrace.contract.v1.JournalEntry;
import java.lang.reflect.Type;

/**
 * What a handler has passed to a step.
 *
 * @param key null for none, as is {@code undo}
 * @param dropsFuture its code or undo ends with a future that cannot be awaited
 * @param <T> the type of its result
 */
record StepCall<T>(
    String name,
    String key,
    Type type,
    StepOptions options,
    Step.Code<T> code,
    Step.Undo<T> undo,
    boolean dropsFuture) {
  static <T> StepCall<T> of(
      String name,
      String key,
      Type type,
      StepOptions options,
      Step.Code<T> code,
      Step.Undo<T> undo) {
    return new StepCall<>(name, key, type, options, code, undo, DroppedFutures.isLost(undo));
  }

  static StepCall<Void> ofAction(
      String name, String key, StepOptions options, Step.Action action, Step.Action undo) {
    return new StepCall<>(
        name,
        key,
        Void.class,
        options,
        step -> run(action, step),
        undo == null ? null : (step, nothing) -> run(undo, step),
        DroppedFutures.isLost(action) || DroppedFutures.isLost(undo));
  }

  private static Void run(Step.Action action, Step step) throws Exception {
    if (!DroppedFutures.runAndAwait(action, step)) {
      action.run(step);
    }
    return null;
  }

  void runUndo(Step step, Json json, JournalEntry entry, Type readAs) throws Exception {
    T result = Entries.valueOf(json, entry, readAs, Edition.NONE);
    if (!DroppedFutures.runAndAwait(undo, step, result)) {
      undo.run(step, result);
    }
  }
}
