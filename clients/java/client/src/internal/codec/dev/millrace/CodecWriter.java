package dev.millrace;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The writing half of the payload codec. It encrypts ("seals") the members that have a secret name,
 * and offloads ("stores") large values to the object store. An envelope, a small JSON object,
 * replaces each such value.
 *
 * <p>A value is sealed with the key of its subject, such as a customer, whose id is in the subject
 * variable. {@code nearest} is that variable's value in the same or the closest enclosing object.
 * See "Writing" in docs/reference/codec-format.md.
 */
final class CodecWriter {
  /** A longer list is stored as one object, because an object per item would take too long. */
  private static final int STORED_ITEMS_MAX = 1_000;

  /** A list has large items if this many items of average size exceed the threshold. */
  private static final int LARGE_ITEMS = 16;

  private static final long NEVER_STORED = Long.MAX_VALUE;

  private final long thresholdBytes;
  private final VariableCodec codec;
  private final Subjects subjects;
  private final Contents contents;

  CodecWriter(Subjects subjects) {
    this.codec = subjects.codec;
    this.thresholdBytes = codec.objects == null ? NEVER_STORED : codec.thresholdBytes;
    this.subjects = subjects;
    this.contents = new Contents(codec);
  }

  Map<String, Object> variables(Map<?, ?> variables) {
    var nearest = variables.get(codec.subjectName);
    var written = new LinkedHashMap<String, Object>();
    for (var variable : variables.entrySet()) {
      var name = (String) variable.getKey();
      var value = variable.getValue();
      try {
        var isKept = value == null || name.equals(codec.subjectName);
        written.put(
            Envelope.escaped(name),
            isKept
                ? parts(value, null)
                : variable(value, subjectOf(name, value, nearest), nearest));
      } catch (CodecException e) {
        throw e.ofVariable(name); // NOPMD - It keeps the cause.
      }
    }
    return written;
  }

  /**
   * A step's result has no name that could mark it as secret, so all of it is sealed if the job has
   * a subject.
   */
  Object stepResult(Object value) {
    if (value == null) {
      return null;
    }
    var ofJob = subjects.ofSteps();
    var own = ofJob == null ? null : subjects.namedBy(value);
    if (ofJob != null && own == null && subjects.ofCalls() == null) {
      CodecWarning.UNCLEAR_SUBJECT.logOnce();
    }
    return write(value, own == null ? ofJob : own, null, thresholdBytes);
  }

  /** Returns the subject whose key seals this member, or null if it needs no sealing. */
  private String subjectOf(String name, Object value, Object nearest) {
    return value != null && subjects.isSealed(name) ? subjects.of(name, nearest) : null;
  }

  /**
   * Writes one variable. A list of large items is stored item by item, so that the broker still
   * sees a list, over which a multi-instance activity can iterate.
   */
  private Object variable(Object value, String subject, Object nearest) {
    if (subject == null
        && codec.objects != null
        && value instanceof List<?> items
        && !items.isEmpty()
        && items.size() <= STORED_ITEMS_MAX) {
      var sealed = parts(value, nearest);
      long bytes = Tree.text(sealed).getBytes(StandardCharsets.UTF_8).length;
      if (bytes <= thresholdBytes) {
        return sealed;
      }
      if (bytes * LARGE_ITEMS > thresholdBytes * items.size()) {
        var bytesMax = thresholdBytes / items.size();
        return items.stream()
            .map(item -> item == null ? null : write(item, null, nearest, bytesMax))
            .toList();
      }
    }
    return write(value, subject, nearest, thresholdBytes);
  }

  /** Seals the value if there is a subject, and stores it if it exceeds {@code bytesMax}. */
  private Object write(Object value, String subject, Object nearest, long bytesMax) {
    if (value instanceof byte[] bytes) {
      return contents.write(true, bytes, subject, bytes.length > bytesMax).tree();
    }
    var sealed = parts(value, nearest);
    if (subject == null && bytesMax == NEVER_STORED) {
      return sealed;
    }
    var payload = Tree.text(sealed).getBytes(StandardCharsets.UTF_8);
    var isStored = payload.length > bytesMax;
    return subject == null && !isStored
        ? sealed
        : contents.write(false, payload, subject, isStored).tree();
  }

  private Object parts(Object value, Object around) {
    if (value instanceof List<?> items) {
      return items.stream().map(item -> write(item, null, around, NEVER_STORED)).toList();
    }
    if (!(value instanceof Map<?, ?> members)) {
      return value;
    }
    var own = members.get(codec.subjectName);
    var nearest = own == null ? around : own;
    var written = new LinkedHashMap<String, Object>();
    for (var member : members.entrySet()) {
      var name = (String) member.getKey();
      var part = member.getValue();
      written.put(
          Envelope.escaped(name),
          write(part, subjectOf(name, part, nearest), nearest, NEVER_STORED));
    }
    return written;
  }
}
