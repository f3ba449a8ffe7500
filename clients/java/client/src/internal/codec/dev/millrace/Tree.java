package dev.millrace;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Parses and writes JSON for the payload codec, which encrypts and offloads variables. A tree
 * consists of maps, lists, strings, {@code byte[]}, literals and null. {@link Binaries} carries
 * each {@code byte[]} beside the document, which has a placeholder string for it.
 */
final class Tree {
  /** An offloaded string may be longer than Jackson allows by default. */
  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  /** A boolean or a number, which keeps its digits. */
  record Literal(String text) {}

  private Tree() {}

  /** Parses a document. The error does not quote it, because it may be secret. */
  static Object of(String text, Binaries binaries) {
    try (var parser = FACTORY.createParser(text)) {
      parser.nextToken();
      var value = valueAt(parser, binaries);
      if (parser.nextToken() != null) {
        throw new JsonParseException(parser, "expected one value");
      }
      return value;
    } catch (IOException e) {
      throw CodecException.malformed("its content is no JSON"); // NOPMD - The cause quotes it.
    }
  }

  static Object of(String text) {
    return of(text, new Binaries());
  }

  private static Object valueAt(JsonParser parser, Binaries binaries) throws IOException {
    var token = parser.currentToken();
    if (token == null) {
      throw new JsonParseException(parser, "expected a value");
    }
    if (token == JsonToken.START_OBJECT) {
      var members = new LinkedHashMap<String, Object>();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        var name = parser.currentName();
        parser.nextToken();
        members.put(name, valueAt(parser, binaries));
      }
      return members;
    }
    if (token == JsonToken.START_ARRAY) {
      var items = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        items.add(valueAt(parser, binaries));
      }
      return items;
    }
    if (token == JsonToken.VALUE_STRING) {
      return binaries.valueOf(parser.getText());
    }
    return token == JsonToken.VALUE_NULL ? null : new Literal(parser.getText());
  }

  /** Without {@code binaries}, a binary value becomes Base64. */
  static String text(Object value, Binaries binaries) {
    var text = new StringWriter();
    try (var generator = FACTORY.createGenerator(text)) {
      write(generator, value, binaries);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "expected a value that can be written as JSON, but " + e.getMessage(), e);
    }
    return Json.escapeLoneSurrogates(text.toString());
  }

  static String text(Object value) {
    return text(value, null);
  }

  private static void write(JsonGenerator generator, Object value, Binaries binaries)
      throws IOException {
    if (value instanceof Map<?, ?> members) {
      generator.writeStartObject();
      for (var member : members.entrySet()) {
        generator.writeFieldName((String) member.getKey());
        write(generator, member.getValue(), binaries);
      }
      generator.writeEndObject();
    } else if (value instanceof List<?> items) {
      generator.writeStartArray();
      for (var item : items) {
        write(generator, item, binaries);
      }
      generator.writeEndArray();
    } else if (value instanceof Literal literal) {
      generator.writeRawValue(literal.text());
    } else if (value instanceof byte[] bytes && binaries != null) {
      generator.writeString(binaries.placeholderOf(bytes));
    } else {
      generator.writeObject(value);
    }
  }
}
