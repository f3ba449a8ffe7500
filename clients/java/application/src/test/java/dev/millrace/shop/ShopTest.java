package dev.millrace.shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.CodecException;
import dev.millrace.FailureListener;
import dev.millrace.Interceptor;
import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.Message;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.NewInstance;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.Outbox;
import dev.millrace.RunAddress;
import dev.millrace.S3Store;
import dev.millrace.VariableCodec;
import dev.millrace.api.RunState;
import dev.millrace.spring.JobWorker;
import dev.millrace.spring.JobWorkers;
import dev.millrace.testing.MillraceBroker;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.MDC;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Scope;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A service on Spring Boot 4 with Jackson 3, protobuf 3, an old gRPC, Actuator, PostgreSQL and S3,
 * against a real broker.
 */
@Timeout(180)
@ExtendWith(OutputCaptureExtension.class)
class ShopTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final JobDefinition<Order, Long> CHARGE =
      JobDefinition.of("charge", Order.class, Long.class)
          .withAttempts(1)
          .withFailWhenExhausted(true);
  private static final AtomicBoolean IS_BANK_UP = new AtomicBoolean();
  private static final BlockingQueue<Object> EVENTS = new LinkedBlockingQueue<>();

  private static Process services;
  private static String databaseUrl;
  private static String s3Url;

  record Order(long totalCents, LocalDate day) {}

  static class Mailer<T> {
    @JobWorker("mail")
    void mail(T input) {
      EVENTS.add(input);
    }
  }

  static class OrderMailer extends Mailer<Order> {}

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Shop {
    @JobWorker("charge")
    long charge(Job job, Order order) throws Exception {
      job.all(
          List.of(
              () ->
                  job.step(
                      "reserve",
                      Boolean.class,
                      step -> EVENTS.add("reserved in " + MDC.get("type")))));
      if (!IS_BANK_UP.get()) {
        throw new IOException("the bank is down");
      }
      return order.totalCents();
    }

    @Bean
    @Scope("prototype")
    OrderMailer mailer() {
      return new OrderMailer();
    }

    @Bean
    Interceptor logContext() {
      return Interceptor.logContext();
    }

    @Bean
    FailureListener failures() {
      return (job, error, isFinal) -> EVENTS.add(error.getMessage());
    }
  }

  @BeforeAll
  static void startServices() throws IOException {
    services =
        new ProcessBuilder(
                "node",
                "test/conformance/languages/outbox-and-s3.ts",
                BROKER.address())
            .directory(Path.of("../../..").toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    var database = URI.create(services.inputReader().readLine());
    databaseUrl =
        "jdbc:postgresql://127.0.0.1:"
            + database.getPort()
            + database.getPath()
            + "?user="
            + database.getUserInfo();
    s3Url = services.inputReader().readLine();
  }

  @AfterAll
  static void stopServices() throws IOException, InterruptedException {
    services.getOutputStream().close();
    assertEquals(0, services.waitFor());
  }

  @Test
  void aServiceRunsItsJobsAndDrains(CapturedOutput log) throws Exception {
    try (var shop =
        SpringApplication.run(
            Shop.class,
            "--millrace.address=" + BROKER.address(),
            "--spring.datasource.url=" + databaseUrl,
            "--spring.jackson.property-naming-strategy=SNAKE_CASE",
            "--management.health.millrace.enabled=true")) {
      var health = shop.getBean("millraceHealthIndicator", HealthIndicator.class);
      Awaitility.await().atMost(WAIT).until(() -> Status.UP.equals(health.health().getStatus()));

      failAndRetry(shop.getBean(MillraceClient.class));
      assertTrue(
          Pattern.compile("job failed .*type=charge, jobKey=\\d+.*error=the bank is down")
              .matcher(log.getOut())
              .find());
      assertEquals(
          1,
          shop.getBean(MeterRegistry.class)
              .get("millrace.job.duration")
              .tags("millrace.job.type", "charge", "millrace.job.outcome", "fail")
              .timer()
              .count());
      writeToOutbox(shop);

      assertEquals(List.of(), shop.getBean(JobWorkers.class).worker().orElseThrow().drain());
      assertEquals(Status.DOWN, health.health().getStatus());
      assertEquals(List.of(), List.copyOf(EVENTS));
    }
  }

  private static void failAndRetry(MillraceClient client) throws InterruptedException {
    var run = client.enqueue(CHARGE.job(new Order(1999, LocalDate.of(2027, 1, 2))));
    assertThrows(NoResult.class, () -> client.result(run, WAIT));
    assertEquals(
        List.of("reserved in charge", "the bank is down"), List.of(EVENTS.take(), EVENTS.take()));

    var failed =
        Awaitility.await()
            .atMost(WAIT)
            .until(
                () ->
                    client
                        .api()
                        .listRunsAll(list -> list.filter(runs -> runs.states(RunState.FAILED)))
                        .findFirst(),
                Optional::isPresent)
            .orElseThrow();
    var input =
        client
            .api()
            .getRun(call -> call.ref(ref -> ref.key(failed.key())))
            .run()
            .orElseThrow()
            .input()
            .orElseThrow();
    assertEquals(Map.of("total_cents", 1999, "day", "2027-01-02"), input.as(Map.class));

    IS_BANK_UP.set(true);
    assertEquals(
        1999, client.result(client.runs().retry(RunAddress.of(failed.key())), Long.class, WAIT));
  }

  private static void writeToOutbox(ApplicationContext shop) throws InterruptedException {
    var outbox = Outbox.of(shop.getBean(MillraceClient.class));
    var jdbc = shop.getBean(JdbcTemplate.class);
    var transactions = shop.getBean(TransactionTemplate.class);
    jdbc.execute(outbox.schema());
    Consumer<NewJob<?>> enqueue =
        job -> jdbc.execute((Connection connection) -> outbox.enqueue(connection, job));

    assertThrows(
        MillraceException.class, () -> enqueue.accept(NewJob.of("mail", new Order(1, null))));
    transactions.executeWithoutResult(
        status -> {
          enqueue.accept(NewJob.of("mail", new Order(2, null)));
          status.setRollbackOnly();
        });
    transactions.executeWithoutResult(
        status -> {
          assertThrows(
              MillraceException.class, () -> enqueue.accept(NewJob.of("mail", null).keepId(WAIT)));
          enqueue.accept(
              NewJob.of("mail", new Order(3, null))
                  .id("A")
                  .ifExists(NewJob.IfExists.REPLACE)
                  .keepId(Duration.ofHours(1))
                  .attempts(2)
                  .priority(1)
                  .backoff(WAIT, WAIT)
                  .failWhenExhausted(true)
                  .keep(Duration.ofDays(1), Duration.ofDays(1))
                  .at(Instant.EPOCH)
                  .tags("shop")
                  .queue("mails"));
          jdbc.execute(
              (Connection connection) ->
                  outbox.publishMessage(connection, Message.of("paid").correlationKey("A")));
        });
    assertEquals(new Order(3, null), EVENTS.take());

    BROKER.client().deploy(Path.of("../../../examples/first-worker/order.bpmn"));
    transactions.execute(
        status ->
            jdbc.execute(
                (Connection connection) ->
                    outbox.createInstance(
                        connection,
                        NewInstance.of("order").businessId("A").variables(Map.of("total", 1)))));
    // A relay deletes only the rows that have taken effect.
    Awaitility.await()
        .atMost(WAIT)
        .untilAsserted(
            () ->
                assertEquals(
                    List.of(), jdbc.queryForList("SELECT name, error FROM millrace_outbox")));
  }

  @Test
  void largeValuesGoToS3() {
    System.setProperty("aws.disableEc2Metadata", "true");
    try (var s3 =
        S3Client.builder()
            .endpointOverride(URI.create(s3Url))
            .region(Region.US_EAST_1)
            .defaultsMode(DefaultsMode.STANDARD)
            .credentialsProvider(() -> AwsBasicCredentials.create("test", "test"))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .serviceConfiguration(
                settings -> settings.pathStyleAccessEnabled(true).chunkedEncodingEnabled(false))
            .build()) {
      var store = new S3Store(s3, "bucket", "claims/");
      var codec = VariableCodec.create().offload(store);
      var variables = Map.of("scan", "x".repeat(1_000_000));
      assertEquals(variables, codec.decode(codec.encode(variables), Map.class));
      store.markCluster("one");
      var keys =
          s3.listObjectsV2(list -> list.bucket("bucket")).contents().stream()
              .map(S3Object::key)
              .toList();
      Assertions.assertLinesMatch(List.of("claims/.cluster-one", "claims/[0-9a-f]{32}"), keys);
      assertEquals(Optional.empty(), store.get("0".repeat(32)));
      assertThrows(CodecException.class, () -> store.get("../other"));
    }
  }
}
