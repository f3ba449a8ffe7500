package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.StepEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.slf4j.MDC;

/**
 * One call of {@link Job#all} or {@link Job#race}, which runs each operand in a thread of its own
 * (a branch). The broker records their durable operations as entries of the job's journal. The
 * branches take turns, and get their results in the journal's order, so a race has the same winner
 * in each replay of the handler.
 *
 * @param <T> the type of their results
 */
final class Operands<T> {
  /** Longest label of an operand. It becomes part of an entry's name, whose length is limited. */
  private static final int LABEL_LENGTH_MAX = 200;

  /** The deepest nesting of races that the broker accepts. */
  private static final int RACE_DEPTH_MAX = 16;

  private final Execution execution;
  private final Journal journal;
  private final Branch parent;
  private final List<Callable<? extends T>> codes;

  /** The name of the race in the journal; null for {@code all}. */
  private final String race;

  private final int beganAfter;
  private final Map<String, String> logContext = MDC.getCopyOfContextMap();
  private final List<Branch> branches = new ArrayList<>();
  private final List<T> results;
  private int missing;
  private Throwable thrown;

  Operands(Execution execution, Branch parent, List<Callable<? extends T>> codes, String race) {
    this.execution = execution;
    this.journal = execution.journal;
    this.parent = parent;
    this.codes = List.copyOf(codes);
    this.race = race;
    beganAfter = execution.given();
    missing = race == null ? codes.size() : 1;
    results = new ArrayList<>(Collections.nCopies(missing, null));
  }

  /** Throws for an invalid race. */
  Operands<T> checked() {
    if (race == null) {
      return this;
    }
    if (codes.isEmpty() || parent.races().size() >= RACE_DEPTH_MAX) {
      throw new IllegalArgumentException(
          "expected at least one branch, and at most " + RACE_DEPTH_MAX + " nested races");
    }
    var labels = new HashSet<String>();
    for (var index = 0; index < codes.size(); index++) {
      if (!labels.add(labelOf(index)) || labelOf(index).length() > LABEL_LENGTH_MAX) {
        throw new IllegalArgumentException(
            "expected different labels of up to " + LABEL_LENGTH_MAX + " characters");
      }
    }
    return this;
  }

  /** The result of each operand, or that of the winner. */
  List<T> run() throws Exception {
    if (missing == 0) {
      return results;
    }
    journal.lock.lock();
    try {
      for (var code : codes) {
        var index = branches.size();
        var branch =
            new Branch(
                parent, isRecorded() ? race : null, formOf(code), journal.lock.newCondition());
        branch.start = () -> work(branch, index);
        branches.add(branch);
      }
      execution.branches.putFirst(branches);
      execution.awaitTurn(parent, null);
    } finally {
      journal.lock.unlock();
    }
    if (thrown != null) {
      throw Futures.rethrown(thrown);
    }
    return results;
  }

  /** Journals of earlier SDK releases do not record races. The order of their entries decides. */
  private boolean isRecorded() {
    return !journal.isOld;
  }

  private Branch.Form formOf(Callable<?> code) {
    if (race == null) {
      return Branch.Form.FUNCTION;
    }
    if (code instanceof Operand<?> operand) {
      return operand.label == null ? Branch.Form.SINGLE : Branch.Form.FUNCTION;
    }
    return Branch.Form.UNDECLARED;
  }

  private String labelOf(int index) {
    return codes.get(index) instanceof Operand<?> operand && operand.label != null
        ? operand.label
        : Integer.toString(index);
  }

  private void work(Branch branch, int index) {
    journal.locked(() -> execution.branches.add(branch, Thread.currentThread()));
    T result = null;
    Throwable failure = null;
    try {
      result = Threads.withLogContext(logContext, codes.get(index));
    } catch (Throwable e) { // NOPMD - The branch that waits for the operands throws it.
      failure = e;
    }
    journal.lock.lock();
    try {
      execution.check(branch);
      end(branch, index, result, failure);
    } catch (RunEnded | InterruptedException ignored) {
      // It has lost, or the execution has ended.
    } finally {
      execution.branches.remove(branch);
      journal.lock.unlock();
    }
  }

  private void end(Branch branch, int index, T result, Throwable failure)
      throws InterruptedException {
    var isDecided = branch.form == Branch.Form.SINGLE && branch.hasOperation;
    // Only these errors decide a race. Any other may not recur in the next attempt.
    var mayWin = failure == null || failure instanceof StepFailed || failure instanceof BpmnError;
    var wins = race != null && (isDecided || mayWin);
    if (wins && !isDecided && isRecorded()) {
      execution.await(endOf(branch, index, failure));
    }
    results.set(race == null ? index : 0, result);
    thrown = failure;
    missing--;
    if (missing == 0 || failure != null) {
      for (var other : branches) {
        other.isDropped = true;
        other.hasLost = wins && !other.equals(branch);
      }
      execution.dropLosers();
      execution.branches.putFirst(List.of(parent));
    }
  }

  /** The entry that says that a function has ended. The first in the journal wins. */
  private Request endOf(Branch branch, int index, Throwable failure) {
    var id = new Entries.Id(EntryKind.ENTRY_KIND_STEP, race + "[" + labelOf(index) + "]", 1);
    var step = StepEntry.newBuilder();
    if (failure != null) {
      // A BPMN error's variables are left out. The entry of the step that threw it has them.
      var bare = failure instanceof BpmnError error ? new BpmnError(error.getCode()) : failure;
      step.setFailure(Entries.failure(journal.json, bare, true).getFailure());
    }
    var request = new Request(branch, id, beganAfter);
    request.decides = true;
    request.parts = List.of(NewEntry.newBuilder().setStep(step));
    return request;
  }
}
