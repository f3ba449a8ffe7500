package dev.millrace;

import dev.millrace.contract.v1.CallAllEntry;
import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.FanOut;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * One use of {@link Job#callAll}: sends its inputs in parts, and reads its outcomes in pages.
 *
 * @param <O> the type of a result
 */
final class CallAll<O> {
  static final int CONCURRENCY = 100;

  private static final int CONCURRENCY_MAX = 1_000;
  private static final int PART_INPUTS_MAX = 5_000;
  private static final int PART_CHARACTERS_MAX = 1_000_000;
  private static final Pattern ESCAPE = Pattern.compile("\\\\(u.{4}|.)");

  private final Steps steps;
  private final Replay replay;
  private final Journal journal;
  private final NewJob<O> job;
  private final List<?> inputs;
  private final int concurrency;

  CallAll(Steps steps, NewJob<O> job, List<?> inputs, int concurrency) {
    this.steps = steps;
    this.replay = steps.replay;
    this.journal = replay.journal;
    this.job = job;
    this.inputs = new ArrayList<>(inputs);
    this.concurrency = concurrency;
  }

  List<CallOutcome<O>> outcomes(String name, String key) throws InterruptedException {
    int digest = replay.orRefuse(name, this::digest);
    List<JournalEntry> entries;
    journal.lock.lock();
    try {
      var id = steps.begin(EntryKind.ENTRY_KIND_CALL, name, key);
      var entry =
          steps.settle(
              id,
              true,
              use -> replay.past.has(id) ? List.of() : replay.coded(use, () -> parts(digest)));
      if (entry.hasFailure()) {
        throw steps.errorOf(name, entry);
      }
      var fanOut = entry.getFanOut();
      if (!entry.hasFanOut()
          || fanOut.getTotal() != inputs.size()
          || digest != 0 && fanOut.getDigest() != 0 && digest != fanOut.getDigest()) {
        throw replay.checks.stop(
            id.label(),
            "Its inputs have changed, so the outcomes would belong to others. Make them in a step, or guard the change with job.patched");
      }
      entries = read(fanOut);
    } finally {
      journal.lock.unlock();
    }
    return entries.stream().map(entry -> outcomeOf(name, entry)).toList();
  }

  private CallOutcome<O> outcomeOf(String name, JournalEntry written) {
    var entry =
        replay.orRefuse(
            name,
            () -> journal.revealed(written.toBuilder().setKind(EntryKind.ENTRY_KIND_CALL).build()));
    return entry.hasFailure()
        ? new CallOutcome<>(null, steps.errorOf(name, entry))
        : new CallOutcome<>(steps.<O>valueOf(name, entry, job.resultType), null);
  }

  private List<JournalEntry> read(FanOut fanOut) throws InterruptedException {
    replay.holds++;
    try {
      return journal.readOutcomes(fanOut);
    } catch (MillraceException e) {
      throw replay.fail(e);
    } finally {
      replay.holds--;
      replay.touch();
    }
  }

  private List<NewEntry.Builder> parts(int digest) {
    if (concurrency < 1 || concurrency > CONCURRENCY_MAX) {
      throw new IllegalArgumentException(
          "expected a concurrency of 1 to " + CONCURRENCY_MAX + ", but got " + concurrency);
    }
    var part =
        CallAllEntry.newBuilder()
            .setCall(Entries.target(job, null))
            .setTotal(inputs.size())
            .setConcurrency(concurrency)
            .setDigest(digest);
    var parts = new ArrayList<NewEntry.Builder>();
    var characters = 0;
    for (var input : inputs) {
      var text = journal.json.encodeCall(input == null ? Map.of() : input, job.keys());
      if (part.getInputsCount() == PART_INPUTS_MAX
          || characters > 0 && characters + text.length() > PART_CHARACTERS_MAX) {
        parts.add(NewEntry.newBuilder().setCallAll(part.build()));
        part.setOffset(part.getOffset() + part.getInputsCount()).clearInputs();
        characters = 0;
      }
      part.addInputs(text);
      characters += text.length();
    }
    parts.add(NewEntry.newBuilder().setCallAll(part));
    return parts;
  }

  /** A checksum would tell something about sealed values, so there is none with a codec. */
  private int digest() {
    if (journal.json.hasCodec()) {
      return 0;
    }
    var sum = new CRC32();
    for (var input : inputs) {
      var text = input == null ? "{}" : Tree.text(canonical(Tree.of(journal.json.write(input))));
      sum.update((withSmallEscapes(text) + "\n").getBytes(StandardCharsets.UTF_8));
    }
    return (int) sum.getValue();
  }

  /** Jackson writes hexadecimal digits as capitals, and other languages do not. */
  private static String withSmallEscapes(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(found -> Matcher.quoteReplacement(found.group().toLowerCase(Locale.ROOT)));
  }

  /** With sorted keys, and 1.0 as 1, so that other languages get the same text. */
  private static Object canonical(Object tree) {
    if (tree instanceof Map<?, ?> members) {
      var sorted = new TreeMap<Object, Object>();
      members.forEach((name, value) -> sorted.put(name, canonical(value)));
      return sorted;
    }
    if (tree instanceof Tree.Literal literal
        && literal.text().matches("-?[0-9]+\\.[0-9]+(E-[1-6]|E1?[0-9])?")) {
      return new Tree.Literal(new BigDecimal(literal.text()).stripTrailingZeros().toPlainString());
    }
    return tree instanceof List<?> items ? items.stream().map(CallAll::canonical).toList() : tree;
  }
}
