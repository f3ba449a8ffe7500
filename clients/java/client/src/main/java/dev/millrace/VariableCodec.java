package dev.millrace;

import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Moves large variables to an object store, and encrypts ("seals") named ones with a key for each
 * subject, such as a customer. A {@code byte[]} travels as a binary value. The broker sees only an
 * envelope, a small JSON object, in place of each such value. All SDKs share the format.
 *
 * <pre>{@code
 * var codec = VariableCodec.create()
 *     .offload(ObjectStore.folder(Path.of("/mnt/objects")))
 *     .encrypt(SubjectKeyStore.folder(Path.of("/mnt/keys")), "customerId", "iban");
 * var client = MillraceClient.builder().codec(codec).build();
 * }</pre>
 *
 * <p>It is immutable, and safe for use by many threads.
 */
public final class VariableCodec {
  private static final int DEFAULT_THRESHOLD_BYTES = 256 * 1024;

  /** Null without {@link #offload}. */
  final ObjectStore objects;

  final int thresholdBytes;

  /** Both are null without {@link #encrypt}. */
  final SubjectKeyStore keys;

  final String subjectName;
  final Set<String> sealedNames;
  final boolean sealsTexts;
  final StoreOwner owner;

  private VariableCodec(
      ObjectStore objects,
      int thresholdBytes,
      SubjectKeyStore keys,
      String subjectName,
      Set<String> sealedNames,
      boolean sealsTexts) {
    this.objects = objects;
    this.thresholdBytes = thresholdBytes;
    this.keys = keys;
    this.subjectName = subjectName;
    this.sealedNames = sealedNames;
    this.sealsTexts = sealsTexts;
    owner = StoreOwner.UNKNOWN;
  }

  /**
   * A copy that records this cluster and tenant in its stores, to guard against wrong deletions.
   */
  VariableCodec(VariableCodec codec, StoreOwner owner) {
    objects = codec.objects;
    thresholdBytes = codec.thresholdBytes;
    keys = codec.keys;
    subjectName = codec.subjectName;
    sealedNames = codec.sealedNames;
    sealsTexts = codec.sealsTexts;
    this.owner = owner;
  }

  VariableCodec withoutOffload() {
    return new VariableCodec(null, Integer.MAX_VALUE, keys, subjectName, sealedNames, sealsTexts);
  }

  /** A codec that only carries binary values. */
  public static VariableCodec create() {
    return new VariableCodec(null, Integer.MAX_VALUE, null, null, Set.of(), false);
  }

  /** A copy that stores each variable above 256 KiB. */
  public VariableCodec offload(ObjectStore store) {
    return offload(store, DEFAULT_THRESHOLD_BYTES);
  }

  /** A copy that stores each variable above so many bytes. A variable has at most 256 MiB. */
  public VariableCodec offload(ObjectStore store, int aboveBytes) {
    if (aboveBytes < 0) {
      throw new IllegalArgumentException(
          "expected a threshold of 0 or more, but got " + aboveBytes);
    }
    return new VariableCodec(
        Objects.requireNonNull(store), aboveBytes, keys, subjectName, sealedNames, sealsTexts);
  }

  /**
   * A copy that seals each member with one of these names, at any depth and case, with AES-256-GCM.
   *
   * @param subject the variable that says whose key seals a value. It stays readable
   */
  public VariableCodec encrypt(SubjectKeyStore store, String subject, String... variables) {
    var names = Set.copyOf(List.of(variables));
    if (subject.isEmpty() || names.contains(subject)) {
      throw new IllegalArgumentException(
          "expected a subject variable that has a name and is not sealed, but got '"
              + subject
              + "'");
    }
    return new VariableCodec(
        objects, thresholdBytes, Objects.requireNonNull(store), subject, names, sealsTexts);
  }

  /**
   * A copy that seals the error messages, stack traces, log lines and progress of each job with a
   * subject, and the names of its steps, sleeps, waits and calls. Each becomes the envelope of a
   * binary value. By default texts stay readable, and the sealed values that are recognized in them
   * are replaced.
   */
  public VariableCodec sealTexts() {
    return new VariableCodec(objects, thresholdBytes, keys, subjectName, sealedNames, true);
  }

  /**
   * The JSON text of variables as the broker gets them, for {@link MillraceClient#call} or REST.
   *
   * @throws CodecException if a value cannot be sealed or stored
   */
  public String encode(Object variables) {
    return new Json(new Jackson2Mapping(Json.defaultMapper()), this).encode(variables);
  }

  /**
   * Reads the JSON text of variables as the broker has them.
   *
   * @throws CodecException if a value cannot be opened or loaded
   */
  public <T> T decode(String variables, Class<T> type) {
    return new Json(new Jackson2Mapping(Json.defaultMapper()), this).decode(variables, type);
  }
}
