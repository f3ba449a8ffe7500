package dev.millrace;

import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.type.TypeReference;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * A JSON value in a request or a response of {@link MillraceClient#api()}. One that was received
 * can be sent again as it is, and Jackson writes it as the broker has it.
 */
public final class Payload {
  /** What the application has given, if {@code text} is null. */
  final Object given;

  /** The JSON as the broker has sent it; null for a value that the application has given. */
  final String text;

  /** Whether it holds variables, which the codec may have encrypted or offloaded. */
  private final boolean isVariables;

  private final Json json;

  private Payload(Object given, String text, boolean isVariables, Json json) {
    this.given = given;
    this.text = text;
    this.isVariables = isVariables;
    this.json = json;
  }

  /** Wraps a value that the client's mapper will write. Setters do this by themselves. */
  public static Payload of(Object value) {
    return value instanceof Payload payload ? payload : new Payload(value, null, false, null);
  }

  static Payload received(String text, boolean isVariables, Json json) {
    return new Payload(null, text, isVariables, json);
  }

  /**
   * Reads it with the client's mapper and codec. Absent variables are an empty object, and any
   * other absent value is null. A value that the application has given is only cast.
   *
   * @throws MillraceException if it does not fit the type, or the codec cannot open it
   */
  public <T> T as(Class<T> type) {
    return read(type);
  }

  /** The same for a generic type, such as {@code new TypeReference<List<Item>>() {}}. */
  public <T> T as(TypeReference<T> type) {
    return read(type.getType());
  }

  @SuppressWarnings("unchecked")
  private <T> T read(Type type) {
    if (text == null) {
      return (T) given;
    }
    if (isVariables) {
      return RunResults.readVariables(
          text, type, (plain, as) -> json.readAnswer(plain, as, "", true));
    }
    return text.isEmpty() ? null : json.readAnswer(text, type, "", false);
  }

  private record Raw(@JsonValue @JsonRawValue String text) {}

  @JsonValue
  Object forJackson() {
    return text == null ? given : new Raw(text.isEmpty() ? "null" : text);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Payload same
        && Objects.equals(text, same.text)
        && Objects.equals(given, same.given);
  }

  @Override
  public int hashCode() {
    return Objects.hash(text, given);
  }

  /**
   * The JSON text that was received, in which sealed values stay sealed, or else the text of the
   * given value.
   */
  @Override
  public String toString() {
    return text == null ? String.valueOf(given) : text;
  }
}
