package dev.millrace;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.metrics.LongUpDownCounter;
import java.time.Duration;
import java.util.List;

/**
 * Records {@code millrace.jobs.active} by job type, and {@code millrace.job.duration} in seconds,
 * also by outcome. It needs {@code opentelemetry-api}.
 *
 * <pre>{@code
 * Worker.builder(client).recorder(new OpenTelemetryRecorder(openTelemetry));
 * }</pre>
 */
public final class OpenTelemetryRecorder implements JobRecorder {
  /** Histogram buckets in seconds. OpenTelemetry's default ones are made for milliseconds. */
  private static final List<Double> BOUNDARIES_SECONDS =
      List.of(0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0);

  private final LongUpDownCounter active;
  private final DoubleHistogram durations;

  /** Makes the instruments. */
  public OpenTelemetryRecorder(OpenTelemetry openTelemetry) {
    var meter = openTelemetry.getMeter("dev.millrace");
    active =
        meter
            .upDownCounterBuilder("millrace.jobs.active")
            .setDescription("Handlers at work")
            .setUnit("{job}")
            .build();
    durations =
        meter
            .histogramBuilder("millrace.job.duration")
            .setDescription("Time a handler took")
            .setUnit("s")
            .setExplicitBucketBoundariesAdvice(BOUNDARIES_SECONDS)
            .build();
  }

  @Override
  public void started(String type) {
    active.add(1, attributesOf(type).build());
  }

  @Override
  public void ended(String type, String outcome, Duration duration) {
    active.add(-1, attributesOf(type).build());
    durations.record(
        duration.toNanos() / 1e9, attributesOf(type).put("millrace.job.outcome", outcome).build());
  }

  private static AttributesBuilder attributesOf(String type) {
    return Attributes.builder().put("millrace.job.type", type).put("millrace.cluster", "default");
  }
}
