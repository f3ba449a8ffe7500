package dev.millrace;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Finds secret values in error messages and logs, even after a library has escaped, truncated or
 * spaced them, or changed their case. It compares only ASCII letters and digits ("letters" below),
 * in lower case, and redacts every match with a fragment: 8 consecutive letters of a secret.
 */
final class Fragments {
  /** Matches an escape such as %20 as a unit, so that its digits do not count as letters. */
  private static final Pattern ESCAPE_OR_LETTER =
      Pattern.compile("(?i)%[\\da-f]{2}|\\\\x[\\da-f]{2}|\\\\u[\\da-f]{4}|[\\da-z]");

  /** The length of a fragment. A shorter value of at least LETTERS_MIN is a single fragment. */
  private static final int LETTERS_MAX = 8;

  private static final int LETTERS_MIN = 5;

  /** Longer values are taken for prose, whose fragments would match harmless messages. */
  private static final int VALUE_LETTERS_MAX = 256;

  private static final int FRAGMENTS_MAX = 500_000;

  private final Set<String> known = new HashSet<>();

  /** Adds the fragments of a secret. False if it is too short or too long, or the set is full. */
  boolean add(String value) {
    var letters = lettersAt(value, placesIn(value, VALUE_LETTERS_MAX + 1));
    var count = letters.length();
    if (count < LETTERS_MIN || count > VALUE_LETTERS_MAX || known.size() >= FRAGMENTS_MAX) {
      return false;
    }
    var length = Math.min(count, LETTERS_MAX);
    for (var at = 0; at + length <= count; at++) {
      known.add(letters.substring(at, at + length));
    }
    return true;
  }

  String redact(String text) {
    var places = placesIn(text, known.isEmpty() ? 0 : text.length());
    var letters = lettersAt(text, places);
    var kept = new StringBuilder();
    var from = 0;
    for (var at = 0; at < places.length; at++) {
      for (var end = at + LETTERS_MIN; end <= Math.min(at + LETTERS_MAX, places.length); end++) {
        if (known.contains(letters.substring(at, end))) {
          if (places[at] >= from) {
            kept.append(text, from, places[at]).append(Secrets.MARK);
          }
          from = Math.max(from, places[end - 1] + 1);
        }
      }
    }
    return kept.append(text, from, text.length()).toString();
  }

  private static int[] placesIn(String text, int countMax) {
    var found = ESCAPE_OR_LETTER.matcher(text).results();
    var letters = found.filter(one -> one.end() == one.start() + 1);
    return letters.limit(countMax).mapToInt(MatchResult::start).toArray();
  }

  private static String lettersAt(String text, int... places) {
    var letters = new StringBuilder();
    for (var place : places) {
      letters.append(Character.toLowerCase(text.charAt(place)));
    }
    return letters.toString();
  }
}
