package dev.millrace.testing;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser.NumberType;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.Message;
import io.grpc.Status;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;

/** Refuses variables with an integer beyond 64 bits, as a real broker does. */
final class WideIntegers {
  private static final JsonFactory JSON = new JsonFactory();

  private WideIntegers() {}

  static void refuseIn(Message request) {
    request.getAllFields().forEach((field, value) -> refuseIn(field.getName(), value));
  }

  private static void refuseIn(String field, Object value) {
    if (value instanceof Message part) {
      refuseIn(part);
    } else if (value instanceof List<?> items) {
      items.forEach(item -> refuseIn(field, item));
    } else if (value instanceof String text && List.of("variables", "inputs").contains(field)) {
      refuseInJson(text);
    }
  }

  private static void refuseInJson(String text) {
    try (var parser = JSON.createParser(text)) {
      while (parser.nextToken() != null) {
        if (parser.hasToken(JsonToken.VALUE_NUMBER_INT)
            && parser.getNumberType() == NumberType.BIG_INTEGER
            && isWide(parser.getBigIntegerValue())) {
          throw MemoryRuns.refusal(
              Status.INVALID_ARGUMENT, "integers of 64 bits, but got a larger one. Send a string");
        }
      }
    } catch (IOException e) {
      throw MemoryRuns.refusal(Status.INVALID_ARGUMENT, "variables as JSON, but " + e); // NOPMD
    }
  }

  /** For a number beyond a long. A positive one is still accepted if it fits 64 unsigned bits. */
  private static boolean isWide(BigInteger number) {
    return number.signum() < 0 || number.bitLength() > Long.SIZE;
  }
}
