package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.millrace.DefinitionCheck.Difference;
import dev.millrace.contract.gateway.ActivatedJob;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A run is compared with the options that its job definition sets. */
class DefinitionCheckTest {
  @Test
  void findsOnlyDefinedOptionsThatDiffer() {
    var plain = JobDefinition.of("pay-out", Void.class, Void.class);
    var once = plain.withAttempts(1).withFailWhenExhausted(true).options;
    var run = ActivatedJob.newBuilder().setRunAttempts(20).setRunFailsWhenExhausted(false).build();
    assertEquals(List.of(), DefinitionCheck.differences(plain.options, run));
    assertEquals(List.of(), DefinitionCheck.differences(once, ActivatedJob.getDefaultInstance()));
    var attempts = new Difference("attempts", 1, 20);
    var end = new Difference("failWhenExhausted", true, false);
    assertEquals(List.of(attempts, end), DefinitionCheck.differences(once, run));
  }
}
