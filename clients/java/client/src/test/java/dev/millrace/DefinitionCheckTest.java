package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.millrace.DefinitionCheck.Difference;
import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.FailOutcome;
import dev.millrace.contract.v1.JobOptions;
import dev.millrace.contract.v1.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A run is compared with the options that its job definition sets. */
class DefinitionCheckTest {
  @Test
  void aDefinitionSuppliesOnlyWhatTheCallerLeftUnset() {
    var twice = JobOptions.newBuilder().setAttempts(2).build();
    var job = ActivatedJob.newBuilder().setRetries(20).setRunAttempts(20);
    assertEquals(
        20, DefinitionCheck.supplied(twice, job.setRunUnsetOptions(4).build()).getRetries());
    var byName = DefinitionCheck.supplied(twice, job.setRunUnsetOptions(1).build());
    assertEquals(List.of(2, 2), List.of(byName.getRetries(), byName.getRunAttempts()));
    var failure = Outcome.newBuilder().setFail(FailOutcome.getDefaultInstance()).build();
    var sent = DefinitionCheck.attached(twice, byName, failure);
    assertEquals(2, sent.getFail().getDefinition().getAttempts());
  }

  @Test
  void stepsGetTheBackoffOfTheDefinitionIfTheCallerLeftItUnset() {
    var quick = JobOptions.newBuilder().setBackoffFromMs(10).setBackoffToMs(20).build();
    var job = ActivatedJob.newBuilder();
    assertEquals(
        List.of(true, false),
        List.of(
            DefinitionCheck.suppliesBackoff(quick, job.setRunUnsetOptions(2).build()),
            DefinitionCheck.suppliesBackoff(quick, job.setRunUnsetOptions(5).build())));
  }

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
