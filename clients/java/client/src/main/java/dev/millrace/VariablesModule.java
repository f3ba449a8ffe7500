package dev.millrace;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.NumberDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.io.IOException;
import java.math.BigInteger;

/**
 * A Jackson module that refuses two silent changes of variables: a future inside a result, whose
 * getters would be written, and a fraction that a {@link BigInteger} would lose. The default mapper
 * and the starter for Spring have it; register it in a mapper that you give to the client.
 */
public final class VariablesModule extends SimpleModule {
  private static final long serialVersionUID = 1L;

  /** Makes the module. */
  public VariablesModule() {
    super("millrace-variables");
    setSerializerModifier(new NoPromises());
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

  private static final class NoPromises extends BeanSerializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
      if (!Futures.isPromise(bean.getBeanClass())) {
        return serializer;
      }
      return new JsonSerializer<>() {
        @Override
        public void serialize(Object value, JsonGenerator json, SerializerProvider provider)
            throws IOException {
          throw JsonMappingException.from(json, Futures.problem(value));
        }
      };
    }
  }
}
