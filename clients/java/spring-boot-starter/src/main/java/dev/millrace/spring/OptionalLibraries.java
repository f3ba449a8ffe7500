package dev.millrace.spring;

import dev.millrace.Jackson3Mapping;
import dev.millrace.JsonMapping;
import dev.millrace.WorkerHealth;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.ObjectMapper;

/**
 * The beans for libraries that an application may lack. Each has a class, which is loaded only with
 * its library.
 */
final class OptionalLibraries {
  private OptionalLibraries() {}

  @ConditionalOnClass(ObjectMapper.class)
  @ConditionalOnProperty(name = "millrace.jackson3.enabled", matchIfMissing = true)
  static class Jackson3 {
    @Bean
    @ConditionalOnSingleCandidate(ObjectMapper.class)
    @ConditionalOnMissingBean({
      JsonMapping.class,
      com.fasterxml.jackson.databind.ObjectMapper.class
    })
    JsonMapping millraceMapping(ObjectMapper mapper) {
      return Jackson3Mapping.of(mapper);
    }
  }

  @ConditionalOnClass(MeterBinder.class)
  static class Micrometer {
    @Bean
    MicrometerRecorder millraceRecorder() {
      return new MicrometerRecorder();
    }
  }

  /**
   * It is off by default, since it would make the health of an existing application depend on the
   * broker.
   */
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty("management.health.millrace.enabled")
  static class Actuator3 {
    @Bean
    @ConditionalOnMissingBean(name = "millraceHealthIndicator")
    HealthIndicator millraceHealthIndicator(ObjectProvider<JobWorkers> workers) {
      return () -> {
        var health = Health.up();
        problemOf(workers).ifPresent(problem -> health.down().withDetail("problem", problem));
        return health.build();
      };
    }
  }

  /** The same for Spring Boot 4. */
  @ConditionalOnClass(org.springframework.boot.health.contributor.HealthIndicator.class)
  @ConditionalOnProperty("management.health.millrace.enabled")
  static class Actuator4 {
    @Bean
    @ConditionalOnMissingBean(name = "millraceHealthIndicator")
    org.springframework.boot.health.contributor.HealthIndicator millraceHealthIndicator(
        ObjectProvider<JobWorkers> workers) {
      return () -> {
        var health = org.springframework.boot.health.contributor.Health.up();
        problemOf(workers).ifPresent(problem -> health.down().withDetail("problem", problem));
        return health.build();
      };
    }
  }

  static Optional<String> problemOf(ObjectProvider<JobWorkers> workers) {
    return workers.stream()
        .map(JobWorkers::health)
        .filter(health -> !health.isReady())
        .map(WorkerHealth::problem)
        .findFirst();
  }
}
