package dev.millrace;

import dev.millrace.contract.v1.CallAllEntry;
import dev.millrace.contract.v1.EntryKind;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.NewEntry;
import java.lang.reflect.Type;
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
 * One use of {@link Job#callAll}: a "fan-out", which starts a child job for each input. It is a
 * single entry of the job's journal, the broker's record from which a replay of the handler gets
 * earlier results. This class splits the inputs into parts that fit into requests, and decodes the
 * children's outcomes.
 *
 * @param <O> the type of a result
 */
final class CallAll<O> {
  static final int CONCURRENCY = 100;
  static final String CHANGED =
      "Its inputs have changed, so the outcomes would belong to others. Make them in a step, or guard the change with job.patched";

  private static final int CONCURRENCY_MAX = 1_000;
  private static final int PART_INPUTS_MAX = 5_000;
  private static final int PART_CHARACTERS_MAX = 1_000_000;
  private static final Pattern ESCAPE = Pattern.compile("\\\\(u.{4}|.)");

  private final Json json;
  private final NewJob<O> job;
  private final List<?> inputs;
  private final int concurrency;

  CallAll(Json json, NewJob<O> job, List<?> inputs, int concurrency) {
    this.json = json;
    this.job = job;
    this.inputs = new ArrayList<>(inputs);
    this.concurrency = concurrency;
  }

  Type resultType() {
    return job.resultType;
  }

  /** Whether the recorded entry has these inputs. A digest of 0 matches any other. */
  boolean fits(JournalEntry entry, int digest) {
    var fanOut = entry.getFanOut();
    return entry.hasFanOut()
        && fanOut.getTotal() == inputs.size()
        && (digest == 0 || fanOut.getDigest() == 0 || digest == fanOut.getDigest());
  }

  CallOutcome<O> outcomeOf(Journal journal, String name, JournalEntry written) {
    var entry = revealed(journal, written);
    return entry.hasFailure()
        ? new CallOutcome<>(null, Entries.errorOf(json, name, entry, null))
        : new CallOutcome<>(Entries.<O>valueOf(journal, entry, job.resultType), null);
  }

  /** Decodes a child's outcome with the job's codec, as if it were the entry of a single call. */
  static JournalEntry revealed(Journal journal, JournalEntry outcome) {
    return journal.revealed(outcome.toBuilder().setKind(EntryKind.ENTRY_KIND_CALL).build());
  }

  List<NewEntry.Builder> parts(int digest) {
    if (concurrency < 1 || concurrency > CONCURRENCY_MAX) {
      throw new IllegalArgumentException(
          "expected a concurrency of 1 to " + CONCURRENCY_MAX + ", but got " + concurrency);
    }
    var part =
        CallAllEntry.newBuilder()
            .setCall(Entries.target(job, null, true))
            .setTotal(inputs.size())
            .setConcurrency(concurrency)
            .setDigest(digest);
    var parts = new ArrayList<NewEntry.Builder>();
    var characters = 0;
    for (var input : inputs) {
      var text = json.encodeCall(input == null ? Map.of() : input, job.keys());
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

  /**
   * The checksum by which a replay notices changed inputs. It is 0 with a codec, because it would
   * let the broker guess encrypted values.
   */
  int digest() {
    if (json.hasCodec()) {
      return 0;
    }
    var sum = new CRC32();
    for (var input : inputs) {
      var text = input == null ? "{}" : Tree.text(canonical(Tree.of(json.write(input))));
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
