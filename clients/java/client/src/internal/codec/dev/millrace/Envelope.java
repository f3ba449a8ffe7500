package dev.millrace;

import dev.millrace.Tree.Literal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The JSON object with which the payload codec replaces a value that is encrypted ("sealed"),
 * offloaded to the object store ("stored") or binary. Its only member is {@link #MEMBER}. A user's
 * member of that name gets a {@code ~} appended, so that it cannot pass for an envelope. A subject
 * is the owner of a key, such as a customer. See "Envelopes" in docs/reference/codec-format.md.
 *
 * @param seal null unless it is sealed
 * @param data null if it is stored
 * @param reference null unless it is stored
 */
record Envelope(boolean isBytes, Seal seal, byte[] data, Reference reference) {
  static final String MEMBER = "millrace:codec";
  static final Pattern OBJECT_ID = Pattern.compile("[0-9a-f]{32}");
  static final Pattern KEY_ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  static final int CONTENT_BYTES_MAX = 256 * 1024 * 1024;

  private static final int SUBJECT_BYTES_MAX = 256;
  private static final Pattern DIGEST = Pattern.compile("[0-9a-f]{64}");
  private static final Pattern SIZE = Pattern.compile("[0-9]{1,9}");
  private static final Pattern ESCAPABLE = Pattern.compile(MEMBER + "~*");
  private static final Literal VERSION = new Literal("1");

  record Seal(String subject, String key) {}

  record Reference(String object, int size, String sha256) {}

  static String escaped(String name) {
    return name.startsWith(MEMBER) && ESCAPABLE.matcher(name).matches() ? name + "~" : name;
  }

  static String unescaped(String name) {
    return name.endsWith("~") && ESCAPABLE.matcher(name).matches()
        ? name.substring(0, name.length() - 1)
        : name;
  }

  static boolean isSubject(String text) {
    return !text.isEmpty()
        && StandardCharsets.UTF_8.newEncoder().canEncode(text)
        && text.getBytes(StandardCharsets.UTF_8).length <= SUBJECT_BYTES_MAX;
  }

  static String typeOf(boolean isBytes) {
    return isBytes ? "bytes" : "json";
  }

  /** Parses and validates a JSON object that has {@link #MEMBER}. */
  static Envelope of(Map<?, ?> members) {
    if (members.size() > 1 || !(members.get(MEMBER) instanceof Map<?, ?> fields)) {
      throw CodecException.malformed("it is not one object with the name " + MEMBER);
    }
    expect(
        VERSION.equals(fields.get("v")), "its version is not 1; a newer codec may have written it");
    var isBytes = "bytes".equals(fields.get("type"));
    expect(isBytes || "json".equals(fields.get("type")), "its type is unknown");
    var seal = fields.containsKey("subject") || fields.containsKey("key") ? sealOf(fields) : null;
    if (!fields.containsKey("object")) {
      return new Envelope(isBytes, seal, bytesOf(fields.get("data")), null);
    }
    expect(!fields.containsKey("data"), "it has both data and an object");
    var size =
        Integer.parseInt(
            field(fields.get("size") instanceof Literal number ? number.text() : null, SIZE));
    expect(size <= CONTENT_BYTES_MAX, "its size is above the limit");
    var reference =
        new Reference(
            field(fields.get("object"), OBJECT_ID), size, field(fields.get("sha256"), DIGEST));
    return new Envelope(isBytes, seal, null, reference);
  }

  private static Seal sealOf(Map<?, ?> fields) {
    expect(
        fields.get("subject") instanceof String subject && isSubject(subject),
        "its subject is invalid");
    return new Seal((String) fields.get("subject"), field(fields.get("key"), KEY_ID));
  }

  private static String field(Object value, Pattern form) {
    expect(
        value instanceof String text && form.matcher(text).matches(),
        "its key or reference is invalid");
    return (String) value;
  }

  private static byte[] bytesOf(Object data) {
    // Java's decoder does not insist on the padding.
    expect(data instanceof String text && text.length() % 4 == 0, "its data is no Base64");
    try {
      return Base64.getDecoder().decode((String) data);
    } catch (IllegalArgumentException e) {
      throw CodecException.malformed("its data is no Base64"); // NOPMD - The message says all.
    }
  }

  private static void expect(boolean condition, String problem) {
    if (!condition) {
      throw CodecException.malformed(problem);
    }
  }

  Map<String, Object> tree() {
    var fields = new LinkedHashMap<String, Object>();
    fields.put("v", VERSION);
    fields.put("type", typeOf(isBytes));
    if (seal != null) {
      fields.put("subject", seal.subject());
      fields.put("key", seal.key());
    }
    if (reference == null) {
      fields.put("data", data);
    } else {
      fields.put("object", reference.object());
      fields.put("size", reference.size());
      fields.put("sha256", reference.sha256());
    }
    return Map.of(MEMBER, fields);
  }

  /** An object id comes from a variable and becomes part of a path, so this blocks traversal. */
  static String checkedObjectId(String id) {
    if (!OBJECT_ID.matcher(id).matches()) {
      throw CodecException.malformed("its object has no valid id");
    }
    return id;
  }
}
