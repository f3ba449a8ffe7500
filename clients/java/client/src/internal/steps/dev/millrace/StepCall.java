package dev.millrace;

import java.lang.reflect.Type;

/**
 * The arguments of one call of {@code job.step}, a durable step whose result is recorded.
 *
 * @param key names the item of a loop; null for none
 * @param discardsFuture whether its code or its undo (the compensation, which may be null) ends
 *     with a future that nobody waits for
 * @param <T> the type of its result
 */
record StepCall<T>(
    String name,
    String key,
    Type type,
    StepOptions options,
    Step.Code<T> code,
    Step.Undo<T> undo,
    boolean discardsFuture) {
  StepCall(
      String name,
      String key,
      Type type,
      StepOptions options,
      Step.Code<T> code,
      Step.Undo<T> undo) {
    this(name, key, type, options, code, undo, DiscardedFutures.endsWithOne(undo));
  }

  static StepCall<Void> ofAction(
      String name, String key, StepOptions options, Step.Action action, Step.Action undo) {
    return new StepCall<>(
        name,
        key,
        Void.class,
        options,
        step -> {
          action.run(step);
          return null;
        },
        undo == null ? null : (step, _) -> undo.run(step),
        DiscardedFutures.endsWithOne(action) || DiscardedFutures.endsWithOne(undo));
  }
}
