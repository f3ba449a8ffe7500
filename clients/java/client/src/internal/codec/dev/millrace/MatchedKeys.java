package dev.millrace;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Keeps encrypted ("sealed") values from leaking through identifiers. The broker must match ids,
 * correlation keys, tags, error codes and message names ("keys" below), so the payload codec cannot
 * encrypt them. This class checks instead that they contain no sealed value, comparing only letters
 * and digits in lower case. See "Keys" in docs/reference/codec-format.md.
 */
final class MatchedKeys {
  /** Values beyond these bounds are not looked for. */
  private static final int VALUE_LENGTH_MIN = 4;

  private static final int VALUE_LENGTH_MAX = 256;

  /** A key could contain a shorter value by chance, so that one counts only as the whole key. */
  private static final int PART_LENGTH_MIN = 8;

  private static final Pattern SKIPPED = Pattern.compile("[^\\p{L}\\p{N}]");

  /** Maps the normalized form of each sealed value to the name of its variable, for errors. */
  private final Map<String, String> names = new ConcurrentHashMap<>();

  private final Predicate<String> isSuspect;

  MatchedKeys(Predicate<String> isSuspect) {
    this.isSuspect = isSuspect;
  }

  /** Registers as secrets those values of a JSON tree that the codec is going to seal. */
  static void noteSealed(Object tree, String name, Subjects subjects) {
    if (subjects.isSealed(name)) {
      subjects.secrets.add(tree, name);
    } else if (tree instanceof List<?> items) {
      items.forEach(item -> noteSealed(item, name, subjects));
    } else if (tree instanceof Map<?, ?> members) {
      members.forEach((member, part) -> noteSealed(part, (String) member, subjects));
    }
  }

  void add(String value, String name) {
    var form = value.length() > VALUE_LENGTH_MAX ? "" : folded(value);
    if (form.length() >= VALUE_LENGTH_MIN) {
      names.put(form, name);
    }
  }

  /**
   * Throws if a key contains a sealed value and {@code refuses} is set. Otherwise such a key, or
   * one that only seems to contain a secret, causes a warning.
   */
  void check(boolean refuses, String... keys) {
    for (var key : keys) {
      var name = nameIn(folded(key));
      if (name != null && refuses) {
        throw new CodecException(
            CodecException.Failure.MALFORMED,
            "expected no sealed value in an id, key, tag, code or message name, which stays plain,"
                + " but found that of '"
                + name
                + "'. Use an id that is no secret, such as the subject");
      }
      if (name != null || isSuspect.test(key)) {
        CodecWarning.PLAIN_NAME.logOnce();
      }
    }
  }

  private String nameIn(String key) {
    return names.keySet().stream()
        .filter(value -> value.length() < PART_LENGTH_MIN ? key.equals(value) : key.contains(value))
        .findAny()
        .map(names::get)
        .orElse(null);
  }

  private static String folded(String text) {
    return SKIPPED.matcher(text.toLowerCase(Locale.ROOT)).replaceAll("");
  }
}
