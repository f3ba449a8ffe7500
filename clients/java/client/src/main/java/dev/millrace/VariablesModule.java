package dev.millrace;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * A Jackson module that refuses to cut a fraction, and to read a missing or null primitive as 0.
 * The client adds it to its copy of a mapper. Register it only in a subclass of the mapper that
 * cannot be copied.
 */
public final class VariablesModule extends SimpleModule {
  private static final long serialVersionUID = 1L;

  /** Makes the module. */
  public VariablesModule() {
    super("millrace-variables");
    setDeserializerModifier(new Readers());
  }

  private static final class Readers extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1L;
    private static final Set<Class<?>> INTEGERS =
        Set.of(byte.class, short.class, int.class, long.class);

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> deserializer) {
      var type = bean.getBeanClass();
      if (Types.isAnnotatedOnlyFor(type, Types.JACKSON_3, Types.JACKSON_2)) {
        LoggerFactory.getLogger(VariablesModule.class)
            .warn(
                "{} has annotations of Jackson 3, which this client ignores. Give it a Jackson3Mapping",
                type);
      }
      var primitive = ClassUtil.primitiveType(type);
      var isInteger = type == BigInteger.class || primitive != null && INTEGERS.contains(primitive);
      return Jackson2Primitives.guarded(bean, isInteger ? new Exact(deserializer) : deserializer);
    }

    @Override
    public JsonDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription bean,
        JsonDeserializer<?> deserializer) {
      return INTEGERS.contains(type.getContentType().getRawClass())
          ? new Exact(deserializer)
          : deserializer;
    }
  }

  /**
   * Refuses fractions for an integer type. A check in the outer parser is not enough, because
   * Jackson reads the values that it has buffered with a parser of its own.
   */
  private static final class Exact extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    Exact(JsonDeserializer<?> deserializer) {
      super(deserializer);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> deserializer) {
      return new Exact(deserializer);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return super.deserialize(exact(parser), context);
    }

    @Override
    public Object deserializeWithType(
        JsonParser parser, DeserializationContext context, TypeDeserializer types)
        throws IOException {
      return super.deserializeWithType(exact(parser), context, types);
    }

    private static JsonParser exact(JsonParser parser) throws IOException {
      var exact = parser instanceof ExactNumbers known ? known : new ExactNumbers(parser);
      exact.refuseFraction();
      return exact;
    }
  }
}
