package dev.millrace.testing;

import dev.millrace.Job;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.Worker;
import dev.millrace.contract.v1.WriteJournalRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What becomes of the slot of a handler that waits. */
@Timeout(60)
class WaitingTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  @RegisterExtension final OneRun one = new OneRun(BROKER);

  private final String second = one.type + "-second";
  private final CompletableFuture<Void> begun = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** A broker with a controlled clock holds no stay, so this does until a second job runs. */
  private final class Tap implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q request) {
          if (request instanceof WriteJournalRequest write && write.hasStayMs()) {
            BROKER.client().enqueue(NewJob.of(second, null));
            begun.join();
          }
          super.sendMessage(request);
        }
      };
    }
  }

  private MillraceClient tapped() {
    return MillraceClient.builder()
        .address("grpc://" + BROKER.address())
        .intercept(new Tap())
        .build();
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(5);
    }
  }

  private Object stayOnce(Job job) throws InterruptedException {
    try {
      for (var round = 0; round < 17; round++) {
        job.sleep("nap", Duration.ZERO);
      }
      return null;
    } finally {
      one.seen.add(job.isParked() ? "parked" : List.of(job.attempt(), ended.isDone()));
    }
  }

  private void besideStay(BooleanSupplier isSecondOver, Object... effects)
      throws InterruptedException {
    try (var client = tapped()) {
      var builder =
          Worker.builder(client)
              .max(1)
              .handle(
                  second,
                  job -> {
                    begun.complete(null);
                    return ended.get();
                  });
      one.deploy(builder, this::stayOnce);
      until(isSecondOver);
      ended.complete(null);
      one.assertEffects(effects);
      until(() -> one.worker.metrics().held() == 0 && one.worker.metrics().requested() == 1);
      one.worker.close();
    }
  }

  @Test
  void anotherJobUsesTheSlotOfAStayingHandler() throws InterruptedException {
    besideStay(() -> one.worker.metrics().held() == 2, List.of(1, true));
  }

  @Test
  void aHandlerThatGetsNoSlotEndsAsIfParked() throws InterruptedException {
    besideStay(() -> !one.seen.isEmpty(), "parked", List.of(1, true));
  }
}
