package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Numbers do not change on their way into a handler, whatever the mapper would allow. */
class ExactNumbersTest {
  private static final String LONG = "1234567890.123456789012";

  private final Json json = new Json(new ObjectMapper());

  @ParameterizedTest
  @ValueSource(
      classes = {
        long.class,
        Long.class,
        int.class,
        Integer.class,
        short.class,
        byte.class,
        BigInteger.class
      })
  void anIntegerTypeRefusesAFraction(Class<?> type) {
    var refusal = assertThrows(IllegalArgumentException.class, () -> json.read("19.99", type));
    assertTrue(refusal.getMessage().contains("19.99 has a fraction"), refusal.getMessage());
    assertEquals(19, json.<Number>read("19.0", type).intValue());
  }

  @Test
  void onlyNumbersThatADoubleWouldRoundAreBigDecimals() {
    List<?> read = json.read("[0.5, 19.90, 0.30000000000000004, 2e23, " + LONG + "]", List.class);
    assertEquals(List.of(0.5, 19.9, 0.30000000000000004, 2e23, new BigDecimal(LONG)), read);
    assertEquals(new BigDecimal(LONG), json.read(LONG, Number.class));
    assertEquals(Double.valueOf(LONG), json.read(LONG, double.class));
  }

  @ParameterizedTest
  @ValueSource(classes = {Map.class, JsonNode.class})
  void aLongNumberIsWrittenAsItWasRead(Class<?> type) {
    var text = "{\"total\":" + LONG + "}";
    assertEquals(text, json.write(json.read(text, type)));
  }
}
