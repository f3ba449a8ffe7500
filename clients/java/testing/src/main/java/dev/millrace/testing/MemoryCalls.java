package dev.millrace.testing;

import dev.millrace.contract.v1.CallAllEntry;
import dev.millrace.contract.v1.CallEntry;
import dev.millrace.contract.v1.EnqueueJobRequest;
import dev.millrace.contract.v1.FanOut;
import dev.millrace.contract.v1.JobOptions;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.ReadOutcomesRequest;
import dev.millrace.contract.v1.ReadOutcomesResponse;
import dev.millrace.contract.v1.RunTags;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * The runs that the entries of a {@link MemoryJournal} have called. Those of a fan-out all start at
 * once.
 */
final class MemoryCalls {
  private final MemoryRuns runs;
  private final BiConsumer<JournalEntry, JournalEntry> settle;

  /** By the id of their entry, as are the inputs. */
  private final Map<JournalEntry, List<MemoryRun>> called = new HashMap<>();

  private final Map<JournalEntry, List<String>> inputs = new HashMap<>();
  private final List<SortedMap<Integer, JournalEntry>> fanOuts = new ArrayList<>();

  MemoryCalls(MemoryRuns runs, BiConsumer<JournalEntry, JournalEntry> settle) {
    this.runs = runs;
    this.settle = settle;
  }

  void start(JournalEntry id, CallEntry call) {
    called.put(
        id,
        List.of(runs.start(requestOf(call, call.getVariables()), end -> settle.accept(id, end))));
  }

  /** Returns whether all inputs have come. */
  boolean addPart(JournalEntry id, CallAllEntry part) {
    var all = inputs.computeIfAbsent(id, key -> new ArrayList<>());
    all.subList(part.getOffset(), all.size()).clear();
    all.addAll(part.getInputsList());
    return all.size() == part.getTotal();
  }

  void startAll(JournalEntry id, CallAllEntry call) {
    var ends = new TreeMap<Integer, JournalEntry>();
    fanOuts.add(ends);
    var fanOut =
        FanOut.newBuilder()
            .setNumber(fanOuts.size())
            .setTotal(call.getTotal())
            .setDigest(call.getDigest());
    Runnable settleIfWhole =
        () -> {
          if (ends.size() == call.getTotal()) {
            settle.accept(id, JournalEntry.newBuilder().setFanOut(fanOut).build());
          }
        };
    var started = new ArrayList<MemoryRun>();
    for (var input : inputs.remove(id)) {
      var place = started.size();
      started.add(
          runs.start(
              requestOf(call.getCall(), input),
              end -> {
                ends.put(place, end);
                settleIfWhole.run();
              }));
    }
    called.put(id, started);
    settleIfWhole.run();
  }

  ReadOutcomesResponse outcomes(ReadOutcomesRequest request) {
    return ReadOutcomesResponse.newBuilder()
        .addAllOutcomes(fanOuts.get(request.getFanOut() - 1).tailMap(request.getOffset()).values())
        .build();
  }

  void cancel(JournalEntry id) {
    called.getOrDefault(id, List.of()).forEach(MemoryRun::cancel);
  }

  Optional<String> incident() {
    return called.values().stream()
        .flatMap(List::stream)
        .flatMap(run -> run.incident().stream())
        .findFirst();
  }

  private static EnqueueJobRequest requestOf(CallEntry call, String input) {
    var options =
        JobOptions.newBuilder()
            .setAttempts(call.getAttempts())
            .setBackoffFromMs(call.getBackoffFromMs())
            .setBackoffToMs(call.getBackoffToMs())
            .setFailWhenExhausted(call.getFailWhenExhausted());
    // Only one of the two targets is set.
    return EnqueueJobRequest.newBuilder()
        .setType(call.getJobType() + call.getProcessId())
        .setVariables(input)
        .setOptions(options)
        .setDelayMs(call.getDelayMs())
        .setAtMs(call.getAtMs())
        .setTags(RunTags.newBuilder().addAllValues(call.getTags().getValuesList()))
        .build();
  }
}
