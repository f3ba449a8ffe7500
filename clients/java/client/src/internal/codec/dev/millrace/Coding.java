package dev.millrace;

import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Puts a codec between a mapper and the broker, for a client or for one job. */
final class Coding {
  private final VariableCodec codec;
  private final JsonMapping mapper;

  /** Null outside of a job, where each call has its own. */
  private final Subjects ofJob;

  /** The subject variable was fetched only for the codec. */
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

  /** It asks no store. */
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

  /** Adds the subject that a call inherits to its encoded variables. */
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
   * Seals the JSON of an outbox row. Large values stay, because a sweep does not see rows. So does
   * a row that was encoded before.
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

  /** Throws or warns if a key has a sealed value of the job, or of these variables. */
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
   * The plain text of what this type reads.
   *
   * @param binaries null for Base64
   */
  String decode(String text, Type type, boolean isOfJob, Binaries binaries) {
    var tree = treeOf(text);
    if (isOfJob && hidesSubject) {
      ((Map<?, ?>) tree).remove(codec.subjectName);
    }
    var isWanted = mapper.namesOf(text.contains(Envelope.MEMBER) ? type : Object.class);
    return Tree.text(new CodecReader(subjects()).variables(tree, isWanted), binaries);
  }

  /** Takes the sealed values that the job has opened out of a text. */
  String redact(String text) {
    return subjects().secrets.redact(text);
  }

  /** The worker lacks a codec, which says nothing against the run. */
  static final class Unopened extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    Unopened(String message) {
      super(message);
    }
  }

  /** For a worker without a codec: fails if this type would get an envelope of the text. */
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
