package dev.millrace;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The method of a lambda in its class file. Chapter 4 of the Java Virtual Machine Specification has
 * the format.
 */
final class LambdaBody {
  private static final int POOL_COUNT_AT = 8;
  private static final int UTF8 = 1;
  private static final int LONG = 5;
  private static final int DOUBLE = 6;
  private static final int CLASS = 7;

  /** The bytes behind the tag of a constant, by tag. */
  private static final int[] CONSTANT_BYTES = {
    0, 0, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2
  };

  private static final int INVOKEVIRTUAL = 0xb6;
  private static final int INVOKESTATIC = 0xb8;
  private static final int INVOKEINTERFACE = 0xb9;
  private static final int POP_RETURN = 0x57b1;
  private static final short NOP_ARETURN = 0x00b0;

  private record Span(int from, int to) {}

  private final String className;
  private final ByteBuffer file;
  private final int[] constantAt;
  private final String[] texts;
  private final int poolEnd;
  private final int nameIndex;
  private final Span code;
  private final Map<String, Span> classAttributes;

  /** Throws if the class has no file, or that lacks the method. */
  LambdaBody(Class<?> owner, String method) throws IOException {
    className = owner.getName().replace('.', '/');
    try (var stream = owner.getResourceAsStream("/" + className + ".class")) {
      file = ByteBuffer.wrap(Objects.requireNonNull(stream).readAllBytes()).position(POOL_COUNT_AT);
    }
    constantAt = new int[file.getChar()];
    texts = new String[constantAt.length];
    readConstants();
    poolEnd = file.position();
    nameIndex = Arrays.asList(texts).indexOf(method);
    // Flags, class and superclass; then the interfaces, and the fields.
    skip(3 * Short.BYTES);
    skip(file.getChar() * Short.BYTES);
    readMembers();
    code = Objects.requireNonNull(readMembers().get(method));
    classAttributes = readAttributes();
  }

  private void readConstants() {
    var index = 1;
    while (index < texts.length) {
      var tag = file.get();
      constantAt[index] = file.position();
      int length = tag == UTF8 ? file.getChar() : CONSTANT_BYTES[tag];
      if (tag == UTF8) {
        texts[index] = new String(file.array(), file.position(), length, StandardCharsets.UTF_8);
      }
      skip(length);
      index += tag == LONG || tag == DOUBLE ? 2 : 1;
    }
  }

  /** Returns the attribute "Code" of each. */
  private Map<String, Span> readMembers() {
    var members = new HashMap<String, Span>();
    for (int left = file.getChar(); left > 0; left--) {
      skip(Short.BYTES);
      var name = texts[file.getChar()];
      skip(Short.BYTES);
      members.put(name, readAttributes().get("Code"));
    }
    return members;
  }

  private Map<String, Span> readAttributes() {
    var attributes = new HashMap<String, Span>();
    for (int left = file.getChar(); left > 0; left--) {
      var from = file.position();
      var name = texts[file.getChar()];
      skip(file.getInt());
      attributes.put(name, new Span(from, file.position()));
    }
    return attributes;
  }

  private void skip(int bytes) {
    file.position(file.position() + bytes);
  }

  /**
   * Where the last two bytes of the instructions are. Their length follows name, size, stack and
   * locals.
   */
  private int tailAt() {
    var lengthAt = code.from() + Integer.BYTES + 3 * Short.BYTES;
    return lengthAt + Integer.BYTES + file.getInt(lengthAt) - Short.BYTES;
  }

  /** Whether its class has this name among its constants. */
  boolean mentions(String name) {
    return Arrays.asList(texts).contains(name);
  }

  /**
   * The descriptor of the last call if its value is discarded, and otherwise that of a call without
   * a value.
   */
  String discardedCall() {
    var tail = tailAt();
    var opcode = Byte.toUnsignedInt(file.get(tail - 3));
    var isOfInterface =
        Byte.toUnsignedInt(file.get(tail - 5)) == INVOKEINTERFACE && file.get(tail - 1) == 0;
    if (file.getChar(tail) != POP_RETURN
        || !isOfInterface && (opcode < INVOKEVIRTUAL || opcode > INVOKESTATIC)) {
      return "()V";
    }
    var reference = file.getChar(tail - (isOfInterface ? 4 : 2));
    var nameAndType = file.getChar(constantAt[reference] + Short.BYTES);
    return texts[file.getChar(constantAt[nameAndType] + Short.BYTES)];
  }

  /**
   * A class with only this method, which is static and returns that value. No offset in its code
   * changes.
   */
  byte[] copyAs(MethodType type) throws IOException {
    var first = texts.length;
    var added = List.of(className + "$Step", "java/lang/Object", type.toMethodDescriptorString());
    var ownClass = first + added.size();
    var source =
        ByteBuffer.wrap(file.array().clone())
            .putShort(tailAt(), NOP_ARETURN)
            .putShort(POOL_COUNT_AT, (short) (ownClass + 2))
            .array();
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.write(source, 0, poolEnd);
      for (var text : added) {
        out.writeByte(UTF8);
        out.writeUTF(text);
      }
      for (var name : List.of(first, first + 1)) {
        out.writeByte(CLASS);
        out.writeShort(name);
      }
      // No interface, no field, and one method with one attribute.
      for (var number :
          List.of(
              Modifier.FINAL,
              ownClass,
              ownClass + 1,
              0,
              0,
              1,
              Modifier.STATIC,
              nameIndex,
              first + 2,
              1)) {
        out.writeShort(number);
      }
      out.write(source, code.from(), code.to() - code.from());
      var kept =
          Stream.of("BootstrapMethods", "SourceFile")
              .map(classAttributes::get)
              .filter(Objects::nonNull)
              .toList();
      out.writeShort(kept.size());
      for (var span : kept) {
        out.write(source, span.from(), span.to() - span.from());
      }
    }
    return bytes.toByteArray();
  }
}
