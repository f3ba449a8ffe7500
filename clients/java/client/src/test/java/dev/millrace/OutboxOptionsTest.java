package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

/** A row has the options that {@code enqueue} allows. */
class OutboxOptionsTest {
  @Test
  void anIdGoesWithASequenceUnlessItReordersThat() {
    var job = NewJob.of("mail", null).id("a").sequence("s");
    assertEquals("{\"id\":\"a\",\"sequence\":\"s\"}", OutboxOptions.of(job, ""));
    assertThrows(
        MillraceException.class, () -> OutboxOptions.of(job.ifExists(NewJob.IfExists.AFTER), ""));
  }
}
