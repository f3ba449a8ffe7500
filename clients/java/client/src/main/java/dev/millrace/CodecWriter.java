package dev.millrace;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Seals and stores one set of values. See "Writing" in the format of the codec. */
final class CodecWriter {
  private final VariableCodec codec;
  private final Subjects subjects;
  private final Contents contents;

  CodecWriter(Subjects subjects) {
    this.codec = subjects.codec;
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
                : write(value, subjectOf(name, value, nearest), nearest, true));
      } catch (CodecException e) {
        throw e.ofVariable(name); // NOPMD - It keeps the cause.
      }
    }
    return written;
  }

  /** A result has no name that could say whether it is secret, so it is sealed as a whole. */
  Object stepResult(Object value) {
    return value == null ? null : write(value, subjects.ofSteps(), null, true);
  }

  /** Null for a value that needs no sealing. */
  private String subjectOf(String name, Object value, Object nearest) {
    return value != null && subjects.isSealed(name) ? subjects.of(name, nearest) : null;
  }

  /** Only a whole variable is stored. */
  private Object write(Object value, String subject, Object nearest, boolean isWhole) {
    var mayStore = isWhole && codec.objects != null;
    if (value instanceof byte[] bytes) {
      return contents
          .write(true, bytes, subject, mayStore && bytes.length > codec.thresholdBytes)
          .tree();
    }
    var sealed = parts(value, nearest);
    if (subject == null && !mayStore) {
      return sealed;
    }
    var payload = Tree.text(sealed).getBytes(StandardCharsets.UTF_8);
    var isStored = mayStore && payload.length > codec.thresholdBytes;
    return subject == null && !isStored
        ? sealed
        : contents.write(false, payload, subject, isStored).tree();
  }

  private Object parts(Object value, Object around) {
    if (value instanceof List<?> items) {
      return items.stream().map(item -> write(item, null, around, false)).toList();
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
          Envelope.escaped(name), write(part, subjectOf(name, part, nearest), nearest, false));
    }
    return written;
  }
}
