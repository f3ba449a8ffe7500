package dev.millrace;

import java.lang.reflect.Type;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/** The result of a run, which the broker keeps as an object: see docs/reference/jobs.md. */
final class RunResults {
  /** The member that holds a result which is no object. */
  private static final String VALUE = "value";

  /** The member that records a result as nothing or one value, and its two texts. */
  private static final String KIND = "millrace:kind";

  private static final String NOTHING = "\"nothing\"";
  private static final String ONE_VALUE = "\"value\"";

  private RunResults() {}

  /**
   * The object for the JSON text of any result. Only a run of format 0 does not record its kind.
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

  /** Undoes that with {@code reader}. Without the record, the type decides. */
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
