package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Job;
import dev.millrace.JobDefinition;
import dev.millrace.JobHandler;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.Operand;
import dev.millrace.RunAddress;
import dev.millrace.StepFailed;
import dev.millrace.StepOptions;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the rules of the edition mean in Java. The shared files of transitions have the rest. */
@Timeout(180)
class EditionStepsTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Duration DAY = Duration.ofDays(1);
  private static final List<String> STOP = List.of("stop");

  private final List<Object> seen = new CopyOnWriteArrayList<>();

  private static MemoryBroker start(JobHandler handler) {
    return MemoryBroker.start(
        MillraceClient.builder().edition(2027),
        worker -> worker.handle("run", handler).handle("child", job -> "done"));
  }

  private static Object resultOf(JobHandler handler) {
    try (var broker = start(handler)) {
      return broker.client().result(broker.client().enqueue(NewJob.of("run", null)), WAIT);
    }
  }

  private static void assertRefused(String cure, JobHandler handler) {
    var message = assertThrows(NoResult.class, () -> resultOf(handler)).getMessage();
    assertTrue(message.contains(cure), message);
  }

  private static Object rest(Job job, String name) throws InterruptedException {
    job.sleep(name, DAY);
    return name;
  }

  /** Uses each call, and is undone. */
  public static final class Saga implements Callable<List<Object>> {
    private final List<Object> seen = new CopyOnWriteArrayList<>();

    private Object handle(Job job) throws Exception {
      var left = new int[] {100};
      job.step("hold", StepOptions.defaults(), step -> seen.add("hold"), step -> seen.add(left[0]));
      try {
        job.step("pay", StepOptions.defaults().timeout(WAIT), step -> decline());
      } catch (StepFailed e) {
        left[0] -= job.patched("fee") ? 30 : 0;
      }
      job.deprecatePatch("old");
      var child = JobDefinition.of("child", Object.class, Object.class);
      job.<Object>all(
          List.of(
              () -> job.call("one", child.job(null)),
              () -> job.callAll("many", child, List.of(Map.of()))));
      var winner =
          job.<Object>race(
              List.of(Operand.single(() -> job.receive(STOP, null)), () -> rest(job, "limit")));
      job.step("raced", step -> seen.add(winner));
      var name = job.receive(STOP, null).orElseThrow().name();
      job.step("received", step -> seen.add(name));
      return job.receive(STOP, null);
    }

    private void decline() {
      seen.add("pay");
      throw new IllegalStateException("it is declined");
    }

    @Override
    public List<Object> call() {
      try (var broker = start(this::handle)) {
        var run = broker.client().enqueue(NewJob.of("run", null).attempts(2));
        broker.advance(DAY.multipliedBy(2));
        broker.client().runs().send(RunAddress.of(run.key()), "stop", null);
        broker.advance(Duration.ZERO);
        broker.client().runs().cancel(RunAddress.of(run.key()));
        broker.advance(Duration.ZERO);
        return seen;
      }
    }
  }

  /** Loads the SDK anew, and notes which of its classes are used. */
  private static final class Recorder extends URLClassLoader {
    final Set<String> files = ConcurrentHashMap.newKeySet();

    Recorder() {
      super(
          Stream.of(Job.class, MemoryBroker.class, Saga.class)
              .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
              .toArray(URL[]::new),
          Thread.currentThread().getContextClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolves) throws ClassNotFoundException {
      if (!name.startsWith("dev.millrace.") || name.startsWith("dev.millrace.contract.")) {
        return super.loadClass(name, resolves);
      }
      files.add(name.replaceAll(".*\\.|\\$.*", "") + ".java");
      synchronized (getClassLoadingLock(name)) {
        var loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
      }
    }
  }

  private static List<String> legacyFiles() throws IOException {
    try (var files = Files.list(Path.of("../client/src/main/legacy/dev/millrace"))) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Test
  void aRunOfTheEditionLoadsNoClassOfLegacy() throws Exception {
    try (var recorder = new Recorder()) {
      var saga =
          (Callable<?>) recorder.loadClass(Saga.class.getName()).getConstructor().newInstance();
      assertEquals(List.of("hold", "pay", "pay", "limit", "stop", 70), saga.call());
      assertTrue(recorder.files.contains("Undoing.java"));
      assertFalse(legacyFiles().isEmpty());
      assertEquals(List.of(), legacyFiles().stream().filter(recorder.files::contains).toList());
    }
  }

  @Test
  void refusesWhatOnlyAGuessCouldServe() {
    assertRefused(
        "job.all or job.race",
        job -> {
          var task = new FutureTask<>(() -> rest(job, "own"));
          CompletableFuture.runAsync(task);
          return task.get();
        });
    assertRefused(
        "Operand.single",
        job -> job.<Object>race(List.of(() -> job.receive(STOP, null), () -> rest(job, "a"))));
    assertRefused(
        "Operand.function",
        job -> job.race(List.of(Operand.single(() -> List.of(rest(job, "a"), rest(job, "b"))))));
    assertRefused("inside a step", job -> job.step("a", Boolean.class, step -> job.patched("b")));
  }

  private Object waitForStop(Job job) throws InterruptedException {
    try {
      return job.receive(STOP, null);
    } finally {
      job.step("clean up", step -> seen.add("clean up"));
    }
  }

  @Test
  void aFunctionThatLosesBeginsNoStepWhileItIsUnwound() {
    JobHandler handler =
        job -> {
          var winner =
              job.<Object>race(
                  List.of(Operand.function("stop", () -> waitForStop(job)), () -> rest(job, "a")));
          return List.of(winner, rest(job, "b"));
        };
    assertEquals(List.of("a", "b"), resultOf(handler));
    assertEquals(List.of(), seen);
  }
}
