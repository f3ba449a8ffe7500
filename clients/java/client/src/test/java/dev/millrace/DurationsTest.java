package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The durations of environment variables. */
class DurationsTest {
  @Test
  void readsTheSharedCases() throws IOException {
    var cases = new ObjectMapper().readTree(new File("../../../proto/duration-cases.json"));
    for (var one : cases.get("valid").properties()) {
      assertEquals(Duration.ofMillis(one.getValue().asLong()), read(one.getKey()), one.getKey());
    }
    for (var text : cases.get("invalid")) {
      assertThrows(MillraceException.class, () -> read(text.asText()), text.asText());
    }
  }

  @Test
  void readsBareMillisecondsAndCapitals() {
    assertEquals(Duration.ofMillis(250), read("250"));
    assertEquals(Duration.ofSeconds(10), read("10S"));
  }

  private static Duration read(String text) {
    return new Environment(Map.of("MILLRACE_DEADLINE", text)).timeout();
  }
}
