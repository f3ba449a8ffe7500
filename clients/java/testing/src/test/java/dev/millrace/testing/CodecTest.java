package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.BpmnError;
import dev.millrace.Job;
import dev.millrace.JobFailure;
import dev.millrace.Message;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewInstance;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.ObjectStore;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.SubjectKeyStore;
import dev.millrace.VariableCodec;
import dev.millrace.Worker;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Sealed and stored values on their way through a broker. */
@Timeout(120)
class CodecTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(50);
  private static final Duration MOMENT = Duration.ofMillis(1);
  private static final String IBAN = "DE02120300000000202051";
  private static final Map<String, Object> SECRET = Map.of("customerId", 17, "iban", IBAN);

  private final List<String> sent = new CopyOnWriteArrayList<>();
  private final List<String> steps = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isDown = new AtomicBoolean();

  record Claim(String iban, byte[] scan) {}

  private final class Recorder implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q message) {
          sent.add(message.toString());
          super.sendMessage(message);
        }
      };
    }
  }

  private record FailingOnce(ObjectStore store, AtomicBoolean isDown) implements ObjectStore {
    @Override
    public void markCluster(String identity) throws IOException {
      throw new IOException("marks are denied");
    }

    @Override
    public void put(String id, byte[] content) throws IOException {
      if (isDown.getAndSet(false)) {
        throw new IOException("the store is down");
      }
      store.put(id, content);
    }

    @Override
    public Optional<byte[]> get(String id) throws IOException {
      return store.get(id);
    }
  }

  private Object pay(Job job) throws InterruptedException {
    Claim claim = job.variables(Claim.class);
    assertTrue(job.progress(Map.of("iban", claim.iban())));
    var account =
        job.step(
            "look",
            String.class,
            step -> {
              steps.add("look");
              return claim.iban();
            });
    var scan =
        job.step(
            "copy",
            byte[].class,
            step -> {
              steps.add("copy");
              isDown.set(job.attempt() == 1);
              return claim.scan();
            });
    return job.call(
        "echo", NewJob.of("echo", Map.of("customerId", 17, "iban", account, "scan", scan)));
  }

  @Test
  void noPlainValueReachesTheBroker(@TempDir Path keyFolder, @TempDir Path objects)
      throws IOException {
    var keys = SubjectKeyStore.folder(keyFolder);
    var codec =
        VariableCodec.create()
            .offload(new FailingOnce(ObjectStore.folder(objects), isDown))
            .encrypt(keys, "customerId", "iban");
    var scan = new byte[300_000];
    scan[7] = -1;
    try (var client =
        MillraceClient.builder()
            .address("grpc://" + BROKER.address())
            .codec(codec)
            .intercept(new Recorder())
            .build()) {
      var erased = client.enqueue(NewJob.of("pay", Map.of("customerId", 18, "iban", IBAN)));
      keys.delete("18");
      var input = Map.of("customerId", 17, "iban", IBAN, "scan", scan);
      var run = client.enqueue(NewJob.of("pay", input).backoff(MOMENT, MOMENT));
      try (var ignored =
          Worker.builder(client)
              .handle("pay", this::pay)
              .handle(
                  "echo",
                  job -> job.variables(Map.class),
                  options -> options.variables("iban", "scan"))
              .start()) {
        var result = client.result(run.key(), Claim.class, WAIT);
        assertEquals(IBAN, result.iban());
        assertArrayEquals(scan, result.scan());
        assertEquals(
            2, client.result(run.key(), Map.class, WAIT).size(), "the subject stays hidden");
        var incident = assertThrows(NoResult.class, () -> client.result(erased, WAIT));
        assertTrue(incident.getMessage().contains("variable 'iban': the keys of the subject '18'"));
      }
    }
    assertEquals(List.of("look", "copy"), steps);
    var all = String.join("\n", sent);
    assertFalse(isDown.get(), "the store has failed once");
    assertFalse(all.contains(IBAN));
    assertTrue(all.length() < scan.length);
  }

  record Customer(int customerId) {}

  private static Object tell(Job job) throws InterruptedException {
    Claim claim = job.variables(Claim.class);
    job.report(1, 2, "at " + claim.iban().substring(0, 18));
    var iban = claim.iban();
    job.log().warn("paying {}", iban);
    assertThrows(
        StepFailed.class,
        () ->
            job.step(
                "refuse",
                String.class,
                StepOptions.once(),
                step -> {
                  throw new IOException(claim.iban());
                }));
    job.step("go-on", Integer.class, step -> 1);
    throw JobFailure.permanent("bad " + claim.iban());
  }

  @Test
  void noCodecGivesNoEnvelopeAndNoTextHasAnOpenedValue(@TempDir Path keyFolder) {
    var codec =
        VariableCodec.create().encrypt(SubjectKeyStore.folder(keyFolder), "customerId", "iban");
    var address = "grpc://" + BROKER.address();
    try (var client =
            MillraceClient.builder()
                .address(address)
                .codec(codec)
                .intercept(new Recorder())
                .build();
        var plain = MillraceClient.builder().address(address).build();
        var ignored = Worker.builder(client).handle("tell", CodecTest::tell).start();
        var unused =
            Worker.builder(plain)
                .handle("read", job -> job.variables(Map.class))
                .handle("read-text", job -> Map.of("text", job.variables()))
                .handle("ignore", job -> job.variables(Customer.class))
                .start()) {
      var secret = Map.of("customerId", 17, "iban", IBAN);
      var passed = client.enqueue(NewJob.of("ignore", secret));
      assertEquals(new Customer(17), client.result(passed.key(), Customer.class, WAIT));
      Map.of("read", "'iban' is sealed", "read-text", "'iban' is sealed", "tell", "bad <sealed>")
          .forEach(
              (type, text) -> {
                var run = client.enqueue(NewJob.of(type, secret));
                var incident = assertThrows(NoResult.class, () -> client.result(run, WAIT));
                assertTrue(incident.getMessage().contains(text), incident.getMessage());
              });
    }
    var all = String.join("\n", sent);
    assertTrue(all.contains("bad <sealed>"));
    assertFalse(all.contains(IBAN.substring(0, 16)));
  }

  @Test
  void theLogOfAWorkerHasNoOpenedValue(@TempDir Path folder) {
    var codec =
        VariableCodec.create().encrypt(SubjectKeyStore.folder(folder), "customerId", "iban");
    var settings = MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec);
    var lines = new ByteArrayOutputStream();
    var before = System.err; // NOPMD: CloseResource. The stream belongs to the process.
    System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
    try (var client = settings.build();
        var ignored = Worker.builder(client).handle("logged", CodecTest::failWithCause).start()) {
      var run = client.enqueue(NewJob.of("logged", SECRET).attempts(1));
      assertThrows(NoResult.class, () -> client.result(run, WAIT));
    } finally {
      System.setErr(before);
    }
    var log = lines.toString(StandardCharsets.UTF_8);
    assertTrue(log.contains("Caused by: java.io.IOException: no <sealed>"), log);
    assertFalse(log.contains(IBAN), log);
  }

  private static Object failWithCause(Job job) {
    var cause = new IOException("no " + ((Map<?, ?>) job.variables(Map.class)).get("iban"));
    throw new IllegalStateException("not paid", cause);
  }

  private Object payByName(Job job) throws Exception {
    var name = "pay-" + job.<Claim>variables(Claim.class).iban();
    job.step(name, Map.class, step -> Map.of("customerId", 18, "isNew", steps.add("pay")));
    job.sleep("Lovelace-sleep", MOMENT);
    job.waitFor("Lovelace-wait", "paid", "17", null, Map.class);
    job.waitFor("sent", "17", null, Map.class);
    throw JobFailure.permanent(
        "Lovelace " + job.call("Lovelace-call", NewJob.of("find", Map.of())));
  }

  private static Object find(Job job) throws Exception {
    job.log().warn("Lovelace");
    job.step("Lovelace-step", String.class, step -> IBAN);
    return Map.of("names", job.<Map<?, ?>>variables(Map.class).size());
  }

  @Test
  void namesCallsAndTextsStaySealed(@TempDir Path keyFolder) throws IOException {
    var keys = SubjectKeyStore.folder(keyFolder);
    var codec = VariableCodec.create().encrypt(keys, "customerId", "iban").sealTexts();
    var settings = MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec);
    try (var client = settings.intercept(new Recorder()).build();
        var ignored = Worker.builder(client).handle("by-name", this::payByName).start();
        var unused = Worker.builder(client).handle("find", CodecTest::find).start()) {
      for (var name : List.of("paid", "sent")) {
        client.publishMessage(
            Message.of(name).correlationKey("17").timeToLive(Duration.ofHours(1)));
      }
      var run = client.enqueue(NewJob.of("by-name", Map.of("customerId", 17, "iban", IBAN)));
      var text = assertThrows(NoResult.class, () -> client.result(run, WAIT)).getMessage();
      var envelope = text.substring(text.indexOf('{'), text.lastIndexOf('}') + 1);
      var opened = new String(codec.decode(envelope, byte[].class), StandardCharsets.UTF_8);
      assertTrue(opened.contains("Lovelace {names=0}"), opened);
    }
    assertEquals(List.of("pay"), steps);
    assertEquals(1, keys.delete("18"));
    assertFalse(sent.stream().anyMatch(one -> one.contains(IBAN) || one.contains("Lovelace")));
  }

  private static Object waitByIban(Job job) throws InterruptedException {
    job.waitFor("paid", job.<Claim>variables(Claim.class).iban(), MOMENT, Map.class);
    return null;
  }

  private static Object throwIban(Job job) {
    throw new BpmnError(job.<Claim>variables(Claim.class).iban());
  }

  @Test
  void sealedValuesInKeysAreRefused(@TempDir Path folder) {
    var codec =
        VariableCodec.create()
            .encrypt(SubjectKeyStore.folder(folder), "customerId", "iban")
            .sealTexts();
    var settings = MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec);
    var refusal = "found that of 'iban'";
    try (var client = settings.intercept(new Recorder()).build();
        var ignored =
            Worker.builder(client)
                .handle("key", CodecTest::waitByIban)
                .handle("code", CodecTest::throwIban)
                .start()) {
      for (var command :
          List.<Executable>of(
              () -> client.enqueue(NewJob.of("key", Map.of("all", List.of(SECRET))).id("a" + IBAN)),
              () ->
                  client.publishMessage(Message.of("paid").correlationKey(IBAN).variables(SECRET)),
              () -> client.createInstance(NewInstance.of("pay").businessId(IBAN).variables(SECRET)),
              () -> client.broadcastSignal(IBAN, SECRET))) {
        assertTrue(assertThrows(MillraceException.class, command).getMessage().contains(refusal));
      }
      for (var type : List.of("key", "code")) {
        var run = client.enqueue(NewJob.of(type, SECRET));
        var text = assertThrows(NoResult.class, () -> client.result(run, WAIT)).getMessage();
        var envelope = text.substring(text.indexOf('{'), text.lastIndexOf('}') + 1);
        var opened = new String(codec.decode(envelope, byte[].class), StandardCharsets.UTF_8);
        assertTrue(opened.contains(refusal), opened);
      }
    }
    assertFalse(sent.stream().anyMatch(one -> one.contains(IBAN)));
  }

  /** A process logs each once, and another test may have been first. */
  private static void forgetWarnings() throws ReflectiveOperationException {
    var warnings = Class.forName("dev.millrace.CodecWarning");
    var isLogged = warnings.getDeclaredField("isLogged");
    isLogged.setAccessible(true); // NOPMD - Only a test may reset it.
    for (var warning : warnings.getEnumConstants()) {
      ((AtomicBoolean) isLogged.get(warning)).set(false);
    }
  }

  private static Object serveSeveral(Job job) throws InterruptedException {
    var opened = job.variables();
    job.log().warn(opened);
    job.step("pay", String.class, step -> "done");
    return null;
  }

  @Test
  void whatStaysUnprotectedCausesWarnings(@TempDir Path folder) throws Exception {
    var codec =
        VariableCodec.create()
            .offload(new FailingOnce(ObjectStore.folder(folder), isDown), 1_000)
            .encrypt(SubjectKeyStore.folder(folder), "customerId", "iban");
    var settings = MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec);
    var lines = new ByteArrayOutputStream();
    var before = System.err; // NOPMD: CloseResource. The stream belongs to the process.
    forgetWarnings();
    System.setErr(new PrintStream(lines, true, StandardCharsets.UTF_8));
    try (var client = settings.build();
        var ignored = Worker.builder(client).handle("several", CodecTest::serveSeveral).start()) {
      var payees = Map.of("all", List.of(SECRET, Map.of("customerId", 18, "iban", IBAN)));
      client.result(client.enqueue(NewJob.of("several", payees).id(IBAN.substring(1))), WAIT);
      client.broadcastSignal("data", Map.of("a", Map.of("millrace:codec", Map.of("v", 1))));
      // A writer does not wait long for the identity, and asks again later.
      while (!lines.toString(StandardCharsets.UTF_8).contains("marks are denied")) {
        client.broadcastSignal("mark", Map.of("scan", new byte[2_000]));
      }
    } finally {
      System.setErr(before);
    }
    for (var part : List.of("seems to have", "use sealTexts", "several subjects", "sent as data")) {
      assertTrue(lines.toString(StandardCharsets.UTF_8).contains(part), part);
    }
  }

  @Test
  void clientsAndWorkersMarkTheStores(@TempDir Path folder) throws IOException {
    var codec =
        VariableCodec.create()
            .offload(ObjectStore.folder(folder), 100)
            .encrypt(SubjectKeyStore.folder(folder), "customerId", "iban");
    var settings = MillraceClient.builder().address("grpc://" + BROKER.address()).codec(codec);
    var claim = new Claim(IBAN, new byte[200]);
    var endsAt = System.nanoTime() + Duration.ofMinutes(2).toNanos();
    try (var client = settings.build();
        var ignored = Worker.builder(client).handle("mark", job -> claim).start()) {
      // A writer does not wait long for the identity, and asks again later.
      while (!isMarked(folder)) {
        assertTrue(System.nanoTime() < endsAt, "the marks are missing");
        var run = client.enqueue(NewJob.of("mark", Map.of("customerId", 17, "iban", IBAN)));
        client.result(run.key(), Claim.class, WAIT);
      }
    }
  }

  private static boolean isMarked(Path folder) throws IOException {
    var uses = new StringBuilder();
    var identity = "";
    try (var files = Files.walk(folder)) {
      for (var file : files.toList()) {
        var name = file.getFileName().toString();
        if (name.endsWith(".use")) {
          uses.append(Files.readString(file).replace("\"", ""));
        } else if (name.startsWith(".cluster-")) {
          identity = name.replace(".cluster-", "");
        }
      }
    }
    var end = ",clusterIdentity:" + identity + "}";
    return uses.indexOf("{subjectName:customerId" + end) >= 0
        && uses.indexOf("tenantId:<default>" + end) >= 0;
  }
}
