package dev.millrace;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/** Takes a JSON object apart and joins it again. Each value keeps its text, and so its digits. */
final class JsonMembers {
  private static final JsonFactory FACTORY = new JsonFactory();

  private JsonMembers() {}

  /**
   * The text of each member of an object. An empty text has none.
   *
   * @throws IllegalArgumentException if it is no JSON
   */
  static Map<String, String> of(String object) {
    var members = new LinkedHashMap<String, String>();
    try (var parser = FACTORY.createParser(object.toCharArray())) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        var name = parser.currentName();
        parser.nextToken();
        var start = (int) parser.currentTokenLocation().getCharOffset();
        parser.skipChildren().finishToken();
        members.put(name, object.substring(start, (int) parser.currentLocation().getCharOffset()));
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("expected a JSON object, but " + e.getMessage(), e);
    }
    return members;
  }

  static String text(Map<String, String> members) {
    var text = new StringJoiner(",", "{", "}");
    var encoder = JsonStringEncoder.getInstance();
    members.forEach(
        (name, value) -> text.add('"' + new String(encoder.quoteAsString(name)) + "\":" + value));
    return text.toString();
  }
}
