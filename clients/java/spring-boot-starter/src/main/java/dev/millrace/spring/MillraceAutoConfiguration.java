package dev.millrace.spring;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.millrace.Authentication;
import dev.millrace.Interceptor;
import dev.millrace.JsonMapping;
import dev.millrace.MillraceClient;
import dev.millrace.VariableCodec;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.core.io.support.ResourcePatternResolver;

/**
 * Makes a {@link MillraceClient}, and a worker for all methods with {@link JobWorker}. A bean of
 * type {@link Authentication} replaces that of the environment, and beans of type {@link
 * Interceptor} wrap the methods. Variables are read and written with the application's mapper of
 * Jackson 2, or else that of Jackson 3.
 */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jackson.JacksonAutoConfiguration",
      "org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration",
      "org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration"
    })
@EnableConfigurationProperties(MillraceProperties.class)
@Import({
  OptionalLibraries.Jackson3.class,
  OptionalLibraries.Micrometer.class,
  OptionalLibraries.Actuator3.class,
  OptionalLibraries.Actuator4.class
})
public class MillraceAutoConfiguration {
  @Bean
  static ConfigurationPropertiesBindHandlerAdvisor millraceDurations(Environment environment) {
    return parent -> new DurationBinding(parent, environment);
  }

  @Bean
  @ConditionalOnMissingBean
  MillraceClient millraceClient(
      MillraceProperties properties,
      ObjectProvider<Authentication> authentication,
      ObjectProvider<VariableCodec> codec,
      ObjectProvider<ObjectMapper> mapper,
      ObjectProvider<JsonMapping> mapping) {
    var builder = MillraceClient.builder();
    properties.address().forEach(builder::address);
    if (properties.tenantId() != null) {
      builder.tenantId(properties.tenantId());
    }
    if (properties.edition() != null) {
      builder.edition(properties.edition());
    }
    if (properties.timeout() != null) {
      builder.timeout(properties.timeout());
    }
    authentication.ifAvailable(builder::authentication);
    codec.ifAvailable(builder::codec);
    mapper.ifUnique(own -> builder.objectMapper(forVariables(own)));
    mapping.ifAvailable(builder::mapping);
    return builder.build();
  }

  /**
   * A job has all variables of its scope, not only those of one type, and a time keeps its offset
   * on its way through a handler. The mapper of the application does not change.
   */
  private static ObjectMapper forVariables(ObjectMapper mapper) {
    ObjectMapper copy;
    try {
      copy = mapper.copy();
    } catch (IllegalStateException e) {
      // A subclass that does not override copy().
      return mapper;
    }
    return copy.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
  }

  @Bean
  MillraceDeployment millraceDeployment(
      MillraceProperties properties, MillraceClient client, ResourcePatternResolver resources) {
    return new MillraceDeployment(properties.deploy(), client, resources);
  }

  @Bean
  @ConditionalOnProperty(name = "millrace.worker.enabled", matchIfMissing = true)
  JobWorkers jobWorkers(
      MillraceProperties properties,
      MillraceClient client,
      ConfigurableListableBeanFactory beans,
      ObjectProvider<Interceptor> interceptors) {
    return new JobWorkers(properties.worker(), client, beans, interceptors);
  }
}
