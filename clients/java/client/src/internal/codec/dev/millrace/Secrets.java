package dev.millrace;

import dev.millrace.Tree.Literal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Keeps the values that a job has opened out of its texts; see "Texts" in the codec's format. */
final class Secrets {
  static final String MARK = "<sealed>";

  /** Shorter values would match by chance. */
  private static final int LENGTH_MIN = 4;

  /** The result of a step has no name that says it is secret, and often has common words. */
  private static final int RESULT_LENGTH_MIN = 8;

  /** So many characters at its beginning give a value away that was cut. */
  private static final int HEAD_LENGTH = 16;

  /** A value within these bounds is recognized in Base64. */
  private static final int BASE64_BYTES_MIN = 5;

  private static final int BASE64_BYTES_MAX = 256;

  private static final Pattern ESCAPED = Pattern.compile("[\"'\\\\\\p{Cc}]");

  private final Set<String> longestFirst =
      new TreeSet<>(
          Comparator.comparingInt(String::length)
              .reversed()
              .thenComparing(Comparator.naturalOrder()));

  private final Fragments fragments = new Fragments();

  /** The values that keep a name out of the journal, although they have no fragments. */
  private final Set<String> whole = new HashSet<>();

  final MatchedKeys keys = new MatchedKeys(this::areIn);

  /** A value without a name is the result of a step. */
  synchronized void add(Object tree, String name) {
    if (tree instanceof List<?> items) {
      items.forEach(item -> add(item, name));
    } else if (tree instanceof Map<?, ?> members && !members.containsKey(Envelope.MEMBER)) {
      members.values().forEach(member -> add(member, name));
    } else if (tree instanceof Literal literal && !literal.text().matches("true|false")) {
      add(literal.text(), name);
    } else if (tree instanceof String text) {
      addText(text, name);
    }
  }

  private void addText(String text, String name) {
    var least = name.isEmpty() ? RESULT_LENGTH_MIN : LENGTH_MIN;
    if (text.length() >= least) {
      longestFirst.add(text);
      ESCAPED.splitAsStream(text).filter(one -> one.length() >= least).forEach(longestFirst::add);
      if (!name.isEmpty()) {
        keys.add(text, name);
        addPersonal(text);
      }
    }
  }

  private void addPersonal(String text) {
    if (!fragments.add(text)) {
      whole.add(text);
    }
    var length = text.getBytes(StandardCharsets.UTF_8).length;
    if (length < BASE64_BYTES_MIN || length > BASE64_BYTES_MAX) {
      return;
    }
    // For each place in a group of bytes, these are the characters that only the value decides.
    for (var shift = 0; shift < 3; shift++) {
      var bytes = (" ".repeat(shift) + text).getBytes(StandardCharsets.UTF_8);
      for (var alphabet : List.of(Base64.getEncoder(), Base64.getUrlEncoder())) {
        var encoded = alphabet.encodeToString(bytes);
        var form = encoded.substring((shift * 4 + 2) / 3, bytes.length * 4 / 3);
        longestFirst.add(form);
        whole.add(form);
      }
    }
  }

  synchronized boolean isEmpty() {
    return longestFirst.isEmpty();
  }

  /** Whether a name or a key seems to have a sealed value. */
  synchronized boolean areIn(String name) {
    return !fragments.redact(name).equals(name) || whole.stream().anyMatch(name::contains);
  }

  synchronized String redact(String given) {
    var text = given;
    for (var secret : longestFirst) {
      text = text.replace(secret, MARK);
    }
    for (var secret : longestFirst) {
      if (secret.length() > HEAD_LENGTH && text.contains(secret.substring(0, HEAD_LENGTH))) {
        text = withoutBeginnings(text, secret);
      }
    }
    return fragments.redact(text);
  }

  private static String withoutBeginnings(String text, String secret) {
    var parts = text.split(Pattern.quote(secret.substring(0, HEAD_LENGTH)), -1);
    var rest = secret.substring(HEAD_LENGTH).toCharArray();
    for (var index = 1; index < parts.length; index++) {
      var same = Arrays.mismatch(parts[index].toCharArray(), rest);
      parts[index] = same < 0 ? "" : parts[index].substring(same);
    }
    return String.join(MARK, parts);
  }
}
