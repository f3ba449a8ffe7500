package dev.millrace;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.util.AccessPattern;
import tools.jackson.databind.util.NameTransformer;

/**
 * Makes Jackson 3 refuse a null or missing value for a primitive property, instead of reading it as
 * 0 or false. A missing one is allowed if the class gives it another default, or omits defaults
 * when it is written. This repeats {@link Jackson2Primitives}, because the two versions of Jackson
 * share no deserializer types.
 */
final class Jackson3Primitives {
  private Jackson3Primitives() {}

  static ValueDeserializer<?> guarded(BeanDescription.Supplier type, ValueDeserializer<?> reader) {
    // Asks the deserializer, because a wrapper type may have the description of its primitive.
    if (reader.handledType() != null && reader.handledType().isPrimitive()) {
      return new Primitive(reader, null);
    }
    var hasPrimitives =
        reader instanceof BeanDeserializerBase bean
            && !bean.getValueInstantiator().canCreateUsingDelegate()
            && type.get().findProperties().stream()
                .anyMatch(one -> one.getRawPrimaryType().isPrimitive());
    return hasPrimitives ? new Bean(reader) : reader;
  }

  static ValueDeserializer<?> unwrapped(ValueDeserializer<?> reader) {
    return reader instanceof Bean bean ? bean.getDelegatee() : reader;
  }

  /** The names of the primitive properties read so far in the innermost JSON object. */
  private record Given(Set<String> names) {}

  /** Refuses null, and notes that its property is present. */
  private static final class Primitive extends DelegatingDeserializer {
    /** Null outside of an object. */
    private final String name;

    Primitive(ValueDeserializer<?> reader, String name) {
      super(reader);
      this.name = name;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new Primitive(reader, name);
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      var reader = super.createContextual(context, property).getDelegatee();
      return new Primitive(reader, property == null ? null : property.getName());
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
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
    public Object getNullValue(DeserializationContext context) {
      throw DatabindException.from(context, Primitives.problem(name, handledType(), "null"));
    }

    /** Allows an absent value: a constructor may supply a default, so Bean checks afterwards. */
    @Override
    public Object getAbsentValue(DeserializationContext context) {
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
    /** Cached per class, because one builder can make objects of several classes. */
    private final Map<Class<?>, Map<String, Shown>> shown = new ConcurrentHashMap<>();

    Bean(ValueDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new Bean(reader);
    }

    @Override
    public ValueDeserializer<Object> unwrappingDeserializer(
        DeserializationContext context, NameTransformer names) {
      return new Bean(getDelegatee().unwrappingDeserializer(context, names));
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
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
          throw DatabindException.from(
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
      var description = context.introspectBeanDescription(context.constructType(type));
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
