package dev.millrace;

import dev.millrace.contract.v1.JournalEntry;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Serializes the result of a durable step for the job's journal, the broker's record of its steps.
 * The handler always gets the result back from that JSON, so this checks that it reads back equal.
 * If the declared type is not enough for that, the exact class is recorded too.
 */
final class StepResults {
  /**
   * The numbers that Jackson may read back as another class, as items or keys of a raw collection.
   */
  private static final List<Class<?>> NUMBERS =
      List.of(
          Long.class,
          Integer.class,
          Short.class,
          Byte.class,
          Float.class,
          BigInteger.class,
          BigDecimal.class);

  /**
   * A result for the journal.
   *
   * @param exactType the class that the declared type leaves open, if it is needed to read the
   *     result; else null
   * @param change how it differs when it is read, or null
   */
  record Written(String text, String exactType, String change) {
    String problem() {
      return "It does not read back equal: "
          + change
          + ". Use a record, a TypeReference for a generic type, @JsonTypeInfo for subclasses, or @JsonIgnore on the field";
    }
  }

  private StepResults() {}

  /** Throws if the value cannot be written, or not be read as its type. */
  static Written of(Json json, Object value, Type type) {
    if (value == null) {
      return new Written("", null, null);
    }
    var isUntyped = Object.class.equals(Types.rawOf(type));
    var isTyped = !(type instanceof Class<?> plain) || isOfApplication(plain);
    var result =
        json.new Result(isTyped ? json.typed(value, type) : value, !isUntyped && !isRaw(type));
    if (isUntyped || fits(result, value, type)) {
      return new Written(result.encoded(), null, null);
    }
    var exact = exactClassOf(value, type);
    if (fits(result, value, narrowed(type, exact))) {
      return new Written(result.encoded(), exact, null);
    }
    var change = Differences.between(value, result.readAs(type));
    return new Written(result.encoded(), null, change);
  }

  /** What the value of an entry is read as. The journal is locked. */
  static Type typeOf(Journal journal, JournalEntry entry, Type declared) {
    return narrowed(declared, journal.note(EntryNames.typeNote(Entries.Id.of(entry))));
  }

  private static boolean fits(Json.Result result, Object value, Type type) {
    try {
      return Differences.between(value, result.readAs(type)) == null;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String exactClassOf(Object value, Type type) {
    if (!isRaw(type)) {
      return value.getClass().getName();
    }
    Collection<?> items = value instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) value;
    return items.stream()
        .filter(Objects::nonNull)
        .map(item -> item.getClass().getName())
        .findFirst()
        .orElse(null);
  }

  /**
   * Applies a recorded class to the declared type. The journal must not pick arbitrary classes, so
   * it may name only a number, or a subclass of a declared class of the application.
   */
  private static Type narrowed(Type type, String exact) {
    if (exact == null || !(type instanceof Class<?> declared)) {
      return type;
    }
    if (isRaw(type)) {
      return NUMBERS.stream()
          .filter(number -> number.getName().equals(exact))
          .<Type>map(
              number ->
                  Map.class.isAssignableFrom(declared)
                      ? Types.generic(declared, number, Object.class)
                      : Types.generic(declared, number))
          .findFirst()
          .orElse(type);
    }
    try {
      var found =
          isOfApplication(declared)
              ? Class.forName(exact, false, Thread.currentThread().getContextClassLoader())
              : declared;
      return declared.isAssignableFrom(found) ? found : type;
    } catch (ClassNotFoundException e) {
      return type;
    }
  }

  private static boolean isRaw(Type type) {
    return type instanceof Class<?> plain
        && !isOfApplication(plain)
        && plain.getTypeParameters().length > 0
        && (Collection.class.isAssignableFrom(plain) || Map.class.isAssignableFrom(plain));
  }

  private static boolean isOfApplication(Class<?> type) {
    return !type.isArray() && !type.getPackageName().matches("javax?\\..*");
  }
}
