package dev.millrace;

import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Applies the payload codec to JSON on its way between the mapper and the broker, for a client or
 * for one job. The codec encrypts ("seals") secret values and offloads large ones, and replaces
 * each with an envelope, a small JSON object. Every key belongs to a subject, such as a customer,
 * whose id is in the subject variable.
 */
final class Coding {
  private final VariableCodec codec;
  private final JsonMapping mapper;

  /** What the job has learned about its subjects. Null in a client, where no call shares that. */
  private final Subjects ofJob;

  /**
   * Whether the subject variable was fetched only for the codec, and is hidden from the handler.
   */
  private final boolean hidesSubject;

  final JobTexts texts;

  Coding(VariableCodec codec, JsonMapping mapper) {
    this(codec, mapper, null, false);
  }

  private Coding(VariableCodec codec, JsonMapping mapper, Subjects ofJob, boolean hidesSubject) {
    this.codec = codec;
    this.mapper = mapper;
    this.ofJob = ofJob;
    this.hidesSubject = hidesSubject;
    texts = new JobTexts(subjects());
  }

  Coding forTenant(String tenantId) {
    var owner = new StoreOwner(codec.owner.cluster(), tenantId);
    return new Coding(new VariableCodec(codec, owner), mapper);
  }

  /** Returns the instance for one job. It calls neither the key store nor the object store. */
  Coding forJob(String variables, List<String> declared) {
    var subjects = new Subjects(codec, (Map<?, ?>) treeOf(variables));
    var isAdded = !declared.isEmpty() && codec.subjectName != null;
    return new Coding(codec, mapper, subjects, isAdded && !declared.contains(codec.subjectName));
  }

  List<String> fetched(List<String> declared) {
    if (declared.isEmpty() || codec.subjectName == null) {
      return declared;
    }
    var added = Stream.of(codec.subjectName, Subjects.INHERITED);
    return Stream.concat(declared.stream(), added).distinct().toList();
  }

  /**
   * Adds this job's subject to the encoded input of a job or process that it calls, unless the
   * input names its own. The callee can then seal its values for the same subject.
   */
  String inheriting(String variables) {
    var subject = subjects().ofCalls();
    var members = new LinkedHashMap<Object, Object>((Map<?, ?>) treeOf(variables));
    if (subject == null || subjects().namedBy(members) != null) {
      return variables;
    }
    members.put(Subjects.INHERITED, subject);
    return Tree.text(members);
  }

  String encode(String variables, Binaries binaries, String... keys) {
    if (ofJob == null && variables.contains(JobTexts.ENVELOPE_HEAD)) {
      CodecWarning.ENVELOPE_AS_DATA.logOnce();
    }
    var tree = (Map<?, ?>) Tree.of(variables, binaries);
    checkKeys(tree, keys);
    return Tree.text(new CodecWriter(subjects()).variables(tree));
  }

  /**
   * Seals the JSON of an outbox row. Large values are not offloaded: {@code millrace sweep} cannot
   * see references in rows, and would delete their objects. A row without a plain secret, such as
   * one that is encoded already, is returned unchanged.
   */
  String sealRow(String variables) {
    if (codec.keys == null) {
      return variables;
    }
    var tree = (Map<?, ?>) Tree.of(variables);
    var inline = new Subjects(codec.withoutOffload(), Map.of());
    return hasPlainSecret(tree, "")
        ? Tree.text(new CodecWriter(inline).variables(tree))
        : variables;
  }

  private boolean hasPlainSecret(Object value, String name) {
    if (value == null || value instanceof Map<?, ?> own && own.containsKey(Envelope.MEMBER)) {
      return false;
    }
    if (codec.sealedNames.stream().anyMatch(name::equalsIgnoreCase)) {
      return true;
    }
    return switch (value) {
      case List<?> items -> items.stream().anyMatch(item -> hasPlainSecret(item, ""));
      case Map<?, ?> members ->
          members.entrySet().stream()
              .anyMatch(member -> hasPlainSecret(member.getValue(), (String) member.getKey()));
      default -> false;
    };
  }

  /**
   * Throws or warns if one of {@code keys} (ids, tags and other identifiers that the broker gets in
   * plain text) contains a sealed value of the job or of these variables.
   */
  void checkKeys(Map<?, ?> variables, String... keys) {
    if (codec.keys != null && !Stream.of(keys).allMatch(String::isEmpty)) {
      var subjects = subjects();
      MatchedKeys.noteSealed(variables, "", subjects);
      subjects.secrets.keys.check(true, keys);
    }
  }

  String encodeResult(Object tree) {
    return Tree.text(new CodecWriter(subjects()).stepResult(tree));
  }

  /**
   * Returns the JSON with the envelopes opened in those variables that {@code type} reads.
   *
   * @param binaries collects the binary values; if null, they become Base64
   */
  String decode(String text, Type type, boolean isOfJob, Binaries binaries) {
    var tree = treeOf(text);
    if (isOfJob && hidesSubject) {
      ((Map<?, ?>) tree).remove(codec.subjectName);
    }
    var isWanted = mapper.namesOf(text.contains(Envelope.MEMBER) ? type : Object.class);
    return Tree.text(new CodecReader(subjects()).variables(tree, isWanted), binaries);
  }

  /** Redacts from a message the sealed values that the job has decrypted. */
  String redact(String text) {
    return subjects().secrets.redact(text);
  }

  /** The worker has met an envelope but has no codec. The worker is at fault, not the run. */
  static final class Unopened extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    Unopened(String message) {
      super(message);
    }
  }

  /**
   * For a worker without a codec: throws if {@code type} would read an envelope in this JSON, so
   * that no handler mistakes the envelope for the value.
   */
  static void refuseEnvelopes(JsonMapping mapper, String text, Type type) {
    if (!text.contains(Envelope.MEMBER)) {
      return;
    }
    var tree = treeOf(text);
    var isNamed = tree instanceof Map<?, ?> own && !own.containsKey(Envelope.MEMBER);
    var isRead = mapper.namesOf(isNamed ? type : Object.class);
    for (var member : (isNamed ? (Map<?, ?>) tree : Map.of("result", tree)).entrySet()) {
      if (isRead.test((String) member.getKey()) && hasEnvelope(member.getValue())) {
        throw new Unopened(
            "the value of '"
                + member.getKey()
                + "' is sealed, stored or binary, and only a codec can read it. Give the client one");
      }
    }
  }

  private static boolean hasEnvelope(Object tree) {
    if (tree instanceof Map<?, ?> members) {
      return members.get(Envelope.MEMBER) instanceof Map<?, ?> fields && fields.containsKey("v")
          || members.values().stream().anyMatch(Coding::hasEnvelope);
    }
    return tree instanceof List<?> items && items.stream().anyMatch(Coding::hasEnvelope);
  }

  private static Object treeOf(String text) {
    return Tree.of(text.isBlank() ? "{}" : text);
  }

  private Subjects subjects() {
    return ofJob == null ? new Subjects(codec, Map.of()) : ofJob;
  }
}
