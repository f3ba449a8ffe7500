package dev.millrace.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.millrace.BpmnError;
import dev.millrace.Interceptor;
import dev.millrace.Job;
import dev.millrace.MillraceClient;
import dev.millrace.NewInstance;
import dev.millrace.testing.MillraceBroker;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** An application whose beans work on jobs of a real broker. */
@SpringBootTest(
    properties = {
      "millrace.deploy=classpath:order.bpmn",
      "shop.job=charge-card",
      "management.health.millrace.enabled=true"
    })
class JobWorkerTest {
  record Order(double total) {}

  record Receipt(double charged) {}

  @SpringBootApplication
  static class Shop {
    static final List<String> seen = new ArrayList<>();

    @Bean
    Interceptor remember() {
      return (job, next) -> {
        seen.add(job.type());
        return next.handle(job);
      };
    }

    @Bean
    Payments payments() {
      return new Payments();
    }
  }

  static class Payments {
    @JobWorker(value = "${shop.job}", lease = "30s", variables = "total")
    Receipt chargeCard(Order order, Job job) {
      if (order.total() > 1000) {
        throw new BpmnError("CARD_REFUSED");
      }
      return new Receipt(order.total() + job.retries());
    }
  }

  private static final MillraceBroker broker = MillraceBroker.start();

  @DynamicPropertySource
  static void address(DynamicPropertyRegistry properties) {
    properties.add("millrace.address", broker::address);
  }

  @AfterAll
  static void stop() {
    broker.close();
  }

  @Autowired MillraceClient client;
  @Autowired HealthIndicator health;

  @Test
  void methodsOfBeansWorkOnJobs() {
    var order = NewInstance.of("order").variables(new Order(12));
    assertEquals(new Receipt(15), client.runInstance(order, Receipt.class));
    assertEquals(List.of("charge-card"), Shop.seen);
    assertEquals("UP", health.health().getStatus().getCode());
  }
}
