// The quick start of README.md, which ReadmeTest runs.
package dev.millrace.readme;

import dev.millrace.BpmnError;
import dev.millrace.Job;
import dev.millrace.MillraceClient;
import dev.millrace.NewInstance;
import dev.millrace.Worker;
import java.nio.file.Path;

@SuppressWarnings({"PMD.CloseResource", "PMD.UseUtilityClass"}) // A program that runs until Ctrl-C.
public class Shop {
  record Order(double total) {}

  record Receipt(Double charged) {}

  static Receipt chargeCard(Job job, Order order) {
    if (order.total() > 1000) {
      throw new BpmnError("CARD_REFUSED");
    }
    return new Receipt(order.total());
  }

  public static void main(String[] arguments) {
    var client = MillraceClient.create(); // MILLRACE_ADDRESS, or 127.0.0.1:26500
    client.deploy(Path.of("order.bpmn"));

    var worker =
        Worker.builder(client).handle("charge-card", Order.class, Shop::chargeCard).start();
    worker.closeOnShutdown();

    var order = NewInstance.of("order").variables(new Order(12));
    System.out.println("the process has ended: " + client.runInstance(order, Receipt.class));
  }
}
