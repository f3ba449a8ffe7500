package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.KebabCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** A mapper of Jackson 3 keeps its own rules, and gets those that protect values. */
class Jackson3MappingTest {
  private static final JsonMapping MAPPING =
      Jackson3Mapping.of(
          JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build());
  private static final Json JSON = new Json(MAPPING, (VariableCodec) null);
  private static final String LONG = "1234567890.123456789012";

  record Order(Long totalCents, OffsetDateTime placedAt) {}

  record Scan(byte[] firstPage, Object total) {}

  @JsonNaming(KebabCaseStrategy.class)
  record Older<T>(T totalCents) {}

  @Test
  void namesAndTimesFollowTheMapper() {
    var text = "{\"total_cents\":1999,\"placed_at\":\"2027-01-02T09:00:00+01:00\"}";
    assertEquals(text, JSON.write(JSON.read(text, Order.class)));
    assertEquals(new Order(null, null), JSON.read("{\"other\":1}", Order.class));
  }

  @ParameterizedTest
  @ValueSource(classes = {Map.class, JsonNode.class, com.fasterxml.jackson.databind.JsonNode.class})
  void treesKeepTheirNumbers(Class<?> type) {
    var text = "{\"total\":" + LONG + ",\"parts\":[0.5]}";
    assertEquals(text, JSON.write(JSON.read(text, type)));
  }

  record Nothing() {}

  static final class Receipt {
    int charged() {
      return 1999;
    }
  }

  @Test
  void anObjectWithoutGettersIsRefused() {
    assertThrows(
        IllegalArgumentException.class, () -> JSON.write(Map.of("receipt", new Receipt())));
    assertEquals("{}", JSON.write(new Nothing()));
  }

  @Test
  void annotationsOfJackson2StillCount() {
    var text = "{\"order\":{\"total-cents\":1999}}";
    var value = Map.of("order", new Older<>(1999L));
    assertEquals(text, JSON.write(value));
    assertEquals(
        value, JSON.read(text, new TypeReference<Map<String, Older<Long>>>() {}.getType()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"cents\":19.99", "\"fees\":[19.99]", "\"rates\":[19.99]"})
  void aFractionIsNotCut(String member) {
    var refusal =
        assertThrows(
            IllegalArgumentException.class,
            () -> JSON.read("{" + member + ",\"kind\":\"card\"}", WholeValuesTest.Payment.class));
    assertTrue(refusal.getMessage().contains("19.99 has a fraction"), refusal.getMessage());
  }

  @Test
  void aValueThatWouldBeLostIsRefused() {
    for (var value : List.of(new CompletableFuture<>(), (Supplier<String>) () -> "")) {
      var refusal =
          assertThrows(
              IllegalArgumentException.class, () -> JSON.write(Map.of("items", List.of(value))));
      assertTrue(refusal.getMessage().contains("at items[0]: "), refusal.getMessage());
    }
    assertThrows(
        IllegalArgumentException.class,
        () -> new Json(Json.defaultMapper()).write(JsonMapper.shared().createObjectNode()));
  }

  @Test
  void resultsOfStepsReadBackEqual() {
    assertNull(
        StepResults.of(
                JSON,
                List.of(new StepResultsTest.Paid(5)),
                new TypeReference<List<StepResultsTest.Payment>>() {}.getType())
            .change());
    assertNull(
        StepResults.of(
                JSON,
                ZonedDateTime.parse("2027-03-27T09:00+01:00[Europe/Berlin]"),
                ZonedDateTime.class)
            .change());
    assertNull(
        StepResults.of(JSON, JsonMapper.shared().createObjectNode().put("id", 7L), JsonNode.class)
            .change());
    assertEquals("java.lang.Long", StepResults.of(JSON, List.of(7L), List.class).exactType());
  }

  @Test
  void binaryValuesPassTheCodec() {
    var coded = new Json(MAPPING, VariableCodec.create());
    var text = coded.encode(new Scan(new byte[] {1, 2}, new BigDecimal(LONG)));
    Scan scan = coded.decode(text, Scan.class);
    assertArrayEquals(new byte[] {1, 2}, scan.firstPage());
    assertEquals(new BigDecimal(LONG), scan.total());
    assertEquals(Map.of("total", 0.5), coded.decode("{\"total\":0.5}", Map.class));
    assertThrows(IllegalArgumentException.class, () -> JSON.decode(text, Scan.class));
    assertEquals(new Order(null, null), JSON.decode(text, Order.class));
  }
}
