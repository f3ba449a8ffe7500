package dev.millrace.spring;

import dev.millrace.JobRecorder;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Records the metrics of {@link dev.millrace.OpenTelemetryRecorder} in the registries that Spring
 * binds it to.
 */
final class MicrometerRecorder implements JobRecorder, MeterBinder {
  private final CompositeMeterRegistry registries = new CompositeMeterRegistry();
  private final Map<String, AtomicInteger> active = new ConcurrentHashMap<>();
  private final Map<List<String>, Timer> timers = new ConcurrentHashMap<>();

  @Override
  public void bindTo(MeterRegistry registry) {
    registries.add(registry);
  }

  @Override
  public void started(String type) {
    active
        .computeIfAbsent(
            type,
            key -> registries.gauge("millrace.jobs.active", tagsOf(type), new AtomicInteger()))
        .incrementAndGet();
  }

  @Override
  public void ended(String type, String outcome, Duration duration) {
    active.get(type).decrementAndGet();
    timers
        .computeIfAbsent(
            List.of(type, outcome),
            key ->
                registries.timer(
                    "millrace.job.duration", tagsOf(type).and("millrace.job.outcome", outcome)))
        .record(duration);
  }

  private static Tags tagsOf(String type) {
    return Tags.of("millrace.job.type", type, "millrace.cluster", "default");
  }
}
