package dev.millrace;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Keeps sealed values out of what the broker must match; see "Keys" in the codec's format. */
final class MatchedKeys {
  /** Values beyond these bounds are not looked for. */
  private static final int VALUE_LENGTH_MIN = 4;

  private static final int VALUE_LENGTH_MAX = 256;

  /** A key could contain a shorter value by chance, so that one counts only as the whole key. */
  private static final int PART_LENGTH_MIN = 8;

  private static final Pattern SKIPPED = Pattern.compile("[^\\p{L}\\p{N}]");

  /** The names of values, by the form in which keys are compared with them. */
  private final Map<String, String> names = new ConcurrentHashMap<>();

  private final Predicate<String> isSuspect;

  MatchedKeys(Predicate<String> isSuspect) {
    this.isSuspect = isSuspect;
  }

  /** Notes the values of a tree that will be sealed. */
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

  /** Throws for a certain match if it refuses, and warns of any other. */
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
