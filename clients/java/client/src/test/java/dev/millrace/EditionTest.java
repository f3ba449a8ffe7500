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

/** The edition lets the latest call with AFTER or a debounce win, and guards bulk calls. */
class EditionTest {
  @Test
  void sendsADebounceWithAfter() {
    var job = NewJob.of("poll", null).id("a").debounce(Duration.ofSeconds(1));
    assertEquals("IF_EXISTS_AFTER", Edition.E2027.fill(job).request.getIfExists().name());
    assertFalse(Edition.NONE.fill(job).request.hasIfExists());
  }

  @Test
  void anEmptyListDoesNotWidenABulkCall() throws IOException {
    var wide = new RunFilter().types("mail").tags(List.of());
    // It answers each call with UNIMPLEMENTED.
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).build().start();
    var settings = MillraceClient.builder().address("grpc://127.0.0.1:" + server.getPort());
    try (var plain = settings.build();
        var strict = settings.edition(2027).build()) {
      assertTrue(isRefused(() -> plain.api().deleteRuns(all -> all.filter(wide))));
      assertTrue(isRefused(() -> plain.api().deleteRunsAll(all -> all.filter(wide))));
      assertTrue(isRefused(() -> strict.api().cancelRunsAll(all -> all.filter(wide))));
      assertTrue(isRefused(() -> strict.api().retryRuns(all -> all.filter(wide))));
      assertFalse(isRefused(() -> plain.api().cancelRuns(all -> all.filter(wide))));
      assertFalse(isRefused(() -> strict.api().retryRuns()));
      assertFalse(isRefused(() -> strict.api().deleteRuns(all -> all.filter(wide.tags("a")))));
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
    assertTrue(Edition.E2027.fill(job).request.hasDebounceMaxMs());
    assertEquals(2027, Edition.E2027.fill(job).request.getOptions().getEdition());
    assertTrue(OutboxOptions.of(Edition.E2027.fill(job), "").contains("\"edition\":2027"));
    assertFalse(OutboxOptions.of(Edition.NONE.fill(job), "").contains("edition"));
  }
}
