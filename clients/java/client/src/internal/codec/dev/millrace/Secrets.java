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

/**
 * Collects the values that the payload codec has decrypted for one job ("sealed" values), and
 * redacts them from the job's errors, logs and step names. It also finds them truncated, escaped or
 * in Base64. See "Texts" in docs/reference/codec-format.md.
 */
final class Secrets {
  static final String MARK = "<sealed>";

  /** Shorter values would match by chance. */
  private static final int LENGTH_MIN = 4;

  /** The minimum for a step's result is higher: all of it is sealed, including common words. */
  private static final int RESULT_LENGTH_MIN = 8;

  /** A prefix of this length is redacted too, because a message may quote a truncated value. */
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

  /** Secrets that {@link #areIn} must look for in full, because {@code fragments} lacks them. */
  private final Set<String> whole = new HashSet<>();

  final MatchedKeys keys = new MatchedKeys(this::areIn);

  /** Collects the strings and numbers of a JSON value. An empty name means a step's result. */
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
    // Base64 encodes groups of 3 bytes, so a value within other data has one of three forms. Each
    // form omits the characters at its ends that also depend on the neighbouring bytes.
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

  /** Whether a step name or another identifier seems to contain a sealed value. */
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
