package dev.millrace;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes and reads values for the other SDKs. test/conformance/languages/codec-pairs.ts describes
 * its lines.
 */
final class CodecPeer {
  private CodecPeer() {}

  public static void main(String[] args) throws IOException {
    var folder = Path.of(args[0]);
    var keys = SubjectKeyStore.folder(folder);
    var codec =
        VariableCodec.create()
            .offload(ObjectStore.folder(folder))
            .encrypt(keys, "customerId", "iban", "passport");
    var mapper = new ObjectMapper();
    for (var line : new String(System.in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
      var words = line.split(" ", 2);
      var answer =
          switch (words[0]) {
            case "write" -> codec.encode(withBytes(mapper.readValue(words[1], Map.class)));
            case "read" -> mapper.writeValueAsString(codec.decode(words[1], Map.class));
            default -> keys.rotate(words[1]).id();
          };
      System.out.write((answer + "\n").getBytes(StandardCharsets.UTF_8));
    }
    System.out.flush();
  }

  private static Object withBytes(Object tree) {
    if (tree instanceof List<?> items) {
      return items.stream().map(CodecPeer::withBytes).toList();
    }
    if (!(tree instanceof Map<?, ?> members)) {
      return tree;
    }
    if (members.get("$bytes") instanceof String text) {
      return Base64.getDecoder().decode(text);
    }
    var changed = new LinkedHashMap<Object, Object>();
    members.forEach((name, part) -> changed.put(name, withBytes(part)));
    return changed;
  }
}
