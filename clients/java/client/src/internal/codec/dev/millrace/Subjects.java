package dev.millrace;

import dev.millrace.CodecException.Failure;
import dev.millrace.Tree.Literal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides which members the payload codec encrypts ("seals"), and with whose key. A subject is the
 * owner of a key, such as a customer, and the subject variable holds its id.
 *
 * <p>In a job, it remembers the names and subjects of the sealed values that have arrived, so that
 * a value which a mapping has renamed is not sent back in plain text. See "The subject" in
 * docs/reference/codec-format.md.
 */
final class Subjects {
  /** The variable in which a job passes its subject to what it calls. No handler sees it. */
  static final String INHERITED = "millrace:subject";

  final VariableCodec codec;
  final Secrets secrets = new Secrets();

  private final Map<String, Set<String>> arrived = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final Set<String> all = new LinkedHashSet<>();

  /** The subject variable of the job as the broker has it, or null. */
  private final Object ofJob;

  /** Takes the variables of a job as the broker has them; outside of a job, none. */
  Subjects(VariableCodec codec, Map<?, ?> variables) {
    this.codec = codec;
    notice("", variables);
    ofJob = codec.subjectName == null ? null : subjectOfJob(variables);
  }

  private Object subjectOfJob(Map<?, ?> variables) {
    var own = variables.get(codec.subjectName);
    var named = own == null || "".equals(own) ? ofPass(variables, codec.subjectName) : own;
    return named == null && all.isEmpty() ? variables.get(INHERITED) : named;
  }

  /**
   * Finds the subject of one iteration of a multi-instance activity, which also sees the list with
   * all other subjects. Lists are therefore ignored. Returns null unless the variables that are
   * objects name exactly one subject.
   */
  private static Object ofPass(Map<?, ?> variables, String name) {
    if (!variables.containsKey("loopCounter")) {
      return null;
    }
    var named = new LinkedHashSet<String>();
    for (var value : variables.values()) {
      if (value instanceof Map<?, ?> members) {
        var fields = members.get(Envelope.MEMBER);
        named.add(
            plainText(fields instanceof Map<?, ?> own ? own.get("subject") : members.get(name)));
      }
    }
    named.removeIf(text -> !Envelope.isSubject(text));
    return named.size() == 1 ? named.iterator().next() : null;
  }

  /** Records the subjects of all sealed values, including those that the handler never reads. */
  private void notice(String name, Object value) {
    if (value instanceof List<?> items) {
      items.forEach(item -> notice(name, item));
    } else if (value instanceof Map<?, ?> members) {
      if (!(members.get(Envelope.MEMBER) instanceof Map<?, ?> fields)) {
        members.forEach((member, part) -> notice(Envelope.unescaped((String) member), part));
      } else if (fields.get("subject") instanceof String subject && Envelope.isSubject(subject)) {
        arrived(name, subject);
      }
    }
  }

  /** Records that a sealed value has arrived. An empty name means the result of a step. */
  synchronized void arrived(String name, String subject) {
    arrived.computeIfAbsent(name, unused -> new LinkedHashSet<>()).add(subject);
    all.add(subject);
  }

  synchronized boolean isSealed(String name) {
    var isNamed = codec.sealedNames.stream().anyMatch(name::equalsIgnoreCase);
    var hasArrived = !name.isEmpty() && arrived.containsKey(name);
    return (isNamed || hasArrived) && !name.equals(codec.subjectName);
  }

  /**
   * Returns the subject for a member that must be sealed. {@code nearest} is the value of the
   * subject variable in the same or the closest enclosing object, or null.
   */
  synchronized String of(String name, Object nearest) {
    if (nearest != null) {
      return textOf(nearest);
    }
    var ofName = arrived.getOrDefault(name, Set.of());
    if (ofName.size() == 1) {
      return ofName.iterator().next();
    }
    if (ofJob == null && all.size() != 1) {
      throw new CodecException(
          Failure.NO_SUBJECT,
          "expected a subject whose key seals '"
              + name
              + "', but there is none. Add the variable '"
              + codec.subjectName
              + "'");
    }
    return ofSteps();
  }

  /**
   * Returns the subject that seals the results of steps, or null. A job with several subjects uses
   * the first, which is safer than not sealing.
   */
  synchronized String ofSteps() {
    return ofJob == null
        ? all.stream().findFirst().orElse(null)
        : textOf(new CodecReader(this).value(ofJob));
  }

  /**
   * The subject that a called job inherits. Null if this job has none, several or an invalid one.
   */
  synchronized String ofCalls() {
    var isClear = ofJob == null ? all.size() == 1 : Envelope.isSubject(plainText(ofJob));
    return isClear ? ofSteps() : null;
  }

  /** The valid subject variable of an object, or null. */
  String namedBy(Object value) {
    var own = value instanceof Map<?, ?> members ? plainText(members.get(codec.subjectName)) : "";
    return Envelope.isSubject(own) ? own : null;
  }

  private static String plainText(Object value) {
    if (value instanceof Literal number && number.text().matches("-?[0-9]+(\\.0+)?")) {
      return number.text().replaceFirst("\\.0+", "");
    }
    return value instanceof String given ? given : "";
  }

  private String textOf(Object value) {
    var text = plainText(value);
    if (!Envelope.isSubject(text)) {
      throw new CodecException(
          Failure.NO_SUBJECT,
          "expected the subject '"
              + codec.subjectName
              + "' to be a whole number or a text of 1 to 256 bytes");
    }
    return text;
  }
}
