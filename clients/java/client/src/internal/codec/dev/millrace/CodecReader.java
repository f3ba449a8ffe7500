package dev.millrace;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Opens the envelopes in one set of values. See "Reading" in the format of the codec. */
final class CodecReader {
  private final Subjects subjects;
  private final Contents contents;

  CodecReader(Subjects subjects) {
    this.subjects = subjects;
    this.contents = new Contents(subjects.codec);
  }

  /** Reads variables, or the result of a step. Variables that are not wanted stay as they are. */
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
