package dev.millrace;

import java.lang.reflect.Type;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns the values of an application into JSON and back. {@link Jackson3Mapping#of} makes one. */
public abstract class JsonMapping {
  /** Steps of a path that an error shows, at most. That of a cycle has a thousand. */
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
   * @param binaries null for Base64
   * @param keepsZones a time has its region, which only a typed reader takes off again
   */
  abstract String write(Object value, Binaries binaries, boolean keepsZones) throws Mismatch;

  abstract <T> T read(String text, Type type, Binaries binaries) throws Mismatch;

  /** Wraps a value, so that it has the type ids of its declared type also inside a map. */
  abstract Object typed(Object value, Type declared);

  /** The properties of a plain record or bean. Any other type may read all names. */
  abstract Predicate<String> namesOf(Type type);
}
