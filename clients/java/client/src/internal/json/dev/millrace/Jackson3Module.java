package dev.millrace;

import java.math.BigInteger;
import java.util.Set;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.type.ArrayType;

/**
 * Keeps a Jackson 3 mapper from silently losing data. It refuses to read a fraction into an integer
 * or a missing primitive as 0, and to write an object whose getters do not show its content, such
 * as a stream or a future. Classes written for Jackson 2 are delegated to that. {@link
 * VariablesModule} and {@link WholeValues} have these rules for Jackson 2.
 */
final class Jackson3Module extends SimpleModule {
  private static final long serialVersionUID = 1;
  private static final Set<Class<?>> INTEGERS =
      Set.of(
          byte.class,
          short.class,
          int.class,
          long.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          BigInteger.class);

  Jackson3Module() {
    super("millrace-variables");
    setDeserializerModifier(new Readers());
    setSerializerModifier(new Writers());
  }

  private static final class Readers extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> reader) {
      if (Jackson2Types.includes(bean.getBeanClass())) {
        return Jackson2Types.reader(bean.getType());
      }
      var isInteger = INTEGERS.contains(bean.getBeanClass());
      return Jackson3Primitives.guarded(bean, isInteger ? new Exact(reader) : reader);
    }

    @Override
    public ValueDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> reader) {
      return INTEGERS.contains(type.getContentType().getRawClass()) ? new Exact(reader) : reader;
    }
  }

  /**
   * Refuses fractions for an integer type. A check in the outer parser is not enough, because
   * Jackson reads the values that it has buffered with a parser of its own.
   */
  private static final class Exact extends DelegatingDeserializer {
    Exact(ValueDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new Exact(reader);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      return super.deserialize(checked(parser), context);
    }

    @Override
    public Object deserializeWithType(
        JsonParser parser, DeserializationContext context, TypeDeserializer types) {
      return super.deserializeWithType(checked(parser), context, types);
    }

    private static JsonParser checked(JsonParser parser) {
      var exact = new Jackson3Numbers(parser);
      exact.refuseFraction();
      return exact;
    }
  }

  private static final class Writers extends ValueSerializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public ValueSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> writer) {
      if (Jackson2Types.includes(bean.getBeanClass())) {
        return Jackson2Types.writer();
      }
      var isBean = writer instanceof BeanSerializerBase || writer instanceof UnknownSerializer;
      if (!isBean || !WholeValues.IS_OPAQUE.get(bean.getBeanClass())) {
        return writer;
      }
      return new ValueSerializer<>() {
        @Override
        public void serialize(Object value, JsonGenerator generator, SerializationContext context) {
          throw DatabindException.from(generator, WholeValues.problem(value));
        }
      };
    }
  }
}
