package dev.millrace;

import java.lang.reflect.Type;

/**
 * What a handler has passed to a step.
 *
 * @param key null for none, as is {@code undo}
 * @param discardsFuture whether its code or undo ends with a future that nobody gets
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
