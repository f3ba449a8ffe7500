package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A row has the options that {@code enqueue} allows. */
class OutboxOptionsTest {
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
