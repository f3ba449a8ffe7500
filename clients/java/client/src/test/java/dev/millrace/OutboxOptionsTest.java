package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A row has the options that {@code enqueue} allows, and no plain secret. */
class OutboxOptionsTest {
  @Test
  void aRowHoldsNoValueThatTheCodecSeals(@TempDir Path objects, @TempDir Path keys) {
    var codec =
        VariableCodec.create()
            .offload(ObjectStore.folder(objects), 400)
            .encrypt(SubjectKeyStore.folder(keys), "customerId", "iban");
    var json = new Json(new Jackson2Mapping(Json.defaultMapper()), codec);
    var large = "x".repeat(500);
    var given =
        Map.of("customerId", 7, "payees", List.of(Map.of("IBAN", "DE0212030000")), "scan", large);
    var row = json.writeForRow(given);
    assertFalse(row.contains("DE0212030000"));
    assertTrue(row.contains(large));
    assertEquals(given, codec.decode(row, Map.class));
    assertThrows(MillraceException.class, () -> json.writeForRow(Map.of("iban", "DE0212030000")));
  }

  @Test
  void refusesOverlongNames() {
    var id = "a".repeat(257);
    for (var job : List.of(NewJob.of("m".repeat(129), null), NewJob.of("mail", null).id(id))) {
      assertThrows(MillraceException.class, () -> OutboxOptions.of(Defaults.fill(job), ""));
    }
    var instance = NewInstance.of("order").businessId(id);
    assertThrows(MillraceException.class, () -> OutboxOptions.of(instance, ""));
  }

  @Test
  void anIdGoesWithASequenceUnlessItReordersThat() {
    var job = NewJob.of("mail", null).id("a").sequence("s");
    assertEquals("{\"id\":\"a\",\"sequence\":\"s\"}", OutboxOptions.of(job, ""));
    assertThrows(
        MillraceException.class, () -> OutboxOptions.of(job.ifExists(NewJob.IfExists.AFTER), ""));
  }
}
