package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RunResultsTest {
  private final ObjectMapper mapper =
      Json.defaultMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
  private final Json json = new Json(mapper);

  record User(long id) {}

  @Test
  void followsTheSharedCases() throws IOException {
    var cases = mapper.readTree(new File("../../../proto/result-cases.json")).get("cases");
    assertFalse(cases.isEmpty());
    for (var one : cases) {
      var result = one.get("result").asText();
      var recorded = one.get("recorded").asText();
      var plain = one.get("plain").asText();
      var value = mapper.readValue(result, Object.class);
      assertEquals(
          List.of(recorded, value == null ? "" : plain, result, plain, plain),
          List.of(
              json.encodeRunResult(value, Edition.E2027),
              json.encodeRunResult(value, Edition.NONE),
              mapper.writeValueAsString(read(recorded, Object.class, Edition.E2027)),
              mapper.writeValueAsString(read(recorded, Object.class, Edition.NONE)),
              mapper.writeValueAsString(read(plain, Object.class, Edition.E2027))));
    }
  }

  @Test
  void hasItsDeclaredType() {
    assertNull(read(json.encodeRunResult(null, Edition.E2027), User.class, Edition.E2027));
    var empty = json.encodeRunResult(Map.of(), Edition.E2027);
    assertEquals(new User(0), read(empty, User.class, Edition.E2027));
    var amount = json.encodeRunResult(new BigDecimal("19.90"), Edition.E2027);
    for (var edition : Edition.values()) {
      assertEquals(new BigDecimal("19.90"), read(amount, BigDecimal.class, edition));
    }
  }

  private Object read(String stored, Class<?> type, Edition edition) {
    return RunResults.read(stored, type, edition, json::read);
  }
}
