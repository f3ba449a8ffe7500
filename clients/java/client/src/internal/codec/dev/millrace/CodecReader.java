package dev.millrace;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The reading half of the payload codec. It replaces each envelope, the JSON object that stands in
 * for an encrypted ("sealed"), offloaded or binary value, with that value.
 *
 * <p>It also records the subject (the owner of the key, such as a customer) and the plain content
 * of each sealed value. The job needs these to seal the value again, and to redact it from errors
 * and logs. See "Reading" in docs/reference/codec-format.md.
 */
final class CodecReader {
  private final Subjects subjects;
  private final Contents contents;

  CodecReader(Subjects subjects) {
    this.subjects = subjects;
    this.contents = new Contents(subjects.codec);
  }

  /**
   * Reads variables, or the result of a durable step. Unwanted variables keep their envelopes,
   * which saves their download and decryption.
   */
  Object variables(Object tree, Predicate<String> isWanted) {
    if (!(tree instanceof Map<?, ?> members) || members.containsKey(Envelope.MEMBER)) {
      return value(tree);
    }
    var read = new LinkedHashMap<String, Object>();
    for (var member : members.entrySet()) {
      var name = Envelope.unescaped((String) member.getKey());
      try {
        read.put(
            name, isWanted.test(name) ? value(member.getValue(), name, false) : member.getValue());
      } catch (CodecException e) {
        throw e.ofVariable(name); // NOPMD - It keeps the cause.
      }
    }
    read.remove(Subjects.INHERITED);
    return read;
  }

  Object value(Object tree) {
    return value(tree, "", false);
  }

  private Object value(Object tree, String name, boolean isInPayload) {
    if (tree instanceof List<?> items) {
      return items.stream().map(item -> value(item, name, isInPayload)).toList();
    }
    if (!(tree instanceof Map<?, ?> members)) {
      return tree;
    }
    if (members.containsKey(Envelope.MEMBER)) {
      return open(Envelope.of(members), name, isInPayload);
    }
    var read = new LinkedHashMap<String, Object>();
    for (var member : members.entrySet()) {
      var own = Envelope.unescaped((String) member.getKey());
      read.put(own, value(member.getValue(), own, isInPayload));
    }
    return read;
  }

  private Object open(Envelope envelope, String name, boolean isInPayload) {
    if (isInPayload && envelope.reference() != null) {
      throw CodecException.malformed("its content has a reference");
    }
    if (envelope.seal() != null) {
      subjects.arrived(name, envelope.seal().subject());
    }
    var payload = contents.read(envelope);
    if (envelope.isBytes()) {
      return payload;
    }
    var tree = Tree.of(new String(payload, StandardCharsets.UTF_8));
    if (envelope.seal() != null) {
      subjects.secrets.add(tree, name);
    }
    return value(tree, name, true);
  }
}
