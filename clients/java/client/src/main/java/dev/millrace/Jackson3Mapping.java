package dev.millrace;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.core.Base64Variant;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.util.TokenBuffer;

/**
 * Reads and writes variables with a mapper of Jackson 3, which the application brings.
 *
 * <pre>{@code
 * MillraceClient.builder().mapping(Jackson3Mapping.of(mapper)).build();
 * }</pre>
 */
public final class Jackson3Mapping extends JsonMapping {
  /** A stored text may be longer than Jackson allows by default. */
  private static final JsonFactory LONG_TEXTS =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  private final ObjectMapper mapper;

  private record Typed(Object value, JavaType declared) implements JacksonSerializable {
    @Override
    public void serialize(JsonGenerator generator, SerializationContext context) {
      var type =
          declared.isContainerType()
              ? declared
              : context.constructSpecializedType(declared, value.getClass());
      context.findTypedValueSerializer(type, true).serialize(value, generator, context);
    }

    @Override
    public void serializeWithType(
        JsonGenerator generator, SerializationContext context, TypeSerializer types) {
      serialize(generator, context);
    }
  }

  private Jackson3Mapping(ObjectMapper mapper) {
    super();
    this.mapper = mapper;
  }

  /**
   * Uses a copy of the mapper. As with Jackson 2, it ignores unknown properties and keeps the
   * offsets of times. It refuses to read a missing primitive as 0, to cut a fraction, and to write
   * NaN or an object without properties. Trees of Jackson 2, and classes that have only its
   * databind annotations, are left to Jackson 2.
   */
  public static JsonMapping of(ObjectMapper mapper) {
    return new Jackson3Mapping(
        mapper
            .rebuild()
            .addModule(new Jackson3Module())
            .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .build());
  }

  @Override
  String write(Object value, Binaries binaries, boolean keepsZones) throws Mismatch {
    var writer =
        keepsZones
            ? mapper.writer().with(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            : mapper.writer();
    var written = new StringWriter();
    try (var generator = new Jackson3Finite(writer.createGenerator(written))) {
      writer.writeValue(
          binaries == null ? generator : withPlaceholders(generator, binaries), value);
    } catch (JacksonException e) {
      throw mismatch(e);
    }
    return written.toString();
  }

  private static JsonGenerator withPlaceholders(JsonGenerator generator, Binaries binaries) {
    return new JsonGeneratorDelegate(generator, false) {
      @Override
      public JsonGenerator writeBinary(Base64Variant variant, byte[] data, int offset, int length) {
        return writeString(
            binaries.placeholderOf(Arrays.copyOfRange(data, offset, offset + length)));
      }
    };
  }

  @Override
  <T> T read(String text, Type type, Binaries binaries) throws Mismatch {
    try (var parser =
        new Jackson3Numbers(
            binaries == null ? mapper.createParser(text) : withBytes(text, binaries))) {
      return mapper.readValue(parser, mapper.constructType(type));
    } catch (JacksonException e) {
      throw mismatch(e);
    }
  }

  private JsonParser withBytes(String text, Binaries binaries) {
    var context = mapper._deserializationContext();
    try (var parser = LONG_TEXTS.createParser(context, text);
        var tokens = TokenBuffer.forBuffering(parser, context)) {
      while (parser.nextToken() != null) {
        if (parser.hasToken(JsonToken.VALUE_STRING)
            && binaries.valueOf(parser.getString()) instanceof byte[] bytes) {
          tokens.writeEmbeddedObject(bytes);
        } else {
          tokens.copyCurrentEvent(parser);
        }
      }
      return tokens.asParser(context);
    }
  }

  private static Mismatch mismatch(JacksonException failure) {
    return new Mismatch(
        failure.getPath().stream()
            .map(step -> Mismatch.step(step.getPropertyName(), step.getIndex())),
        failure.getOriginalMessage(),
        failure);
  }

  @Override
  Object typed(Object value, Type declared) {
    return new Typed(value, mapper.constructType(declared));
  }

  @Override
  Predicate<String> namesOf(Type type) {
    var context = mapper._deserializationContext();
    var javaType = mapper.constructType(type);
    try {
      var reader = context.findRootValueDeserializer(javaType);
      if (Jackson3Primitives.unwrapped(reader) instanceof BeanDeserializer bean
          && !bean.getValueInstantiator().canCreateUsingDelegate()) {
        var description = context.introspectBeanDescription(javaType);
        if (description.findAnySetterAccessor() == null
            && description.findProperties().stream().noneMatch(Jackson3Mapping::readsOtherNames)) {
          // The mapper may ignore the case.
          var names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
          bean.properties().forEachRemaining(property -> names.add(property.getName()));
          return names::contains;
        }
      }
      return name -> true;
    } catch (JacksonException e) {
      throw mismatch(e).expected("a type that can be read");
    }
  }

  private static boolean readsOtherNames(BeanPropertyDefinition property) {
    var member = property.getPrimaryMember();
    return member != null
        && Stream.of(JsonUnwrapped.class, JsonAnySetter.class, JsonAlias.class)
            .anyMatch(member::hasAnnotation);
  }
}
