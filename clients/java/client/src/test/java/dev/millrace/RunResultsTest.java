package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.millrace.contract.gateway.ActivatedJob;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RunResultsTest {
  private final ObjectMapper mapper =
      Json.defaultMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
  private final Json json = new Json(mapper);

  record User(Long id) {}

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
              json.encodeRunResult(value, true),
              json.encodeRunResult(value, false),
              mapper.writeValueAsString(read(recorded, Object.class)),
              mapper.writeValueAsString(
                  RunResults.readVariables(recorded, Object.class, json::read)),
              mapper.writeValueAsString(read(plain, Object.class))));
    }
  }

  @Test
  void hasItsDeclaredType() {
    assertNull(read(json.encodeRunResult(null, true), User.class));
    var empty = json.encodeRunResult(Map.of(), true);
    assertEquals(new User(null), read(empty, User.class));
    var amount = json.encodeRunResult(new BigDecimal("19.90"), true);
    assertEquals(new BigDecimal("19.90"), read(amount, BigDecimal.class));
    Object variables = RunResults.readVariables(amount, BigDecimal.class, json::read);
    assertEquals(new BigDecimal("19.90"), variables);
  }

  @Test
  void hasTheStandardFormOfDurationsAndBytes() throws IOException {
    var file = mapper.readTree(new File("../../../proto/result-cases.json"));
    for (var one : file.get("durations")) {
      var duration = Duration.ofNanos(one.get("nanos").asLong());
      var texts = new ArrayList<>(List.of(one.get("text").toString()));
      one.get("also").forEach(text -> texts.add(text.toString()));
      texts.forEach(text -> assertEquals(duration, json.read(text, Duration.class)));
      // Java gives a sign to each part of a negative one.
      assertEquals(texts.get(duration.isNegative() ? 1 : 0), json.writeValue(duration));
    }
    for (var one : file.get("bytes")) {
      var bytes = HexFormat.of().parseHex(one.get("hex").asText());
      assertEquals(one.get("text").toString(), json.writeValue(bytes));
      assertArrayEquals(bytes, json.read(one.get("text").toString(), byte[].class));
    }
  }

  @Test
  void hasNoRecordInARunOfFormat0() {
    var job = ActivatedJob.newBuilder().setElementId("job").setBpmnProcessId("job.a");
    for (var year : List.of(0, Defaults.FORMAT)) {
      var verdict = Outcomes.completed(json, job.setRunEdition(year).build(), 5);
      assertEquals(year != 0, verdict.outcome().getComplete().getVariables().contains("kind"));
    }
  }

  private Object read(String stored, Class<?> type) {
    return RunResults.read(stored, type, json::read);
  }
}
