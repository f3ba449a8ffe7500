package dev.millrace;

import java.lang.reflect.Type;

/**
 * What a handler has passed to a step.
 *
 * @param key null for none, as is {@code undo}
 * @param <T> the type of its result
 */
record StepCall<T>(
    String name, String key, Type type, StepOptions options, Step.Code<T> code, Step.Undo<T> undo) {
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
        undo == null ? null : (step, _) -> undo.run(step));
  }
}
