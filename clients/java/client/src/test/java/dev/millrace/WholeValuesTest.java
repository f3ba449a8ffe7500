package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A value arrives whole, or is refused with its path. */
class WholeValuesTest {
  private final Json json = new Json(Json.defaultMapper());

  record Receipt(@JsonProperty("line_items") List<Object> items) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Card.class, name = "card"))
  interface Payment {}

  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  record Card(int cents, Long limit, List<Integer> fees, long[] rates, float share)
      implements Payment {}

  static Stream<Object> opaque() {
    Supplier<String> lambda = () -> "text";
    return Stream.of(
        CompletableFuture.completedFuture(1),
        List.of(1).stream(),
        IntStream.of(1),
        Optional.of(1),
        OptionalInt.of(1),
        BitSet.valueOf(new long[] {1}),
        lambda);
  }

  @ParameterizedTest
  @MethodSource("opaque")
  void aValueWhoseContentWouldBeLostIsRefused(Object value) {
    var lenient =
        JsonMapper.builder()
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .disable(MapperFeature.REQUIRE_HANDLERS_FOR_JAVA8_OPTIONALS);
    var result = Map.of("receipt", new Receipt(List.of("fine", value)));
    for (var one : List.of(json, new Json(lenient.build()))) {
      var refusal = assertThrows(IllegalArgumentException.class, () -> one.write(result));
      assertTrue(refusal.getMessage().contains("at receipt.line_items[1]: "), refusal.getMessage());
    }
  }

  @Test
  void aSerializerOfTheMapperCounts() {
    var module = new SimpleModule().addSerializer(BitSet.class, ToStringSerializer.instance);
    var own = new Json(JsonMapper.builder().addModule(module).build());
    assertEquals("{\"bits\":\"{0}\"}", own.write(Map.of("bits", BitSet.valueOf(new long[] {1}))));
  }

  @Test
  void aBeanWithoutPropertiesIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> json.write(Map.of("bean", new Object())));
  }

  /** Jackson buffers what comes before the name of the type. */
  @ParameterizedTest
  @ValueSource(strings = {"\"cents\":N", "\"limit\":N", "\"fees\":[N]", "\"rates\":[N]"})
  void aPolymorphicTypeRefusesAFraction(String member) {
    var text = "{" + member + ",\"kind\":\"card\"}";
    var refusal =
        assertThrows(
            IllegalArgumentException.class,
            () -> json.read(text.replace("N", "19.99"), Payment.class));
    assertTrue(refusal.getMessage().contains("19.99 has a fraction"), refusal.getMessage());
    assertTrue(json.write(json.read(text.replace("N", "19.0"), Payment.class)).contains("19"));
  }

  @Test
  void noNumberBecomesInfinite() {
    assertThrows(IllegalArgumentException.class, () -> json.read("1e400", double.class));
    assertThrows(IllegalArgumentException.class, () -> json.read("1e40", float.class));
  }

  @Test
  void membersKeepTheirText() {
    var text = "{\"a\\\"\":19.90,\"b\":\"x\\n}\",\"c\":[{\"d\":1e400}],\"e\":null,\"f\":-1}";
    assertEquals(text, JsonMembers.text(JsonMembers.of(text)));
    assertEquals(Map.of("a", "1", "b", "true"), JsonMembers.of("{ \"a\" : 1 , \"b\" : true }"));
  }
}
