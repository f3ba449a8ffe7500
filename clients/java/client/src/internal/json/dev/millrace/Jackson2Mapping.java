package dev.millrace;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.function.Predicate;

/** Reads and writes with a mapper of Jackson 2. */
final class Jackson2Mapping extends JsonMapping {
  private final ObjectMapper mapper;

  private record Typed(Object value, JavaType declared) implements JsonSerializable {
    @Override
    public void serialize(JsonGenerator generator, SerializerProvider provider) throws IOException {
      var type =
          declared.isContainerType()
              ? declared
              : provider.constructSpecializedType(declared, value.getClass());
      provider.findTypedValueSerializer(type, true, null).serialize(value, generator, provider);
    }

    @Override
    public void serializeWithType(
        JsonGenerator generator, SerializerProvider provider, TypeSerializer types)
        throws IOException {
      serialize(generator, provider);
    }
  }

  Jackson2Mapping(ObjectMapper mapper) {
    super();
    this.mapper = guarded(mapper);
  }

  private static ObjectMapper guarded(ObjectMapper mapper) {
    try {
      return mapper
          .copy()
          .registerModule(new VariablesModule())
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
    } catch (IllegalStateException e) {
      // A subclass that does not override copy(). The application's own mapper must not change.
      return mapper;
    }
  }

  @Override
  String write(Object value, Binaries binaries, boolean keepsZones) throws Mismatch {
    var written = new StringWriter();
    try (var plain = mapper.createGenerator(written);
        var generator =
            new WholeValues(binaries == null ? plain : binaries.around(plain), mapper)) {
      if (keepsZones) {
        mapper.writer(SerializationFeature.WRITE_DATES_WITH_ZONE_ID).writeValue(generator, value);
      } else {
        mapper.writeValue(generator, value);
      }
    } catch (IOException e) {
      throw mismatch(e);
    }
    return written.toString();
  }

  @Override
  <T> T read(String text, Type type, Binaries binaries) throws Mismatch {
    try (var parser = new ExactNumbers(parserOf(text, binaries))) {
      return mapper.readValue(parser, mapper.constructType(type));
    } catch (IOException e) {
      throw mismatch(e);
    }
  }

  private JsonParser parserOf(String text, Binaries binaries) throws IOException {
    if (binaries == null) {
      return mapper.createParser(text);
    }
    var parser = Tree.FACTORY.createParser(text);
    parser.setCodec(mapper);
    return binaries.around(parser);
  }

  private static Mismatch mismatch(IOException failure) {
    var path =
        failure instanceof JsonMappingException mapping
            ? mapping.getPath()
            : List.<JsonMappingException.Reference>of();
    return new Mismatch(
        path.stream().map(step -> Mismatch.step(step.getFieldName(), step.getIndex())),
        failure instanceof JsonProcessingException json
            ? json.getOriginalMessage()
            : failure.toString(),
        failure);
  }

  @Override
  Object typed(Object value, Type declared) {
    return new Typed(value, mapper.constructType(declared));
  }

  @Override
  Predicate<String> namesOf(Type type) {
    var config = mapper.getDeserializationConfig();
    var javaType = mapper.constructType(type);
    var context =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(config);
    try {
      var reader = context.findRootValueDeserializer(javaType);
      if (Jackson2Primitives.unwrapped(reader) instanceof BeanDeserializer bean
          && !bean.getValueInstantiator().canCreateUsingDelegate()) {
        var description = config.introspect(javaType);
        if (description.findAnySetterAccessor() == null
            && description.findProperties().stream().noneMatch(Jackson2Mapping::readsOtherNames)) {
          return name -> bean.findProperty(name) != null;
        }
      }
      return name -> true;
    } catch (JsonMappingException e) {
      throw new IllegalArgumentException(
          "expected a type that can be read, but " + e.getOriginalMessage(), e);
    }
  }

  private static boolean readsOtherNames(BeanPropertyDefinition property) {
    var member = property.getPrimaryMember();
    return member != null
        && (member.hasAnnotation(JsonUnwrapped.class) || member.hasAnnotation(JsonAnySetter.class));
  }
}
