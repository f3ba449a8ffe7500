package dev.millrace;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.StringWriter;
import java.lang.reflect.Type;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.jsontype.TypeSerializer;

/**
 * Lets a Jackson 3 mapper delegate to Jackson 2 for the tree nodes of Jackson 2, and for classes
 * that have only its databind annotations. Jackson 3 would silently ignore those annotations.
 */
final class Jackson2Types {
  private static final JsonMapping JACKSON_2 = new Jackson2Mapping(Json.defaultMapper());

  private Jackson2Types() {}

  static boolean includes(Class<?> type) {
    return JsonNode.class.isAssignableFrom(type)
        || Types.isAnnotatedOnlyFor(type, Types.JACKSON_2, Types.JACKSON_3);
  }

  static ValueSerializer<Object> writer() {
    return new ValueSerializer<>() {
      @Override
      public void serialize(Object value, JsonGenerator generator, SerializationContext context) {
        try {
          generator.writeRawValue(JACKSON_2.write(value, null, false));
        } catch (JsonMapping.Mismatch e) {
          throw DatabindException.from(generator, e.getMessage(), e);
        }
      }

      @Override
      public void serializeWithType(
          Object value,
          JsonGenerator generator,
          SerializationContext context,
          TypeSerializer types) {
        serialize(value, generator, context);
      }
    };
  }

  static ValueDeserializer<Object> reader(JavaType declared) {
    var type = typeOf(declared);
    return new ValueDeserializer<>() {
      @Override
      public Object deserialize(JsonParser parser, DeserializationContext context) {
        try {
          return JACKSON_2.read(textOf(parser), type, null);
        } catch (JsonMapping.Mismatch e) {
          throw DatabindException.from(parser, e.getMessage(), e);
        }
      }

      @Override
      public Object deserializeWithType(
          JsonParser parser, DeserializationContext context, TypeDeserializer types) {
        return deserialize(parser, context);
      }
    };
  }

  private static String textOf(JsonParser parser) {
    var text = new StringWriter();
    try (var generator = JsonMapper.shared().createGenerator(text)) {
      do {
        generator.copyCurrentEventExact(parser);
      } while (!generator.streamWriteContext().inRoot() && parser.nextToken() != null);
    }
    return text.toString();
  }

  private static Type typeOf(JavaType type) {
    var arguments =
        type.getBindings().getTypeParameters().stream()
            .map(Jackson2Types::typeOf)
            .toArray(Type[]::new);
    return arguments.length == 0
        ? type.getRawClass()
        : Types.generic(type.getRawClass(), arguments);
  }
}
