package dev.millrace;

import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Wraps and unwraps the result of a run, which the broker always stores as a JSON object. Any other
 * result goes into the member {@code value}. The marker {@code millrace:kind} distinguishes such a
 * wrapper from an object that the handler has returned. See docs/reference/jobs.md.
 */
final class RunResults {
  /** The member that holds a result which is no object. */
  private static final String VALUE = "value";

  /** The marker's name. Its two possible JSON values follow. */
  private static final String KIND = "millrace:kind";

  private static final String NOTHING = "\"nothing\"";
  private static final String ONE_VALUE = "\"value\"";

  private RunResults() {}

  /**
   * Returns the object to store for the JSON of any result. {@code recordsKind} is false only for
   * runs in the old storage format 0, which have no marker.
   */
  static String stored(String result, boolean recordsKind) {
    if (result.startsWith("{")) {
      return result;
    }
    if (!recordsKind) {
      return JsonMembers.text(Map.of(VALUE, result));
    }
    var kind = "null".equals(result) ? NOTHING : ONE_VALUE + ",\"" + VALUE + "\":" + result;
    return "{\"" + KIND + "\":" + kind + "}";
  }

  /**
   * Reads a stored result, and unwraps it. Without the marker, it unwraps only for a type that
   * cannot be read from an object.
   */
  static <T> T read(String stored, Type type, BiFunction<String, Type, Object> reader) {
    return read(stored, type, reader, true);
  }

  /** For variables that may be a result. They stay an object unless the type is a single value. */
  static <T> T readVariables(String stored, Type type, BiFunction<String, Type, Object> reader) {
    return read(stored, type, reader, false);
  }

  @SuppressWarnings("unchecked")
  private static <T> T read(
      String stored, Type type, BiFunction<String, Type, Object> reader, boolean followsKind) {
    if (!Types.isValue(type) && !stored.contains(KIND)) {
      return (T) reader.apply(stored, type);
    }
    var members = JsonMembers.of(stored);
    var kind = members.get(KIND);
    var isRecorded = NOTHING.equals(kind) || ONE_VALUE.equals(kind);
    var text = stored;
    if (isRecorded) {
      members.remove(KIND);
      text = JsonMembers.text(members);
    }
    if (Types.isValue(type) || isRecorded && followsKind) {
      if (members.isEmpty()) {
        return null;
      }
      if (members.keySet().equals(Set.of(VALUE))) {
        var named = reader.apply(text, Types.generic(Map.class, String.class, type));
        return ((Map<String, T>) named).get(VALUE);
      }
    }
    return (T) reader.apply(text, type);
  }
}
