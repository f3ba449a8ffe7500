package dev.millrace;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.util.AccessPattern;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Makes Jackson 2 refuse a null or missing value for a primitive property, instead of reading it as
 * 0 or false. A missing one is allowed if the class gives it another default, or omits defaults
 * when it is written (see {@link Primitives}). Jackson's own feature does not suffice: it knows
 * neither fields and setters nor the defaults of a class.
 */
final class Jackson2Primitives {
  private Jackson2Primitives() {}

  static JsonDeserializer<?> guarded(BeanDescription type, JsonDeserializer<?> reader) {
    // Asks the deserializer, because a wrapper type may have the description of its primitive.
    if (reader.handledType() != null && reader.handledType().isPrimitive()) {
      return new Primitive(reader, null);
    }
    var hasPrimitives =
        reader instanceof BeanDeserializerBase bean
            && !bean.getValueInstantiator().canCreateUsingDelegate()
            && type.findProperties().stream()
                .anyMatch(one -> one.getRawPrimaryType().isPrimitive());
    return hasPrimitives ? new Bean(reader) : reader;
  }

  static JsonDeserializer<?> unwrapped(JsonDeserializer<?> reader) {
    return reader instanceof Bean bean ? bean.getDelegatee() : reader;
  }

  /** The names of the primitive properties read so far in the innermost JSON object. */
  private record Given(Set<String> names) {}

  /** Refuses null, and notes that its property is present. */
  private static final class Primitive extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    /** Null outside of an object. */
    private final String name;

    Primitive(JsonDeserializer<?> reader, String name) {
      super(reader);
      this.name = name;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new Primitive(reader, name);
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) throws JsonMappingException {
      var reader = super.createContextual(context, property).getDelegatee();
      return new Primitive(reader, property == null ? null : property.getName());
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (context.getAttribute(Given.class) instanceof Given given) {
        given.names().add(name);
      }
      return super.deserialize(parser, context);
    }

    @Override
    public AccessPattern getNullAccessPattern() {
      return AccessPattern.DYNAMIC;
    }

    @Override
    public Object getNullValue(DeserializationContext context) throws JsonMappingException {
      throw JsonMappingException.from(context, Primitives.problem(name, handledType(), "null"));
    }

    /** Allows an absent value: a constructor may supply a default, so Bean checks afterwards. */
    @Override
    public Object getAbsentValue(DeserializationContext context) throws JsonMappingException {
      return getEmptyValue(context);
    }
  }

  /**
   * How a property is read from its object, and whether it is omitted from JSON at its default.
   * {@code accessor} is null if it has no getter or field.
   */
  private record Shown(AnnotatedMember accessor, boolean omitsDefault) {}

  /** Checks an object for missing primitives after it was read. */
  private static final class Bean extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    /** Cached per class, because one builder can make objects of several classes. */
    private final transient Map<Class<?>, Map<String, Shown>> shown = new ConcurrentHashMap<>();

    Bean(JsonDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new Bean(reader);
    }

    @Override
    public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer names) {
      return new Bean(getDelegatee().unwrappingDeserializer(names));
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      // A scalar is an object id, or the argument of a factory.
      if (!(getDelegatee() instanceof BeanDeserializerBase bean)
          || parser.hasCurrentToken() && parser.currentToken().isScalarValue()) {
        return super.deserialize(parser, context);
      }
      var outer = context.getAttribute(Given.class);
      var given = new Given(new HashSet<>());
      context.setAttribute(Given.class, given);
      Object value;
      try {
        value = super.deserialize(parser, context);
      } finally {
        context.setAttribute(Given.class, outer);
      }
      for (var all = bean.properties(); value != null && all.hasNext(); ) {
        var property = all.next();
        if (isMissing(property, given, value, context)) {
          var type = property.getType().getRawClass();
          throw JsonMappingException.from(
              context, Primitives.problem(property.getName(), type, "missing"));
        }
      }
      return value;
    }

    private boolean isMissing(
        SettableBeanProperty property, Given given, Object value, DeserializationContext context) {
      // A property with another null provider has @JsonSetter(nulls = ...), and is exempt.
      if (!(property.getNullValueProvider() instanceof Primitive primitive)
          || given.names().contains(primitive.name)
          || property.isIgnorable()
          || property.getInjectableValueId() != null) {
        return false;
      }
      var own =
          shown
              .computeIfAbsent(value.getClass(), type -> shownBy(type, context))
              .getOrDefault(primitive.name, new Shown(null, false));
      return !own.omitsDefault()
          && (own.accessor() == null || Primitives.isUnset(own.accessor().getValue(value)));
    }

    private static Map<String, Shown> shownBy(Class<?> type, DeserializationContext context) {
      var config = context.getConfig();
      var description = config.introspect(context.constructType(type));
      var usual = description.findPropertyInclusion(config.getDefaultPropertyInclusion(type));
      var properties = new HashMap<String, Shown>();
      for (var property : description.findProperties()) {
        if (property.getRawPrimaryType().isPrimitive()) {
          var accessor = property.getAccessor();
          var inclusion = usual;
          if (accessor != null) {
            accessor.fixAccess(false);
            inclusion = usual.withOverrides(property.findInclusion());
          }
          properties.put(
              property.getName(), new Shown(accessor, Primitives.omitsDefault(inclusion)));
        }
      }
      return properties;
    }
  }
}
