package dev.millrace.testing;

import dev.millrace.Authentication;
import dev.millrace.ErrorCode;
import dev.millrace.JobRun;
import dev.millrace.MillraceClient;
import dev.millrace.MillraceException;
import dev.millrace.Worker;
import dev.millrace.api.RunState;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A broker with a data folder of its own.
 *
 * <pre>{@code
 * class ReminderTest {
 *   @RegisterExtension static final MillraceBroker broker = MillraceBroker.start();
 *
 *   @Test
 *   void remindsAfterThreeDays() {
 *     // Deploy, start a worker and an instance with broker.client().
 *     broker.advance(Duration.ofDays(3));
 *     // The reminder was sent.
 *   }
 * }
 * }</pre>
 *
 * <p>The broker is the program {@code millrace} of the npm package {@code @millrace/broker}, so the
 * machine needs Node. The environment variable {@code MILLRACE_BROKER} names the command that
 * starts it, such as {@code node /src/millrace/broker/bin/millrace.js}. Default: {@code npx
 * --no-install millrace}.
 */
public final class MillraceBroker implements BeforeAllCallback, AfterAllCallback, AutoCloseable {
  /** How long the broker may take to start, and to end. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration SLEEP_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MS = 10;

  /** Limits a whole call of {@link #advanceInSteps}. */
  private static final Duration ADVANCE_TIMEOUT = Duration.ofMinutes(10);

  private static final Pattern ADDRESS = Pattern.compile("\"gateway\":\"([^\"]+)\"");
  private static final String CURE = "Set MILLRACE_BROKER to the command that starts it";

  private final Path folder;
  private final String address;
  private final MillraceClient client;

  /** Its calls may wait for the workers. */
  private final MillraceClient clock;

  private Process process;

  /**
   * Test classes that have begun and not ended. JUnit also calls the extension for each nested one.
   */
  private final AtomicInteger openClasses = new AtomicInteger();

  private MillraceBroker() {
    try {
      folder = Files.createTempDirectory("millrace-test-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    address = run("0");
    var builder =
        MillraceClient.builder().address("grpc://" + address).authentication(Authentication.none());
    client = builder.build();
    clock = builder.timeout(ADVANCE_TIMEOUT).build();
  }

  /** Starts a broker, and waits until it serves. */
  public static MillraceBroker start() {
    return new MillraceBroker();
  }

  /** Where clients find the broker: {@code host:port}. */
  public String address() {
    return address;
  }

  /** A client of this broker. It is closed with the broker. */
  public MillraceClient client() {
    return client;
  }

  /**
   * A worker that replays its handlers after every step, so that a test finds what a replay would
   * get wrong.
   */
  public Worker.Builder worker() {
    return Worker.builder(client).replayEachStep(true);
  }

  /**
   * Waits until a run is parked at a sleep, a wait or a call, so that {@link #advance} counts for
   * it.
   *
   * @throws IllegalStateException if it fails or ends first, or after 30 s
   */
  public void awaitSleeping(JobRun<?> run) throws InterruptedException {
    var endsAt = System.nanoTime() + SLEEP_TIMEOUT.toNanos();
    while (true) {
      var found =
          client
              .api()
              .getRun(call -> call.ref(ref -> ref.key(run.key())))
              .run()
              .orElseThrow(
                  () -> new IllegalStateException("expected the run to sleep, but it is unknown"));
      if (found.state() == RunState.SLEEPING) {
        return;
      }
      if (found.hasIncident() || found.endedAt().isPresent() || System.nanoTime() - endsAt >= 0) {
        throw new IllegalStateException(
            "expected the run to sleep, but it is "
                + found.state()
                + ". "
                + found.error().orElse(""));
      }
      Thread.sleep(POLL_MS);
    }
  }

  /**
   * Moves the clock of the broker in one jump. Timers that are due by then fire. Before and after,
   * it waits until the workers are idle, each time for at most 5 s. It does not wait for a handler
   * that stays blocked for 200 ms, as at a latch. Before the jump that includes a handler without
   * steps that sleeps or awaits a future, so that a timer can overtake it.
   */
  public void advance(Duration duration) {
    new Advance(clock.api(), address).jump(duration);
  }

  /**
   * Moves the clock from one due time to the next, and waits at each until the workers are idle. So
   * sleeps that follow each other all pass. With zero it only waits.
   *
   * @throws MillraceException with {@link ErrorCode#FAILED_PRECONDITION} if they stay busy for 60 s
   */
  public void advanceInSteps(Duration duration) {
    new Advance(clock.api(), address).inSteps(duration);
  }

  /** Kills the broker, as a crash does, and starts it again at the same address with its data. */
  public void restart() {
    end(process.destroyForcibly());
    run(address.substring(address.lastIndexOf(':') + 1));
  }

  /** The nearest npm installation. npx passes no signal on, so the broker would stay behind. */
  private static List<String> installed() {
    for (var folder = Path.of("").toAbsolutePath(); folder != null; folder = folder.getParent()) {
      var program = folder.resolve("node_modules/.bin/millrace");
      if (Files.isSymbolicLink(program)) {
        return List.of("node", program.toString());
      }
    }
    return List.of("npx", "--no-install", "millrace");
  }

  /** Starts the program. Returns its address. */
  private String run(String port) {
    var given = System.getenv("MILLRACE_BROKER");
    var command = new ArrayList<>(given == null ? installed() : List.of(given.split("\\s+")));
    command.addAll(List.of("broker", "--port", port, "--management-port", "0"));
    command.addAll(List.of("--clock", "controlled", "--data-dir", folder.toString()));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    // Its options in the environment, such as a port, are not for this one.
    builder.environment().keySet().removeIf(name -> name.startsWith("MILLRACE_"));
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new IllegalStateException(
          "expected the broker to start, but " + e.getMessage() + ". " + CURE, e);
    }
    var text = new StringBuffer();
    var found = new CompletableFuture<String>();
    var reader = new Thread(() -> read(process, text, found), "millrace-test-broker");
    reader.setDaemon(true);
    reader.start();
    try {
      return found.get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      end(process.destroyForcibly());
      throw new IllegalStateException(
          "expected the broker to serve, but it did not. " + CURE + ". It said:\n" + text, e);
    }
  }

  /** Reads the log, which tells the address, until the broker has ended. */
  private static void read(Process process, StringBuffer text, CompletableFuture<String> found) {
    try (var lines =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (found.isDone()) {
          continue;
        }
        text.append(line).append('\n');
        var match = ADDRESS.matcher(line);
        if (match.find()) {
          found.complete(match.group(1));
        }
      }
    } catch (IOException e) {
      // The broker was killed.
    }
    found.completeExceptionally(new IllegalStateException("the broker has ended"));
  }

  private static void end(Process process) {
    try {
      if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    openClasses.incrementAndGet();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (openClasses.decrementAndGet() <= 0) {
      close();
    }
  }

  /** Stops the broker and removes its data. */
  @Override
  public void close() {
    client.close();
    clock.close();
    process.destroy();
    end(process);
    try (var files = Files.walk(folder)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
