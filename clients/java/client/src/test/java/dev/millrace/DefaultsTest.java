package dev.millrace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.api.RunFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The latest call with AFTER or a debounce wins, and bulk calls are guarded. */
class DefaultsTest {
  @Test
  void sendsADebounceWithAfter() {
    var job = NewJob.of("poll", null).id("a").debounce(Duration.ofSeconds(1));
    assertEquals("IF_EXISTS_AFTER", Defaults.fill(job).request.getIfExists().name());
  }

  @Test
  void anEmptyListDoesNotWidenABulkCall() throws IOException {
    var wide = new RunFilter().types("mail").tags(List.of());
    // It answers each call with UNIMPLEMENTED.
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).build().start();
    var settings = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var client = settings.build()) {
      assertTrue(isRefused(() -> client.api().deleteRuns(all -> all.filter(wide))));
      assertTrue(isRefused(() -> client.api().deleteRunsAll(all -> all.filter(wide))));
      assertTrue(isRefused(() -> client.api().cancelRunsAll(all -> all.filter(wide))));
      assertTrue(isRefused(() -> client.api().retryRuns(all -> all.filter(wide))));
      assertTrue(isRefused(() -> client.api().cancelRuns(all -> all.filter(wide))));
      assertFalse(isRefused(() -> client.api().retryRuns()));
      assertFalse(isRefused(() -> client.api().deleteRuns(all -> all.filter(wide.tags("a")))));
    } finally {
      server.shutdownNow();
    }
  }

  private static boolean isRefused(Executable call) {
    return assertThrows(RuntimeException.class, call).getMessage().contains("one value in tags");
  }

  @Test
  void marksAfterInACallAndInARow() {
    var job = NewJob.of("poll", null).id("a").ifExists(NewJob.IfExists.AFTER);
    assertTrue(Defaults.fill(job).request.hasDebounceMaxMs());
    assertEquals(2027, Defaults.fill(job).request.getOptions().getEdition());
    assertTrue(OutboxOptions.of(Defaults.fill(job), "").contains("\"edition\":2027"));
  }

  @Test
  void alwaysSaysWhetherARunFails() {
    var job = NewJob.of("mail", null);
    assertTrue(Defaults.fill(job).request.getOptions().getFailWhenExhausted());
    var options = Defaults.fill(job.failWhenExhausted(false)).request.getOptions();
    assertTrue(options.hasFailWhenExhausted());
    assertFalse(options.getFailWhenExhausted());
  }

  @Test
  void acceptsTheOptionsThatDoNothing() {
    try (var client = MillraceClient.builder().edition(2027).build()) {
      var worker = Worker.builder(client).edition(2027).strictSteps(true);
      for (var call :
          List.<Executable>of(
              () -> MillraceClient.builder().edition(2030),
              () -> worker.edition(2030),
              () -> worker.strictSteps(false))) {
        var message = assertThrows(IllegalArgumentException.class, call).getMessage();
        assertTrue(message.contains("Remove the option"), message);
      }
    }
  }
}
