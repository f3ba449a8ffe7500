package dev.millrace;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * A generator that loses no value, with any mapper. It refuses an object whose getters say nothing
 * of its content, such as {@code {"parallel":false}} for a stream, unless the mapper has a
 * serializer for it. It also refuses NaN and the infinities, which Jackson would write as strings.
 */
final class WholeValues extends JsonGeneratorDelegate {
  /** By name, because not all of them are on the class path. */
  private static final Set<String> CONTAINERS =
      Set.of(
          "java.util.BitSet",
          "java.util.Optional",
          "java.util.OptionalDouble",
          "java.util.OptionalInt",
          "java.util.OptionalLong",
          "java.util.stream.BaseStream",
          "com.google.common.base.Optional",
          "com.google.common.collect.FluentIterable",
          "com.google.common.collect.Multimap",
          "com.google.common.collect.Table",
          "org.json.JSONArray",
          "org.json.JSONObject",
          "tools.jackson.databind.JsonNode");

  static final List<String> NOT_FINITE = List.of("NaN", "Infinity", "-Infinity");

  static final ClassValue<Boolean> IS_OPAQUE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          // A class of the user that is also a Callable has properties of its own.
          return type.isSynthetic()
              || Futures.isOneOf(type, CONTAINERS)
              || Futures.isPromise(type) && !Callable.class.isAssignableFrom(type);
        }
      };

  private final ObjectMapper mapper;

  WholeValues(JsonGenerator generator, ObjectMapper mapper) {
    super(generator, false);
    this.mapper = mapper;
  }

  @Override
  public void writeStartObject(Object value) throws IOException {
    if (value != null && IS_OPAQUE.get(value.getClass()) && isWrittenAsBean(value.getClass())) {
      throw JsonMappingException.from(this, problem(value));
    }
    super.writeStartObject(value);
  }

  @Override
  public void writeNumber(double value) throws IOException {
    refuseUnlessFinite(value);
    super.writeNumber(value);
  }

  @Override
  public void writeNumber(float value) throws IOException {
    refuseUnlessFinite(value);
    super.writeNumber(value);
  }

  /** Jackson writes other subclasses of Number, such as DoubleAdder, as their text. */
  @Override
  public void writeNumber(String text) throws IOException {
    if (NOT_FINITE.contains(text)) {
      throw JsonMappingException.from(this, notFinite(text));
    }
    super.writeNumber(text);
  }

  @Override
  public void writeArray(double[] values, int offset, int length) throws IOException {
    for (var index = offset; index < offset + length; index++) {
      refuseUnlessFinite(values[index]);
    }
    super.writeArray(values, offset, length);
  }

  private void refuseUnlessFinite(double value) throws JsonMappingException {
    if (!Double.isFinite(value)) {
      throw JsonMappingException.from(this, notFinite(value));
    }
  }

  static String notFinite(Object number) {
    return "JSON has no number " + number + ": use null or a string";
  }

  private boolean isWrittenAsBean(Class<?> type) throws JsonMappingException {
    Object serializer = mapper.getSerializerProviderInstance().findValueSerializer(type);
    return serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer;
  }

  static String problem(Object value) {
    if (Futures.isPromise(value.getClass())) {
      return Futures.problem(value);
    }
    return "a "
        + value.getClass().getName()
        + " would be written without its content: use a plain value, a list or a map, or give the"
        + " mapper a module for it";
  }
}
