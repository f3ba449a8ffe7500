package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** What the client tells brokers about itself. */
class VersionTest {
  @Test
  void theVersionIsThatOfTheContract() throws IOException {
    var contract = new ObjectMapper().readTree(new File("../../../proto/package.json"));
    assertEquals("millrace-java/" + contract.get("version").asText(), Connection.USER_AGENT);
  }
}
