package dev.millrace;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Reads and writes variables. */
final class Json {
  private final JsonMapping mapper;

  /** Null without a codec. */
  private final Coding coding;

  /** Null unless the values are results of finished work. */
  private final ResultStorage storage;

  Json(ObjectMapper mapper) {
    this(new Jackson2Mapping(mapper), (Coding) null);
  }

  Json(JsonMapping mapper, VariableCodec codec) {
    this(mapper, codec == null ? null : new Coding(codec, mapper));
  }

  private Json(JsonMapping mapper, Coding coding) {
    this(mapper, coding, null);
  }

  private Json(JsonMapping mapper, Coding coding, ResultStorage storage) {
    this.mapper = mapper;
    this.coding = coding;
    this.storage = storage;
  }

  /** For the result of a handler or step. */
  Json storingIn(ResultStorage results) {
    return coding == null ? this : new Json(mapper, coding, results);
  }

  private String stored(Supplier<String> encoding) {
    return storage == null ? encoding.get() : storage.store(encoding);
  }

  boolean hasCodec() {
    return coding != null;
  }

  /** For values of another tenant than the client's. */
  Json forTenant(String tenantId) {
    return coding == null ? this : new Json(mapper, coding.forTenant(tenantId));
  }

  /** For the values of a job that came with these variables, and whose task names those. */
  Json forJob(String variables, List<String> declared) {
    return coding == null ? this : new Json(mapper, coding.forJob(variables, declared));
  }

  /** The variables to fetch for a task that names these. */
  List<String> fetched(List<String> declared) {
    return coding == null ? declared : coding.fetched(declared);
  }

  /** Writes variables through the codec, if there is one. The keys go with them, in plain. */
  String encode(Object variables, String... keys) {
    if (coding != null && variables == null) {
      coding.checkKeys(Map.of(), keys);
    }
    if (coding == null || variables == null) {
      return write(variables);
    }
    var binaries = new Binaries();
    var text = write(variables, binaries);
    return stored(() -> coding.encode(text, binaries, keys));
  }

  /** Writes the variables of a call, with the subject that it inherits. */
  String encodeCall(Object variables, String... keys) {
    return coding == null ? write(variables) : coding.inheriting(encode(variables, keys));
  }

  /**
   * The result of a step as plain JSON. It is written once, since an iterator gives its items only
   * once.
   */
  final class Result {
    private final Binaries binaries = coding == null ? null : new Binaries();
    private final String text;

    /** {@code keepsZones}: a time has its region, which only a typed reader takes off again. */
    Result(Object value, boolean keepsZones) {

      text =
          JsonMembers.of(writeAny(Map.of("result", value), binaries, keepsZones))
              .getOrDefault("result", "");
    }

    Object readAs(Type type) {
      if (text.isEmpty()) {
        return null;
      }
      return coding == null ? read(text, type, null) : readSecret(text, type, binaries);
    }

    /** As the journal gets it. */
    String encoded() {
      return coding == null
          ? text
          : stored(() -> coding.encodeResult(text.isEmpty() ? null : Tree.of(text, binaries)));
    }
  }

  Object typed(Object value, Type declared) {
    return mapper.typed(value, declared);
  }

  /** Writes the result of a run. It is not merged with variables, so any value can get a name. */
  String encodeRunResult(Object result, boolean recordsKind) {
    if (result == null) {
      return recordsKind ? RunResults.stored("null", true) : "";
    }
    var binaries = coding == null ? null : new Binaries();
    var text = writeAny(result, binaries, false);
    var object = RunResults.stored(text, recordsKind);
    return coding == null ? object : stored(() -> coding.encode(object, binaries));
  }

  /** Writes the variables of a BPMN error for the journal. */
  String encodeAsResult(Object variables) {
    if (coding == null || variables == null) {
      return write(variables);
    }
    var binaries = new Binaries();
    var tree = Tree.of(write(variables, binaries), binaries);
    return stored(() -> coding.encodeResult(tree));
  }

  /** Reads a value of the broker, through the codec if there is one. */
  <T> T decode(String text, Type type) {
    return decode(text, type, false);
  }

  <T> T decode(String text, Type type, boolean isOfJob) {
    if (coding == null) {
      Coding.refuseEnvelopes(mapper, text, type);
      return read(text, type);
    }
    var binaries = new Binaries();
    var plain = coding.decode(text, type, isOfJob, binaries);
    return text.contains(Envelope.MEMBER)
        ? readSecret(plain, type, binaries)
        : read(plain, type, binaries);
  }

  private <T> T readSecret(String plain, Type type, Binaries binaries) {
    try {
      return mapper.read(plain, type, binaries);
    } catch (JsonMapping.Mismatch e) {
      // Jackson's message may quote a sealed value, and would reach the broker.
      throw new IllegalArgumentException( // NOPMD - The cause has that message.
          "expected JSON that fits " + type.getTypeName() + ", but '" + e.path + "' does not");
    }
  }

