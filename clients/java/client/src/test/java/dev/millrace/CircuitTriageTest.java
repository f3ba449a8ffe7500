package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class CircuitTriageTest {
  @Test
  void followsTheSharedCases() throws IOException {
    var file = new ObjectMapper().readTree(new File("../../../proto/circuit-breaker-cases.json"));
    for (var one : file.get("cases")) {
      var triage = new CircuitTriage(one.get("openMs").asLong());
      for (var step : one.get("steps")) {
        var name = one.get("name").asText() + ": " + step;
        var first = step.get("job").asLong();
        var attempt = step.get("attempt").asInt();
        var hasFailed = step.path("failed").asBoolean();
        var counts = step.path("counts").asBoolean();
        var atMs = step.path("atMs").asLong();
        var delayMs = step.path("delayMs").asLong();
        for (var key = first; key < first + step.get("jobs").asLong(); key++) {
          switch (step.get("call").asText()) {
            case "trial" -> triage.recordTrial(key, attempt, hasFailed);
            case "end" -> assertEquals(counts, triage.record(key, attempt, hasFailed), name);
            case "search" -> assertEquals(delayMs, triage.searchMs(key, attempt, atMs), name);
            default -> assertEquals(delayMs, triage.yieldMs(key, attempt, atMs), name);
          }
        }
      }
    }
  }
}
