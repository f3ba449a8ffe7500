package dev.millrace;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.NumberDeserializers;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * A Jackson module that refuses to cut a fraction in the places that the client cannot see by
 * itself: for a {@link BigInteger}, and inside polymorphic and unwrapped types. The default mapper
 * and the starter for Spring have it; register it in a mapper that you give to the client.
 */
public final class VariablesModule extends SimpleModule {
  private static final long serialVersionUID = 1L;

  /** Makes the module. */
  public VariablesModule() {
    super("millrace-variables");
    setDeserializerModifier(new ExactIntegers());
    addDeserializer(BigInteger.class, new NoFractions());
  }

  private static final class NoFractions extends NumberDeserializers.BigIntegerDeserializer {
    private static final long serialVersionUID = 1L;

    @Override
    public BigInteger deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      new ExactNumbers(parser).refuseFraction();
      return super.deserialize(parser, context);
    }
  }

  private static final class ExactIntegers extends BeanDeserializerModifier {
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
      return primitive != null && INTEGERS.contains(primitive)
          ? new Exact(deserializer)
          : deserializer;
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

  /** Jackson reads values that it has buffered with a parser of its own. */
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

    private static JsonParser exact(JsonParser parser) {
      return parser instanceof ExactNumbers ? parser : new ExactNumbers(parser);
    }
  }
}
