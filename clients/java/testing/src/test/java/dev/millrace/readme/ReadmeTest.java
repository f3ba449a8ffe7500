package dev.millrace.readme;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.JobFailure;
import dev.millrace.Message;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.NewSchedule;
import dev.millrace.NoResult;
import dev.millrace.RunAddress;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import dev.millrace.Worker;
import dev.millrace.api.RunEventKind;
import dev.millrace.api.RunState;
import dev.millrace.testing.MemoryBroker;
import dev.millrace.testing.MillraceBroker;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the examples of README.md that the site shows as tabs. test/repository/site.test.ts keeps
 * the copies equal.
 */
@SuppressWarnings("PMD.CloseResource") // The broker closes its client.
class ReadmeTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private final JobDefinition<Mail, Sent> sendMail =
      JobDefinition.of("send-mail", Mail.class, Sent.class);
  private final Smtp smtp = Mail::to;
  private final Crm crm = (user, key) -> new Account("A-1");
  private final Bank bank = (account, key) -> new Receipt(account.id());

  record Mail(String to) {}

  record Sent(String id) {}

  record User(String address) {}

  record Account(String id) {}

  record Receipt(String account) {}

  @FunctionalInterface
  interface Smtp {
    String send(Mail mail);
  }

  @FunctionalInterface
  interface Crm {
    Account create(User user, String key);
  }

  @FunctionalInterface
  interface Bank {
    Receipt charge(Account account, String key);
  }

  Object onboard(Job job, User user) throws Exception {
    var account = job.step("create", Account.class, step -> crm.create(user, step.id()));
    if (job.waitFor("verified", account.id(), Duration.ofDays(3), Map.class).isEmpty()) {
      job.call("remind", sendMail.job(new Mail(user.address())));
    }
    job.sleep("trial", Duration.ofDays(14));
    try {
      return job.step(
          "charge",
          Receipt.class,
          StepOptions.attempts(5),
          step -> bank.charge(account, step.id()));
    } catch (StepFailed e) {
      return job.call("dunning", "dunning-process", account, Map.class);
    }
  }

  @Test
  void steps() {
    var onboard = JobDefinition.of("onboard", User.class, Object.class);
    var user = new User("ada@example.com");
    var receipt = Map.of("account", "A-1");
    try (var broker =
        MemoryBroker.start(
            worker ->
                worker
                    .handle(onboard, this::onboard)
                    .handle(sendMail, (job, mail) -> new Sent("1")))) {
      var run = broker.client().enqueue(onboard.job(user));
      broker.client().publishMessage(Message.of("verified").correlationKey("A-1"));
      assertEquals(receipt, broker.client().result(run, Duration.ofSeconds(30)));
    }
  }

  @Test
  void job() {
    var client = BROKER.client();
    var to = "ada@example.com";
    var sendMail = JobDefinition.of("send-mail", Mail.class, Sent.class).withAttempts(8);
    var worker =
        Worker.builder(client).handle(sendMail, (job, mail) -> new Sent(smtp.send(mail))).start();

    var run = client.enqueue(sendMail.job(new Mail(to)).id("welcome-" + to));
    // Throws NoResult after an incident, a failure or a cancellation.
    Sent sent = client.result(run, Duration.ofMinutes(1));
    worker.close();
    assertEquals(new Sent(to), sent);
  }

  @Test
  void runs() {
    var client = BROKER.client();
    var isDown = new AtomicBoolean(true);
    var worker =
        Worker.builder(client)
            .handle(
                sendMail,
                (job, mail) -> {
                  if (isDown.getAndSet(false)) {
                    throw JobFailure.permanent(new IllegalStateException("down"));
                  }
                  return new Sent(mail.to());
                })
            .start();
    var enqueued = client.enqueue(sendMail.job(new Mail("bob")));
    assertThrows(NoResult.class, () -> client.result(enqueued, Duration.ofMinutes(1)));
    var api = client.api();
    var failed =
        api.listRunsAll(
                list -> list.filter(runs -> runs.types("send-mail").states(RunState.FAILED)))
            .toList();
    failed.forEach(run -> client.runs().retry(RunAddress.of(run.key())));
    var sent = client.result(enqueued, Duration.ofMinutes(1));
    worker.close();
    assertEquals(new Sent("bob"), sent);
  }

  record Token(String text) {}

  Object answer(Job job) throws Exception {
    return job.step(
        "write",
        Boolean.class,
        step -> {
          for (var text : List.of("Hello", ", ", "Ada")) {
            job.emit("token", new Token(text));
          }
          return true;
        });
  }

  String follow(MillraceClient client, long key) {
    // A discard says that the code which has emitted a part runs again.
    var parts = new TreeMap<Integer, String>();
    try (var events = client.api().followRun(it -> it.ref(ref -> ref.key(key)))) {
      events.forEach(
          event -> {
            int part = event.part().orElse(0);
            if (event.kind() == RunEventKind.OUTPUT) {
              parts.merge(part, event.data().as(Token.class).text(), String::concat);
            } else if (event.kind() == RunEventKind.DISCARD) {
              parts.remove(part);
            }
          });
    }
    return String.join("", parts.values());
  }

  @Test
  void following() {
    var client = BROKER.client();
    var worker = Worker.builder(client).handle("answer", this::answer).start();
    var text = follow(client, client.enqueue(NewJob.of("answer", Map.of())).key());
    worker.close();
    assertEquals("Hello, Ada", text);
  }

  @Test
  void schedule() {
    var client = BROKER.client();
    client
        .schedules()
        .set(
            NewSchedule.ofJob("ledger-acme", NewJob.of("export-ledger", Map.of("customer", "acme")))
                .cron("30 2 * * *")
                .timeZone(ZoneId.of("Europe/Berlin")));
    assertEquals("ledger-acme", client.schedules().get("ledger-acme").getId());
  }

  @Test
  void quickStart() throws Exception {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var builder =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Shop.class.getName())
            .directory(new File("../../../examples/first-worker"))
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put("MILLRACE_ADDRESS", BROKER.address());
    var program = builder.start();
    try {
      var line =
          CompletableFuture.supplyAsync(() -> program.inputReader().lines().findFirst().orElse(""));
      assertEquals("the process has ended: Receipt[charged=12.0]", line.get(2, TimeUnit.MINUTES));
    } finally {
      program.destroyForcibly().waitFor();
    }
  }
}
