package dev.millrace;

import dev.millrace.contract.v1.NewEntry;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The undo (saga compensation) that a handler has passed to {@code job.call} or {@code
 * job.callAll}. If the calling run is cancelled or fails for good, it runs once for each child job
 * that has completed.
 *
 * @param ofChild gives the code for the child with an index
 * @param discardsFuture whether that code ends with a future that nobody waits for
 * @param <O> the type of a child's result
 */
record CallUndo<O>(IntFunction<Step.Undo<O>> ofChild, boolean discardsFuture) {
  /** Null if {@code undo} is. */
  static <O> CallUndo<O> of(Step.Undo<O> undo) {
    return undo == null ? null : new CallUndo<>(_ -> undo, DiscardedFutures.endsWithOne(undo));
  }

  /** Null if {@code undo} is. */
  static <I, O> CallUndo<O> of(Step.ChildUndo<I, O> undo, List<? extends I> inputs) {
    if (undo == null) {
      return null;
    }
    var own = new ArrayList<I>(inputs);
    return new CallUndo<>(
        index -> (step, result) -> undo.run(step, own.get(index), result),
        DiscardedFutures.endsWithOne(undo));
  }

  /** Marks a new call as having an undo. A {@code callAll} is sent in several parts. */
  List<NewEntry.Builder> marked(List<NewEntry.Builder> parts) {
    if (discardsFuture) {
      throw new IllegalArgumentException(DiscardedFutures.PROBLEM);
    }
    for (var part : parts) {
      var call =
          part.hasCallAll() ? part.getCallAllBuilder().getCallBuilder() : part.getCallBuilder();
      call.setHasUndo(true);
    }
    return parts;
  }

  /** The undo of each child runs like that of a step without options. */
  IntFunction<Tries<?>> asSteps(Journal journal, String jobId, Entries.Id call, Type resultType) {
    return index ->
        new Tries<>(
            journal,
            new StepCall<>(
                call.name(), null, resultType, StepOptions.DEFAULTS, null, ofChild.apply(index)),
            jobId + ":" + call.name() + "#" + index + ":" + call.occurrence());
  }
}
