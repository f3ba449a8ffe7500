package dev.millrace;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * A generator that loses no value, with any mapper. It refuses an object whose getters say nothing
 * of its content, such as {@code {"parallel":false}} for a stream, unless the mapper has a
 * serializer for it.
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
