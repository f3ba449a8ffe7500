package dev.millrace;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads and writes variables. */
final class Json {
  /** Steps of a path that an error shows, at most. That of a cycle has a thousand. */
  private static final int PATH_STEPS_MAX = 20;

  private final ObjectMapper mapper;

  /** Null without a codec. */
  private final Coding coding;

  Json(ObjectMapper mapper) {
    this(mapper, (Coding) null);
  }

  Json(ObjectMapper mapper, VariableCodec codec) {
    this(mapper, codec == null ? null : new Coding(codec, mapper));
  }

  private Json(ObjectMapper mapper, Coding coding) {
    this.mapper = mapper;
    this.coding = coding;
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
    return coding.encode(write(variables, binaries), binaries, keys);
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
      var writer = keepsZones ? mapper.writer(SerializationFeature.WRITE_DATES_WITH_ZONE_ID) : null;
      text =
          JsonMembers.of(write(Map.of("result", value), binaries, writer))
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
          : coding.encodeResult(text.isEmpty() ? null : Tree.of(text, binaries));
    }
  }

  TypeFactory types() {
    return mapper.getTypeFactory();
  }

  /** Writes the variables of a BPMN error for the journal. */
  String encodeAsResult(Object variables) {
    if (coding == null || variables == null) {
      return write(variables);
    }
    var binaries = new Binaries();
    return coding.encodeResult(Tree.of(write(variables, binaries), binaries));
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
      return read(plain, type, binaries);
    } catch (IllegalArgumentException e) {
      // Jackson's message may quote a sealed value, and would reach the broker.
      var place = e.getCause() instanceof JsonMappingException mapping ? pathOf(mapping) : "";
      throw new IllegalArgumentException( // NOPMD - The cause has that message.
          "expected JSON that fits " + type.getTypeName() + ", but '" + place + "' does not");
    }
  }

  /** Writes with the errors of the client. */
  String writeForCall(Object variables, boolean isCoded, String... keys) {
    try {
      return isCoded ? encode(variables, keys) : write(variables);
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
        .addModule(new VariablesModule())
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
    return write(variables, binaries, null);
  }

  /** Without a writer, the mapper writes. */
  private String write(Object variables, Binaries binaries, ObjectWriter writer) {
    if (variables == null) {
      return "";
    }
    if (!(variables instanceof Map) && Futures.isPromise(variables.getClass())) {
      throw new IllegalArgumentException("expected variables, but " + Futures.problem(variables));
    }
    try {
      var written = new StringWriter();
      try (var plain = mapper.createGenerator(written);
          var generator =
              new WholeValues(binaries == null ? plain : binaries.around(plain), mapper)) {
        if (writer == null) {
          mapper.writeValue(generator, variables);
        } else {
          writer.writeValue(generator, variables);
        }
      }
      var text = written.toString();
      if (!text.startsWith("{")) {
        var shown = text.substring(0, Math.min(text.length(), 40));
        throw new IllegalArgumentException(
            "expected variables that are a JSON object, such as a record or a map, but got "
                + shown);
      }
      return escapeLoneSurrogates(text);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "expected variables that can be written as JSON, but " + problem(e), e);
    }
  }

  /** What is wrong, and with which value, such as {@code items[0].price}. */
  private static String problem(IOException failure) {
    var text =
        failure instanceof JsonProcessingException json ? json.getOriginalMessage() : failure;
    if (!(failure instanceof JsonMappingException mapping) || mapping.getPath().isEmpty()) {
      return String.valueOf(text);
    }
    return "at " + pathOf(mapping) + ": " + text;
  }

  private static String pathOf(JsonMappingException mapping) {
    var path =
        mapping.getPath().stream()
            .limit(PATH_STEPS_MAX)
            .map(
                step ->
                    step.getFieldName() == null
                        ? "[" + step.getIndex() + "]"
                        : "." + step.getFieldName())
            .collect(Collectors.joining());
    return path.replaceFirst("^\\.", "");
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

  private JsonParser parserOf(String text, Binaries binaries) throws IOException {
    if (binaries == null) {
      return mapper.createParser(text);
    }
    var parser = Tree.FACTORY.createParser(text);
    parser.setCodec(mapper);
    return binaries.around(parser);
  }

  private <T> T read(String text, Type type, Binaries binaries) {
    try (var parser = new ExactNumbers(parserOf(text, binaries))) {
      return mapper.readValue(parser, mapper.constructType(type));
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "expected JSON that fits " + type.getTypeName() + ", but " + problem(e), e);
    }
  }
}
