package dev.millrace;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reflection on the application's input and result types, for both versions of Jackson. */
final class Types {
  /** The packages of the annotations that only one version of Jackson reads. */
  static final String JACKSON_2 = "com.fasterxml.jackson.databind.annotation";

  static final String JACKSON_3 = "tools.jackson.databind.annotation";

  private static final ClassValue<Boolean> IS_VALUE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          if (type.isArray() || type.isEnum() || Collection.class.isAssignableFrom(type)) {
            return true;
          }
          if (type.getPackageName().startsWith("java.")) {
            return type.isPrimitive()
                || Number.class.equals(type)
                || Comparable.class.isAssignableFrom(type);
          }
          return membersOf(type)
              .filter(member -> member.isAnnotationPresent(JsonValue.class))
              .map(
                  member ->
                      member instanceof Field field
                          ? field.getType()
                          : ((Method) member).getReturnType())
              .anyMatch(Types::isValue);
        }
      };

  private record Generic(Class<?> raw, List<Type> arguments) implements ParameterizedType {
    @Override
    public Type[] getActualTypeArguments() {
      return arguments.toArray(Type[]::new);
    }

    @Override
    public Type getRawType() {
      return raw;
    }

    @Override
    public Type getOwnerType() {
      return null;
    }

    @Override
    public String toString() {
      return arguments.stream()
          .map(Type::getTypeName)
          .collect(Collectors.joining(", ", raw.getName() + "<", ">"));
    }
  }

  private Types() {}

  static Type generic(Class<?> raw, Type... arguments) {
    return new Generic(raw, List.of(arguments));
  }

  static Class<?> rawOf(Type type) {
    return TypeFactory.rawClass(type);
  }

  /** Whether the type is read from a JSON string, number, boolean or array, and not an object. */
  static boolean isValue(Type type) {
    return IS_VALUE.get(rawOf(type));
  }

  /**
   * Packs a generic type into a {@code Class}, which is all that the record {@link JobRun} can
   * hold. This token is the anonymous subclass of {@code TypeReference}, which retains the type
   * arguments.
   */
  @SuppressWarnings("unchecked")
  static <T> Class<T> tokenOf(TypeReference<T> reference) {
    return (Class<T>)
        (reference.getType() instanceof Class<?> plain ? plain : reference.getClass());
  }

  /** The type that a class or a {@linkplain #tokenOf token} stands for. */
  static Type of(Type token) {
    return token instanceof Class<?> plain && TypeReference.class.isAssignableFrom(plain)
        ? ((ParameterizedType) plain.getGenericSuperclass()).getActualTypeArguments()[0]
        : token;
  }

  /**
   * Whether a class, or one of its fields or methods, has an annotation of one package, and none of
   * the other.
   */
  static boolean isAnnotatedOnlyFor(Class<?> type, String one, String other) {
    return hasAnnotationOf(type, one) && !hasAnnotationOf(type, other);
  }

  private static boolean hasAnnotationOf(Class<?> type, String packageName) {
    return membersOf(type)
        .flatMap(member -> Stream.of(member.getAnnotations()))
        .anyMatch(annotation -> annotation.annotationType().getPackageName().equals(packageName));
  }

  private static Stream<AnnotatedElement> membersOf(Class<?> type) {
    return Stream.<Class<?>>iterate(
            type,
            one -> one != null && !one.getPackageName().startsWith("java."),
            Class::getSuperclass)
        .flatMap(
            one ->
                Stream.<AnnotatedElement[]>of(
                    new AnnotatedElement[] {one},
                    one.getDeclaredFields(),
                    one.getDeclaredMethods()))
        .flatMap(Stream::of);
  }
}
