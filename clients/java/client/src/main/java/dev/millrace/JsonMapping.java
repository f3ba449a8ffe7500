package dev.millrace;

import java.lang.reflect.Type;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the values of an application into JSON and back. {@link Jackson3Mapping#of} makes one. */
public abstract class JsonMapping {
  /** The most segments of a path that an error shows. A cyclic value yields about a thousand. */
  private static final int PATH_STEPS_MAX = 20;

  /** A value cannot be written or read. The message may quote it; the path does not. */
  static final class Mismatch extends Exception {
    private static final long serialVersionUID = 1;

    /** Such as {@code items[0].price}; empty for the value itself. */
    final String path;

    Mismatch(Stream<String> steps, String message, Exception cause) {
      super(message, cause);
      path = steps.limit(PATH_STEPS_MAX).collect(Collectors.joining()).replaceFirst("^\\.", "");
    }

    static String step(String name, int index) {
      return name == null ? "[" + index + "]" : "." + name;
    }

    IllegalArgumentException expected(String what) {
      var place = path.isEmpty() ? "" : "at " + path + ": ";
      return new IllegalArgumentException(
          "expected " + what + ", but " + place + getMessage(), getCause());
    }
  }

  JsonMapping() {
    // Only this package has subclasses.
  }

  /**
   * Writes any value.
   *
   * @param binaries collects the binary values for the payload codec; if null, they become Base64
   * @param keepsZones whether times include their zone id, which only a reader that knows the type
   *     can parse
   */
  abstract String write(Object value, Binaries binaries, boolean keepsZones) throws Mismatch;

  abstract <T> T read(String text, Type type, Binaries binaries) throws Mismatch;

  /** Wraps a value, so that it has the type ids of its declared type also inside a map. */
  abstract Object typed(Object value, Type declared);

  /** Tells which variables a type reads: the properties of a plain record or bean, or else all. */
  abstract Predicate<String> namesOf(Type type);
}
