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
  /** Code without a result, as a step or as an undo. */
  record OfAction(Step.Action action) implements Step.Code<Void>, Step.Undo<Void> {
    @Override
    public Void run(Step step) throws Exception {
      action.run(step);
      return null;
    }

    @Override
    public void run(Step step, Void nothing) throws Exception {
      action.run(step);
    }
  }

  static StepCall<Void> ofAction(
      String name, String key, StepOptions options, Step.Action action, Step.Action undo) {
    return new StepCall<>(
        name,
        key,
        Void.class,
        options,
        new OfAction(action),
        undo == null ? null : new OfAction(undo));
  }
}
