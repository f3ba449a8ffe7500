package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Job;
import dev.millrace.JobFailure;
import dev.millrace.JobHandler;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.Operand;
import dev.millrace.ReplayReport;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.SubjectKeyStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import dev.millrace.api.Run;
import dev.millrace.contract.gateway.ActivateJobsRequest;
import dev.millrace.contract.gateway.FailJobRequest;
import dev.millrace.contract.gateway.GatewayGrpc;
import dev.millrace.contract.v1.EntryFailure;
import dev.millrace.contract.v1.GetRunJournalRequest;
import dev.millrace.contract.v1.JournalEntry;
import dev.millrace.contract.v1.JournalGrpc;
import dev.millrace.contract.v1.NewEntry;
import dev.millrace.contract.v1.RunRef;
import dev.millrace.contract.v1.RunsGrpc;
import dev.millrace.contract.v1.SleepEntry;
import dev.millrace.contract.v1.StepEntry;
import dev.millrace.contract.v1.UndoEntry;
import dev.millrace.contract.v1.WaitEntry;
import dev.millrace.contract.v1.WriteJournalRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs continue from journals of format 0, whose entries are given as they were stored. */
@Timeout(60)
class OldJournalTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final String RETRIED = "{\"retried\":true}";
  private static final String FINAL = "{\"retried\":false}";

  @RegisterExtension final OneRun one = new OneRun(BROKER);

  private final List<Object> seen = one.seen;

  private static NewEntry.Builder entry(String name, int occurrence) {
    return NewEntry.newBuilder().setName(name).setOccurrence(occurrence);
  }

  private static NewEntry.Builder done(String name, int occurrence, String text) {
    return entry(name, occurrence).setStep(StepEntry.newBuilder().setValue('"' + text + '"'));
  }

  private static NewEntry.Builder failed(String name, int occurrence, String mark) {
    var failure = EntryFailure.newBuilder().setType("IOException").setMessage("it is down");
    return entry(name, occurrence)
        .setStep(StepEntry.newBuilder().setFailure(failure).setValue(mark));
  }

  private static NewEntry.Builder slept(String name, int occurrence) {
    return entry(name, occurrence).setSleep(SleepEntry.newBuilder().setDurationMs(0));
  }

  private static NewEntry.Builder patch(String name, int occurrence, String value) {
    return entry("millrace:patch:" + name, occurrence)
        .setStep(StepEntry.newBuilder().setValue(value));
  }

  /** Starts the run, writes its journal, and gives its job back. */
  private void store(NewEntry.Builder... entries) {
    store(BROKER.client(), null, entries);
  }

  private void store(MillraceClient client, Object input, NewEntry.Builder... entries) {
    one.run = client.enqueue(NewJob.of(one.type, input).id("id").attempts(3));
    var headers = new Metadata();
    headers.put(Metadata.Key.of("millrace-lost-leases-max", Metadata.ASCII_STRING_MARSHALLER), "5");
    var channel =
        Grpc.newChannelBuilder(BROKER.address(), InsecureChannelCredentials.create())
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    try {
      var poll =
          ActivateJobsRequest.newBuilder()
              .setType(one.type)
              .setMaxJobsToActivate(1)
              .setTimeout(OneRun.DAY.toMillis());
      var job = GatewayGrpc.newBlockingStub(channel).activateJobs(poll.build()).next().getJobs(0);
      var write =
          WriteJournalRequest.newBuilder()
              .setJobKey(job.getKey())
              .setLeaseToken(job.getJobLeaseToken());
      List.of(entries).forEach(write::addEntries);
      client.call(JournalGrpc.getWriteJournalMethod(), write.build());
      var fail =
          FailJobRequest.newBuilder()
              .setJobKey(job.getKey())
              .setJobLeaseToken(job.getJobLeaseToken())
              .setRetries(job.getRetries());
      client.call(GatewayGrpc.getFailJobMethod(), fail.build());
    } finally {
      channel.shutdownNow();
    }
  }

  private List<String> storedNames() {
    var request =
        GetRunJournalRequest.newBuilder().setRef(RunRef.newBuilder().setKey(one.run.key()));
    var answer = BROKER.client().call(RunsGrpc.getGetRunJournalMethod(), request.build());
    return answer.getJournal().getSettledList().stream().map(JournalEntry::getName).toList();
  }

  private String problemOf(JobHandler handler) throws InterruptedException {
    return BROKER.client().checkReplay(one.type, handler).departures().getFirst().problem();
  }

  private void assertResult(Object expected, JobHandler handler) {
    one.deploy(BROKER.worker(), handler);
    assertEquals(expected, one.result());
  }

  /** A step whose result is its idempotency key, without the id of the job. */
  private static String keyOf(Job job, String name, StepOptions options)
      throws InterruptedException {
    return job.step(name, String.class, options, step -> step.id().replace(job.id() + ":", ""));
  }

  private static String keyOf(Job job, String name) throws InterruptedException {
    return keyOf(job, name, StepOptions.defaults());
  }

  private static String keyOrFailure(Job job, StepOptions options) throws InterruptedException {
    try {
      return keyOf(job, "pay", options);
    } catch (StepFailed e) {
      return e.getType();
    }
  }

  private static Object rest(Job job, String name) throws InterruptedException {
    job.sleep(name, OneRun.DAY);
    return name;
  }

  @Test
  void roundsAndTriesShareOneCounter() {
    store(done("pay", 1, "first"), failed("pay", 2, RETRIED), slept("pay", 1));
    assertResult(
        List.of("first", "pay:2", "pay:4"),
        job -> List.of(keyOf(job, "pay"), keyOf(job, "pay"), keyOf(job, "pay")));
  }

  @Test
  void theAttemptsOfAStepDecideAfterAFailureWithoutAMark() {
    store(failed("pay", 1, ""), failed("pay", 2, ""), slept("pay", 1));
    assertResult(
        List.of("IOException", "pay:2"),
        job ->
            List.of(
                keyOrFailure(job, StepOptions.defaults()),
                keyOrFailure(job, StepOptions.attempts(2))));
  }

  @Test
  void aTryWithoutAMarkDoesNotBecomeARound() throws InterruptedException {
    store(failed("pay", 1, ""), slept("pay", 1), done("pay", 2, "second try"));
    var problem =
        problemOf(job -> List.of(keyOrFailure(job, StepOptions.once()), keyOf(job, "pay")));
    assertTrue(problem.contains("Restore them"), problem);
  }

  @Test
  void eachCallOfAPatchHasItsOwnAnswer() {
    store(done("pay", 1, "old"), patch("fee", 2, "true"), done("fee", 1, "new"));
    assertResult(
        List.of("old", "new", "fee:2"),
        job -> {
          var results = new ArrayList<>();
          for (var round = 0; round < 3; round++) {
            results.add(keyOf(job, job.withKey(round).patched("fee") ? "fee" : "pay"));
          }
          return results;
        });
  }

  @Test
  void aDeprecatedPatchShowsThatTheRunHasPassedANewOne() {
    store(patch("old", 1, "\"deprecated\""));
    assertResult(false, job -> job.patched("new"));
  }

  @Test
  void aRerunReplacesAFailureAndItsCleanup() {
    store(
        failed("pay", 1, FINAL),
        done("clean up", 1, "clean"),
        slept("millrace:rerun", 1),
        failed("pay (rerun)", 1, FINAL),
        slept("millrace:rerun", 4));
    assertResult("pay:1", job -> keyOf(job, "pay"));
  }

  private String failOnce(Job job) throws InterruptedException {
    return job.step(
        "pay",
        String.class,
        step -> {
          seen.add(step.id().replace(job.id() + ":", ""));
          if (seen.size() == 1) {
            throw new IOException("it is down");
          }
          return "paid in attempt " + job.attempt();
        });
  }

  @Test
  void theNextAttemptRepeatsAFailedStepAndLaterRoundsKeepTheirKeys() {
    store(done("pay", 1, "first"));
    assertResult(
        List.of("first", "paid in attempt 2", "pay:3"),
        job -> List.of(keyOf(job, "pay"), failOnce(job), keyOf(job, "pay")));
    assertEquals(List.of("pay:2", "pay:2"), seen);
  }

  @Test
  void afterACleanupOnlyAManualRetryRepeatsTheStep() {
    store(slept("start", 1));
    one.deploy(
        job -> {
          rest(job, "start");
          try {
            return failOnce(job);
          } catch (StepFailed e) {
            job.step("clean up", step -> seen.add("clean up"));
            throw e;
          }
        });
    one.assertNoResult("incident");
    assertEquals(List.of("pay:1", "clean up"), seen);
    BROKER.client().runs().retry(one.address());
    one.assertEffects("pay:1", "clean up", "pay:1");
  }

  @Test
  void entriesOfRemovedStepsAreSkipped() throws InterruptedException {
    store(done("removed", 1, "gone"), done("kept", 1, "kept"));
    var problem = problemOf(job -> keyOf(job, "new"));
    assertTrue(problem.contains("job.patched"), problem);
    assertResult(List.of("kept", "new:1"), job -> List.of(keyOf(job, "kept"), keyOf(job, "new")));
  }

  @Test
  void checkReplayReportsARemovedStepWithAnUndo() throws InterruptedException {
    var held = done("hold", 1, "held");
    held.getStepBuilder().setHasUndo(true);
    store(entry("millrace:undo", 1).setUndo(UndoEntry.getDefaultInstance()), held, slept("a", 1));
    var problem = problemOf(job -> rest(job, "a"));
    assertTrue(problem.contains("the step 'hold'"), problem);
  }

  @Test
  void aFunctionWinsARaceWithoutAnEntry() throws InterruptedException {
    store(slept("fast", 1), done("after", 1, "after"), slept("slow", 1));
    one.deploy(
        job ->
            List.of(
                job.<Object>race(List.of(() -> rest(job, "slow"), () -> rest(job, "fast"))),
                keyOf(job, "after"),
                job.<Object>race(List.of(Operand.function("work", () -> keyOf(job, "work")))),
                rest(job, "end")));
    BROKER.awaitSleeping(one.run);
    assertEquals(List.of("fast", "after", "slow", "work"), storedNames());
    assertEquals(List.of("fast", "after", "work:1", "end"), one.result());
  }

  @Test
  void aLaterWaitGetsTheMessageOfOneThatHasLost() throws InterruptedException {
    var wait = WaitEntry.newBuilder().setMessageName("paid").setCorrelationKey(one.type);
    store(entry("first", 1).setWait(wait), slept("limit", 1));
    one.deploy(
        job ->
            List.of(
                job.<Object>race(
                    List.of(
                        () -> job.waitFor("first", "paid", one.type, null, Map.class),
                        () -> rest(job, "limit"))),
                job.waitFor("second", "paid", one.type, null, Map.class).orElseThrow()));
    BROKER.awaitSleeping(one.run);
    BROKER
        .client()
        .api()
        .publishMessage(it -> it.name("paid").correlationKey(one.type).variables(Map.of("n", 1)));
    assertEquals(List.of("limit", Map.of("n", 1)), one.result());
  }

  @Test
  void aCheckpointBetweenStepsStopsTheRunUntilItIsRemoved() {
    store(done("page", 1, "first"));
    one.deploy(job -> List.of(keyOf(job, "page"), job.progress(Map.of("at", 1)), keyOf(job, "b")));
    one.awaitHandBack("Remove this job.progress");
    assertEquals(List.of("page"), storedNames());
    assertResult(List.of("first", "b:1"), job -> List.of(keyOf(job, "page"), keyOf(job, "b")));
  }

  @Test
  void aCheckpointOutlastsItsStep() {
    store(slept("start", 1));
    assertResult(
        Map.of("at", 7),
        job -> {
          rest(job, "start");
          job.step("work", step -> job.progress(Map.of("at", 7)));
          rest(job, "pause");
          return job.variables(Map.class);
        });
  }

  @Test
  void aFailureHasTheCauseThatItsNoteNames() {
    store(failed("pay", 1, FINAL), done("IOException (class)", 1_000_001, "java.io.IOException"));
    assertResult(
        true,
        job -> {
          try {
            return keyOf(job, "pay");
          } catch (StepFailed e) {
            return e.getCause() instanceof IOException;
          }
        });
  }

  @Test
  void aChildKeepsTheDefaultsOfFormat0() {
    var child = one.type + "-child";
    store(slept("start", 1));
    one.deploy(
        BROKER
            .worker()
            .handle(
                child,
                job -> {
                  if (job.variables(Map.class).equals(Map.of())) {
                    return 5;
                  }
                  throw JobFailure.permanent("declined");
                }),
        job -> {
          rest(job, "start");
          var result = job.call("good", NewJob.of(child, null));
          job.step("note", step -> seen.add(result));
          return job.call("bad", NewJob.of(child, Map.of("isBad", true)));
        });
    Conditions.until(
        () ->
            BROKER
                .client()
                .api()
                .listRunsAll(list -> list.filter(runs -> runs.types(child)))
                .anyMatch(Run::hasIncident));
    assertEquals(List.of(Map.of("value", 5)), seen);
  }

  private void hold(Job job, String name) throws InterruptedException {
    job.step(
        name,
        String.class,
        StepOptions.defaults(),
        step -> "new",
        (step, held) -> seen.add(held + step.id().replace(job.id(), "")));
  }

  @Test
  void repeatedStepsAndRerunsAreUndone() throws InterruptedException {
    var undoable = List.of(done("hold", 1, "first"), done("hold (rerun)", 3, "second"));
    undoable.forEach(step -> step.getStepBuilder().setHasUndo(true));
    store(
        entry("millrace:undo", 1).setUndo(UndoEntry.getDefaultInstance()),
        undoable.get(0),
        failed("hold", 2, FINAL),
        slept("millrace:rerun", 3),
        undoable.get(1));
    one.deploy(
        job -> {
          for (var round = 0; round < 3; round++) {
            hold(job, "hold");
          }
          return rest(job, "pause");
        });
    BROKER.awaitSleeping(one.run);
    BROKER.client().runs().cancel(one.address());
    one.assertNoResult("cancelled");
    assertEquals(List.of("new:hold:3:undo", "second:hold:2:undo", "first:hold:1:undo"), seen);
  }

  /** Makes a worker begin its journal in format 0. */
  private static final class Unmarked implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        @SuppressWarnings("unchecked")
        public void sendMessage(Q request) {
          if (request instanceof WriteJournalRequest write) {
            var unmarked = write.toBuilder();
            unmarked.getEntriesBuilderList().forEach(NewEntry.Builder::clearEdition);
            super.sendMessage((Q) unmarked.build());
          } else {
            super.sendMessage(request);
          }
        }
      };
    }
  }

  @Test
  void sealedNamesRepeatAndAreUndone(@TempDir Path keys) throws InterruptedException {
    var codec =
        VariableCodec.create().encrypt(SubjectKeyStore.folder(keys), "customer", "pin").sealTexts();
    var settings = MillraceClient.builder().address(BROKER.address()).codec(codec);
    try (var client = settings.intercept(new Unmarked()).build()) {
      one.run = client.enqueue(NewJob.of(one.type, Map.of("customer", 7)).id("id"));
      one.deploy(
          Worker.builder(client),
          job -> {
            hold(job, "hold");
            rest(job, "pause");
            hold(job, "hold");
            job.step("note", step -> seen.add("awake"));
            return job.receive(List.of("never"), null);
          });
      BROKER.awaitSleeping(one.run);
      BROKER.advance(OneRun.DAY);
      Conditions.until(() -> !seen.isEmpty());
      assertFalse(storedNames().toString().matches(".*(hold|pause).*"));
      client.runs().cancel(one.address());
      one.assertNoResult("cancelled");
      one.worker.close();
    }
    assertEquals(List.of("awake", "new:hold:2:undo", "new:hold:1:undo"), seen);
  }

  @Test
  void aSecretNameIsFoundInPlainAndWrittenSealed(@TempDir Path keys) throws InterruptedException {
    var iban = "DE89370400440532013000";
    var codec = VariableCodec.create().encrypt(SubjectKeyStore.folder(keys), "customer", "iban");
    try (var client = MillraceClient.builder().address(BROKER.address()).codec(codec).build()) {
      store(client, Map.of("customer", 7, "iban", iban), done("check " + iban, 1, "stored"));
      one.deploy(
          Worker.builder(client),
          job -> {
            var secret = job.<Map<?, ?>>variables(Map.class).get("iban");
            var checked = keyOf(job, "check " + secret);
            job.step("pay " + secret, step -> seen.add(checked));
            return rest(job, "pause");
          });
      BROKER.awaitSleeping(one.run);
      assertTrue(storedNames().getLast().startsWith("pay <sealed>#"), storedNames().toString());
      one.assertEffects("stored");
      one.worker.close();
    }
  }

  @Test
  void checkReplayReportsWhatANewRunWouldBeRefusedFor() throws InterruptedException {
    var open =
        entry("pause", 1).setSleep(SleepEntry.newBuilder().setDurationMs(OneRun.DAY.toMillis()));
    store(done("pay", 1, "a"), done("pay", 2, "b"), open);
    var problem =
        problemOf(job -> List.of(keyOf(job, "pay"), keyOf(job, "pay"), rest(job, "pause")));
    assertTrue(problem.contains("in a new one") && problem.contains("withKey"), problem);
    JobHandler fixed =
        job -> {
          for (var round = 0; round < 2; round++) {
            keyOf(job.patched("keys") ? job.withKey(round) : job, "pay");
          }
          return rest(job, "pause");
        };
    assertEquals(new ReplayReport(1, List.of()), BROKER.client().checkReplay(one.type, fixed));
  }
}
