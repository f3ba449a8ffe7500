package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.millrace.CodecException.Failure;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.SleepEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The test vectors that all SDKs share, and what is particular to Java. */
class CodecVectorsTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  @TempDir Path keys;
  @TempDir Path objects;
  private JsonNode vectors;
  private VariableCodec codec;

  record Small(int a) {}

  record Unfit(int iban) {}

  record Scan(@JsonAlias("scan") byte[] content) {}

  @BeforeEach
  void fillStores() throws IOException {
    vectors = MAPPER.readTree(Path.of("../../../packages/codec/vectors.json").toFile());
    for (var key : vectors.get("keys")) {
      Files.write(
          folderOf(key).resolve(key.get("id").asText() + ".key"),
          HexFormat.of().parseHex(key.get("hex").asText()));
    }
    for (var subject : vectors.get("deleted")) {
      Files.createFile(folderOf(subject).resolve("deleted"));
    }
    for (var object : vectors.get("objects").properties()) {
      Files.write(
          objects.resolve(object.getKey()), Base64.getDecoder().decode(object.getValue().asText()));
    }
    codec =
        VariableCodec.create()
            .offload(ObjectStore.folder(objects), vectors.at("/settings/threshold").asInt())
            .encrypt(SubjectKeyStore.folder(keys), "customerId", "iban");
  }

  @Test
  void onlyANewJournalGetsSealedNames() {
    var sleep = NewEntry.newBuilder().setName("Zoë").setSleep(SleepEntry.getDefaultInstance());
    for (var hasJournal : List.of(false, true)) {
      var texts =
          new Coding(codec.sealTexts(), new Jackson2Mapping(MAPPER))
              .forJob("{\"customerId\":17}", List.of())
              .texts;
      texts.prepare();
      if (hasJournal) {
        texts.continueJournal();
      }
      var expected = hasJournal ? "Zoë" : vectors.get("alias").asText();
      assertEquals(expected, texts.hide(sleep.build()).get(0).getName());
    }
  }

  private Path folderOf(JsonNode subject) throws IOException {
    return Files.createDirectories(keys.resolve(subject.get("folder").asText()));
  }

  @TestFactory
  Stream<DynamicTest> reads() {
    return vectors
        .get("read")
        .valueStream()
        .map(one -> dynamicTest(one.get("name").asText(), () -> read(one)));
  }

  @TestFactory
  Stream<DynamicTest> writes() {
    return vectors
        .get("write")
        .valueStream()
        .map(one -> dynamicTest(one.get("name").asText(), () -> write(one)));
  }

  private void read(JsonNode vector) throws IOException {
    var wire = vector.get("wire").asText();
    if (vector.has("failure")) {
      var failure = expect(failureOf(vector), () -> codec.decode(wire, Map.class));
      assertTrue(failure.getMessage().startsWith("variable 'a': "));
    } else {
      assertEquals(valueOf(vector), codec.decode(wire, JsonNode.class));
    }
  }

  private void write(JsonNode vector) throws IOException {
    var json =
        new Json(new Jackson2Mapping(MAPPER), codec).forJob(vector.path("job").asText(), List.of());
    if (vector.has("failure")) {
      expect(failureOf(vector), () -> json.encode(valueOf(vector)));
      return;
    }
    var wire = json.encode(valueOf(vector));
    assertEquals(
        MAPPER.readTree(vector.get("shape").asText()),
        replaced(MAPPER.readTree(wire), Envelope.MEMBER, CodecVectorsTest::shapeOf));
    assertFalse(wire.contains("DE02120300000000202051"));
    assertEquals(valueOf(vector), codec.decode(wire, JsonNode.class));
  }

  @Test
  void redacts() {
    for (var one : vectors.get("texts")) {
      var wire = codec.encode(Map.of("customerId", 17, "iban", one.get("value").asText()));
      var json = new Json(new Jackson2Mapping(MAPPER), codec).forJob(wire, List.of());
      json.plainText(wire);
      assertEquals(one.get("redacted").asText(), json.redact(one.get("text").asText()));
    }
  }

  @Test
  void loadsOnlyWhatTheTypeHas() {
    var scan = new byte[1_000];
    var wire = codec.encode(Map.of("a", 1, "scan", scan));
    assertArrayEquals(scan, codec.decode(wire, Scan.class).content());
    assertArrayEquals(scan, (byte[]) codec.decode(wire, Map.class).get("scan"));
    assertEquals(new Small(1), VariableCodec.create().decode(wire, Small.class));
    expect(Failure.NOT_CONFIGURED, () -> VariableCodec.create().decode(wire, Scan.class));
    expect(
        Failure.UNAVAILABLE,
        () -> codec.offload(ObjectStore.folder(objects.resolve("none"))).decode(wire, Scan.class));
  }

  @Test
  void anUnfitValueIsNotQuoted() {
    var wire = codec.encode(Map.of("customerId", 17, "iban", "secret"));
    var thrown =
        assertThrows(IllegalArgumentException.class, () -> codec.decode(wire, Unfit.class));
    assertTrue(JobFailure.textOf(thrown).endsWith("but 'iban' does not"));
  }

  @Test
  void rotatesAndDeletesKeys() throws IOException {
    var store = SubjectKeyStore.folder(keys, Duration.ofDays(90));
    var variables = Map.of("customerId", "new", "iban", "x");
    var wire = codec.encode(variables);
    assertEquals("1", store.current("new").id());
    assertEquals("2", store.rotate("new").id());
    Files.setLastModifiedTime(
        folderOf(vectors.at("/keys/1")).resolve("2.key"), FileTime.fromMillis(0));
    assertEquals("3", store.current("17").id());
    assertEquals(variables, codec.decode(wire, Map.class));
    assertEquals(2, store.delete("new"));
    expect(Failure.KEY_DELETED, () -> codec.decode(wire, Map.class));
    expect(Failure.KEY_DELETED, () -> codec.encode(variables));
  }

  private static CodecException expect(Failure failure, Executable code) {
    var thrown = assertThrows(CodecException.class, code);
    assertEquals(failure, thrown.failure());
    return thrown;
  }

  private static Failure failureOf(JsonNode vector) {
    return Failure.valueOf(
        vector.get("failure").asText().toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  private static JsonNode valueOf(JsonNode vector) throws IOException {
    return replaced(
        MAPPER.readTree(vector.get("value").asText()),
        "$bytes",
        hex -> new BinaryNode(HexFormat.of().parseHex(hex.asText())));
  }

  private static JsonNode shapeOf(JsonNode fields) {
    var seal =
        fields.has("key")
            ? " sealed " + fields.get("subject").asText() + " " + fields.get("key").asText()
            : "";
    return new TextNode(
        "<" + fields.get("type").asText() + seal + (fields.has("object") ? " stored" : "") + ">");
  }

  /** Replaces each object that has this member. */
  private static JsonNode replaced(JsonNode node, String name, UnaryOperator<JsonNode> change) {
    if (node.has(name)) {
      return change.apply(node.get(name));
    }
    if (node instanceof ObjectNode members) {
      members
          .properties()
          .forEach(member -> member.setValue(replaced(member.getValue(), name, change)));
    } else if (node instanceof ArrayNode items) {
      for (var index = 0; index < items.size(); index++) {
        items.set(index, replaced(items.get(index), name, change));
      }
    }
    return node;
  }
}
