package dev.millrace;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;

/**
 * Encrypts ("seals") error messages, log lines and step names with the key of one subject, such as
 * a customer. Each becomes an envelope: the JSON object that holds the ciphertext. See "Sealed
 * texts" in docs/reference/codec-format.md.
 */
final class SealedTexts {
  /** The longest message whose envelope the broker stores in full. A cut one could not be read. */
  static final int MESSAGE_BYTES_MAX = 6_000;

  /** The same for a log line. */
  static final int LINE_BYTES_MAX = 400;

  private final Contents contents;
  private final String subject;

  /** Caches the key by sealing an empty value, because logging must not wait for the key store. */
  SealedTexts(VariableCodec codec, String subject) {
    this.contents = new Contents(codec);
    this.subject = subject;
    contents.write(true, new byte[0], subject, false);
  }

  /** Cuts a text after so many bytes, and returns the JSON of its envelope. */
  synchronized String seal(String text, int bytesMax) {
    var bytes = ByteBuffer.allocate(bytesMax);
    var encoder = StandardCharsets.UTF_8.newEncoder().onMalformedInput(CodingErrorAction.REPLACE);
    encoder.encode(CharBuffer.wrap(text), bytes, true);
    var payload = Arrays.copyOf(bytes.array(), bytes.position());
    return Tree.text(contents.write(true, payload, subject, false).tree());
  }

  static String open(VariableCodec codec, Object envelope) {
    var members = envelope instanceof Map<?, ?> own ? own : Map.of();
    return new String(new Contents(codec).read(Envelope.of(members)), StandardCharsets.UTF_8);
  }
}
