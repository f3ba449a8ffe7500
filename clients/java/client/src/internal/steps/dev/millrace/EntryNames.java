package dev.millrace;

import dev.millrace.contract.v1.EntryKind;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.temporal.TemporalAccessor;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;

/**
 * Names the entries of a job's journal, the broker's record of the handler's durable steps, sleeps,
 * waits and calls. An entry is identified by its kind, its name and its occurrence, which counts
 * the uses of that name from 1. The key of a loop's item is part of the name, as in {@code pay[7]},
 * so brokers and codecs need not know about keys.
 *
 * <p>The SDK adds entries of its own, as for undos (the compensations of steps). An "old journal"
 * was begun by an earlier SDK release.
 */
final class EntryNames {
  static final String PATCH = "millrace:patch:";
  static final String RESTART = "millrace:restart";
  static final Entries.Id UNDO = step("millrace:undo", 1);
  static final Entries.Id UNDOING = step("millrace:undoing", 1);
  static final Entries.Id UNDONE = step("millrace:undone", 1);

  private static final String RERUN = "millrace:rerun";
  private static final int LENGTH_MAX = 256;

  /**
   * From this occurrence on, an entry is a "note": data of an SDK or a codec. No handler reaches
   * this number, and every SDK ignores such entries when it checks a replay.
   */
  private static final int NOTE_OCCURRENCE = 1_000_000;

  private EntryNames() {}

  /** Joins a name and a key, which may be null. Throws if either is invalid. */
  static String of(String name, String key) {
    if (!isValid(name)) {
      throw new IllegalArgumentException(
          "expected a name of 1 to " + LENGTH_MAX + " valid characters");
    }
    if (key == null) {
      return name;
    }
    var whole = name + "[" + key + "]";
    if (name.contains("[") || !isValid(whole)) {
      throw new IllegalArgumentException(
          "expected a name without '[' that has at most "
              + (LENGTH_MAX - 2)
              + " valid characters with its key. Use a hash as key");
    }
    return whole;
  }

  /** A name without its key. */
  static String baseOf(String name) {
    var at = name.endsWith("]") ? name.indexOf('[') : -1;
    return at < 0 ? name : name.substring(0, at);
  }

  /** The key of a name in its brackets, or the empty text. */
  static String itemOf(String name) {
    return name.substring(baseOf(name).length());
  }

  private static boolean isValid(String name) {
    return name != null
        && !name.isEmpty()
        && name.length() <= LENGTH_MAX
        && StandardCharsets.UTF_8.newEncoder().canEncode(name);
  }

  /**
   * The text of a key, which must be the same in each replay. Other types are refused, since their
   * text may contain an address, or change with a deployment.
   */
  static String keyText(Object key) {
    if (key instanceof Enum<?> constant) {
      return constant.name();
    }
    var isStable =
        key instanceof CharSequence
            || key instanceof Number
            || key instanceof UUID
            || key instanceof TemporalAccessor;
    if (!isStable || key.toString().isEmpty()) {
      throw JobFailure.permanent(
          "expected a key that is a number, UUID, enum, date or non-empty text. Pass the id of the item");
    }
    return key.toString();
  }

  /** Sorts the names of messages by code point, as all SDKs do. */
  static List<String> sorted(List<String> messages) {
    return List.copyOf(messages).stream()
        .distinct()
        .sorted(Comparator.comparing(name -> name.codePoints().toArray(), Arrays::compare))
        .toList();
  }

  /**
   * The name of the entry that waits for these messages. A hash replaces a list that is too long.
   */
  static String receive(List<String> sorted) {
    var whole = "receive:" + String.join(",", sorted);
    if (whole.length() <= LENGTH_MAX) {
      return of(whole, null);
    }
    try {
      var hash =
          MessageDigest.getInstance("SHA-256").digest(whole.getBytes(StandardCharsets.UTF_8));
      return "receive:#" + HexFormat.of().formatHex(hash);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** In an old journal, says that the step which failed at this position runs again. */
  static Entries.Id rerunMark(int position) {
    return new Entries.Id(EntryKind.ENTRY_KIND_SLEEP, RERUN, position + 1);
  }

  static Entries.Id rerun(String name, int position) {
    return step(suffixed(name, " (rerun)"), position + 1);
  }

  static Entries.Id undo(String name, int position) {
    return step(suffixed(name, " (undo)"), position + 1);
  }

  static Entries.Id undoOfChild(String fanOut, int position, int index) {
    return step(suffixed(fanOut, " (undo " + index + ")"), position + 1);
  }

  static Entries.Id failedUndo(String name, int position) {
    return step(suffixed(name, " (undo failed)"), position + 1);
  }

  /**
   * The note with the Java type of a step's result. A name that must be cut gets a hash, so that it
   * stays unique.
   */
  static Entries.Id typeNote(Entries.Id step) {
    var name = step.name() + " (type)";
    var fitting = isValid(name) ? name : suffixed(name, " (type " + name.hashCode() + ")");
    return step(fitting, NOTE_OCCURRENCE + step.occurrence());
  }

  /** In an old journal, the note with the Java class of the failures of this type. */
  static Entries.Id causeNote(String type) {
    return step(suffixed(type, " (class)"), NOTE_OCCURRENCE + 1);
  }

  /** Whether no handler asks for this entry. */
  static boolean isOptional(Entries.Id id) {
    return id.occurrence() >= NOTE_OCCURRENCE
        || UNDO.equals(id)
        || UNDOING.equals(id)
        || RERUN.equals(id.name());
  }

  private static Entries.Id step(String name, int occurrence) {
    return new Entries.Id(EntryKind.ENTRY_KIND_STEP, name, occurrence);
  }

  private static String suffixed(String name, String suffix) {
    var end = Math.min(name.length(), LENGTH_MAX - suffix.length());
    var cutsPair = end > 0 && Character.isHighSurrogate(name.charAt(end - 1));
    return name.substring(0, cutsPair ? end - 1 : end) + suffix;
  }
}
