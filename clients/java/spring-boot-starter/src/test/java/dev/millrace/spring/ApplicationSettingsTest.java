package dev.millrace.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import dev.millrace.Interceptor;
import dev.millrace.JobFailure;
import dev.millrace.MillraceClient;
import dev.millrace.NewInstance;
import dev.millrace.testing.MillraceBroker;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.MDC;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** The starter respects what an application has set up: its mapper, {@code @Async}, its files. */
@SpringBootTest(
    classes = ApplicationSettingsTest.Shop.class,
    properties = {
      "millrace.deploy=classpath:together/*.bpmn,classpath:together/*",
      "millrace.worker.lease=1 minute"
    })
@DirtiesContext
@Timeout(60)
class ApplicationSettingsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  /** What interceptors saw of each job: its type, or the text of its failure. */
  private static final BlockingQueue<String> ENDS = new LinkedBlockingQueue<>();

  record Customer(String customerName) {}

  record Payment(long amount) {}

  @EnableAsync
  @ImportAutoConfiguration(MillraceAutoConfiguration.class)
  static class Shop {
    @Bean
    ObjectMapper mapper() {
      return new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
    }

    @Bean
    Handlers handlers() {
      return new Handlers();
    }

    @Bean
    Interceptor remember() {
      return (job, next) -> {
        try {
          var result = next.handle(job);
          ENDS.add(job.type());
          return result;
        } catch (RuntimeException e) {
          ENDS.add(e.getMessage());
          // A retry would add its failure to what a later test takes.
          throw JobFailure.permanent(e);
        }
      };
    }
  }

  static class Handlers {
    @JobWorker("greet")
    @Async
    CompletableFuture<Customer> greet(Customer customer) {
      return CompletableFuture.completedFuture(new Customer("Dear " + customer.customerName()));
    }

    @JobWorker("future")
    CompletableFuture<Void> future() {
      return CompletableFuture.runAsync(this::fireAndForget);
    }

    @JobWorker("async")
    @Async
    void fireAndForget() {
      throw new IllegalStateException("the bank is down");
    }

    @JobWorker("charge")
    Payment charge(Payment payment) {
      return payment;
    }

    @JobWorker("log")
    Customer log() {
      var found = new Customer(MDC.get("customer"));
      MDC.put("customer", "Ann");
      return found;
    }

    @JobWorker("form-found")
    void formFound() {
      // The job exists only if the task has found its form.
    }
  }

  @DynamicPropertySource
  static void address(DynamicPropertyRegistry properties) {
    properties.add("millrace.address", BROKER::address);
  }

  @Autowired MillraceClient client;

  @Test
  void theMapperOfTheApplicationCounts() throws InterruptedException {
    var greeting =
        NewInstance.of("approval").variables(Map.of("type", "greet", "customer_name", "Ann"));
    assertEquals("Dear Ann", client.runInstance(greeting, Map.class).get("customer_name"));
    assertEquals("greet", ENDS.take());
  }

  @ParameterizedTest
  @CsvSource({"future, the bank is down", "async, the bank is down", "charge, has a fraction"})
  void workThatFailsIsNotCompleted(String type, String problem) throws InterruptedException {
    client.createInstance(
        NewInstance.of("approval").variables(Map.of("type", type, "amount", 19.99)));
    var end = ENDS.take();
    assertTrue(end.contains(problem), end);
  }

  @Test
  void noJobLogsWithTheContextOfAnother() throws InterruptedException {
    var logging = NewInstance.of("approval").variables(Map.of("type", "log"));
    for (var count = 0; count < 20; count++) {
      assertEquals(null, client.runInstance(logging, Map.class).get("customer_name"));
      assertEquals("log", ENDS.take());
    }
  }

  @Test
  void aProcessFindsTheFormOfItsDeployment() throws InterruptedException {
    client.createInstance(NewInstance.of("with-form"));
    assertEquals("form-found", ENDS.take());
  }
}