  /** Writes with the errors of the client. */
  String writeForCall(Object variables, boolean isCoded, String... keys) {
    return forCall(() -> isCoded ? encode(variables, keys) : write(variables));
  }

  /** Writes the variables of an outbox row, with the errors of the client. */
  String writeForRow(Object variables) {
    return forCall(() -> coding == null ? write(variables) : coding.sealRow(write(variables)));
  }

  static String forCall(Supplier<String> writer) {
    try {
      return writer.get();
    } catch (IllegalArgumentException e) {
      throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "", e.getMessage(), e);
    } catch (CodecException e) {
      throw MillraceException.unsent(e.code(), "", e.getMessage(), e);
    }
  }

  /** Reads with the errors of the client. */
  <T> T readAnswer(String text, Type type, String method, boolean isCoded) {
    try {
      return isCoded && coding != null ? decode(text, type) : read(text, type);
    } catch (IllegalArgumentException e) {
      throw new MillraceException(ErrorCode.MALFORMED_ANSWER, method, e.getMessage(), e);
    } catch (CodecException e) {
      // The command has taken effect, so it must not be sent again.
      throw new MillraceException(e.code(), method, e.getMessage(), e).limited(false, true);
    }
  }

  /** The variables of a job as plain JSON. */
  String plainText(String variables) {
    if (coding != null) {
      return coding.decode(variables, Object.class, true, null);
    }
    try {
      Coding.refuseEnvelopes(mapper, variables, Object.class);
      return variables;
    } catch (IllegalArgumentException e) {
      throw JobFailure.permanent(e);
    }
  }

  /** Takes the sealed values that a job has opened out of a text for the broker. */
  String redact(String text) {
    return coding == null || text == null ? text : coding.redact(text);
  }

  /** Also cuts and seals the text, if the codec seals texts. */
  String conceal(String text, int bytesMax) {
    return coding == null || text == null ? text : coding.texts.seal(redact(text), bytesMax);
  }

  /** Null without a codec. */
  JobTexts texts() {
    return coding == null ? null : coding.texts;
  }

  /**
   * Finds modules on the class path, such as that for java.time. Its types are written as FEEL
   * reads them, and a time keeps the zone that it has.
   */
  static ObjectMapper defaultMapper() {
    return JsonMapper.builder()
        .findAndAddModules()
        .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
        .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .build();
  }

  /**
   * Writes a record, a map or any other object. Null becomes an empty text, which the gateway reads
   * as an object without members.
   *
   * @throws IllegalArgumentException if it is no JSON object
   */
  String write(Object variables) {
    return write(variables, null);
  }

  private String write(Object variables, Binaries binaries) {
    if (variables == null) {
      return "";
    }
    var text = writeAny(variables, binaries, false);
    if (!text.startsWith("{")) {
      var shown = text.substring(0, Math.min(text.length(), 40));
      throw new IllegalArgumentException(
          "expected variables that are a JSON object, such as a record or a map, but got " + shown);
    }
    return text;
  }

  /** Writes any value. Null becomes an empty text. */
  String writeValue(Object value) {
    return value == null ? "" : writeAny(value, null, false);
  }

  private String writeAny(Object value, Binaries binaries, boolean keepsZones) {
    if (!(value instanceof Map) && Futures.isPromise(value.getClass())) {
      throw new IllegalArgumentException("expected variables, but " + Futures.problem(value));
    }
    try {
      return escapeLoneSurrogates(mapper.write(value, binaries, keepsZones));
    } catch (JsonMapping.Mismatch e) {
      throw e.expected("variables that can be written as JSON");
    }
  }

  /** Half of a character has no UTF-8 and would be sent as "?", but JSON can escape it. */
  static String escapeLoneSurrogates(String text) {
    if (text.codePoints().noneMatch(Json::isSurrogate)) {
      return text;
    }
    return text.codePoints()
        .mapToObj(
            one -> isSurrogate(one) ? "\\u" + Integer.toHexString(one) : Character.toString(one))
        .collect(Collectors.joining());
  }

  private static boolean isSurrogate(int codePoint) {
    return codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE;
  }

  /**
   * Reads a text.
   *
   * @throws IllegalArgumentException if it does not fit the type
   */
  <T> T read(String text, Type type) {
    return read(text.isBlank() ? "{}" : text, type, null);
  }

  private <T> T read(String text, Type type, Binaries binaries) {
    try {
      return mapper.read(text, type, binaries);
    } catch (JsonMapping.Mismatch e) {
      throw e.expected("JSON that fits " + type.getTypeName());
    }
  }
}
