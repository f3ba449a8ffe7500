package dev.millrace;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * Carries the binary values of one JSON document between Jackson and the payload codec, which
 * encrypts and offloads variables. JSON has no binary type, and the codec could not tell Base64
 * from an ordinary string. So each {@code byte[]} stays in this list, and the document gets a
 * placeholder string: a random prefix and the index.
 */
final class Binaries {
  private final List<byte[]> values = new ArrayList<>();

  /**
   * The random prefix, which keeps user data from looking like a placeholder. Made on first use.
   */
  private String mark;

  String placeholderOf(byte[] bytes) {
    if (mark == null) {
      mark = UUID.randomUUID() + ":";
    }
    values.add(bytes);
    return mark + (values.size() - 1);
  }

  /** Returns the bytes for which a placeholder stands, or any other string unchanged. */
  Object valueOf(String text) {
    var isPlaceholder = mark != null && text.startsWith(mark);
    return isPlaceholder ? values.get(Integer.parseInt(text.substring(mark.length()))) : text;
  }

  JsonGenerator around(JsonGenerator generator) {
    return new JsonGeneratorDelegate(generator, false) {
      @Override
      public void writeBinary(Base64Variant variant, byte[] data, int offset, int length)
          throws IOException {
        writeString(placeholderOf(Arrays.copyOfRange(data, offset, offset + length)));
      }

      @Override
      public int writeBinary(Base64Variant variant, InputStream data, int length)
          throws IOException {
        var bytes = length < 0 ? data.readAllBytes() : data.readNBytes(length);
        writeString(placeholderOf(bytes));
        return bytes.length;
      }
    };
  }

  JsonParser around(JsonParser parser) {
    return values.isEmpty() ? parser : new Parser(parser);
  }

  /** Presents a placeholder as an embedded {@code byte[]}, as parsers of binary formats do. */
  private final class Parser extends JsonParserDelegate {
    /** The bytes of the current token, or null if that is no placeholder. */
    private byte[] bytes;

    Parser(JsonParser parser) {
      super(parser);
    }

    private JsonToken arrivedAt(JsonToken token) throws IOException {
      bytes =
          token == JsonToken.VALUE_STRING && valueOf(delegate.getText()) instanceof byte[] found
              ? found
              : null;
      return currentToken();
    }

    @Override
    public JsonToken nextToken() throws IOException {
      return arrivedAt(delegate.nextToken());
    }

    @Override
    public JsonToken nextValue() throws IOException {
      return arrivedAt(delegate.nextValue());
    }

    @Override
    public JsonToken currentToken() {
      return bytes == null ? delegate.currentToken() : JsonToken.VALUE_EMBEDDED_OBJECT;
    }

    @Override
    @SuppressWarnings("deprecation")
    public JsonToken getCurrentToken() {
      return currentToken();
    }

    @Override
    public int currentTokenId() {
      return bytes == null ? delegate.currentTokenId() : currentToken().id();
    }

    @Override
    public boolean hasToken(JsonToken token) {
      return currentToken() == token;
    }

    @Override
    public boolean hasTokenId(int id) {
      return currentTokenId() == id;
    }

    @Override
    public Object getEmbeddedObject() {
      return bytes; // NOPMD - The value is handed over.
    }

    @Override
    public byte[] getBinaryValue(Base64Variant variant) throws IOException {
      return bytes == null ? delegate.getBinaryValue(variant) : bytes;
    }
  }
}
