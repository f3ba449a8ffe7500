package dev.millrace.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Authentication;
import dev.millrace.JobFailure;
import dev.millrace.MillraceClient;
import dev.millrace.NewJob;
import dev.millrace.api.RunEvent;
import dev.millrace.api.RunEventKind;
import dev.millrace.api.RunState;
import dev.millrace.api.WatchRunsRequest;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a handler emits, as a reader gets it. */
@Timeout(60)
@SuppressWarnings("PMD.CloseResource") // The cut closes the sockets of the relay.
class OutputTest {
  private static final int TOKENS = 1_200;

  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  @RegisterExtension final OneRun one = new OneRun(BROKER);

  record Token(int n) {}

  private List<RunEvent> outputs(String after) {
    try (var events =
        BROKER.client().api().followRun(it -> it.ref(ref -> ref.key(one.run.key())).after(after))) {
      return events.filter(event -> event.kind() == RunEventKind.OUTPUT).toList();
    }
  }

  private static void inThread(Callable<?> work) {
    new Thread(new FutureTask<>(work)).start();
  }

  private static Void relay(ServerSocket server, List<Socket> open) throws IOException {
    var target = URI.create("grpc://" + BROKER.address());
    while (true) {
      var near = server.accept();
      var far = new Socket(target.getHost(), target.getPort());
      open.addAll(List.of(near, far));
      inThread(() -> near.getInputStream().transferTo(far.getOutputStream()));
      inThread(() -> far.getInputStream().transferTo(near.getOutputStream()));
    }
  }

  /** Its connection is cut behind the last token, and then the run wakes. */
  private List<RunEvent> outputsOverCut() throws IOException {
    var all = new ArrayList<RunEvent>();
    var open = new CopyOnWriteArrayList<Socket>();
    try (var server = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
        var client =
            MillraceClient.builder()
                .address("grpc://127.0.0.1:" + server.getLocalPort())
                .authentication(Authentication.none())
                .build();
        var events = client.api().followRun(it -> it.ref(ref -> ref.key(one.run.key())))) {
      inThread(() -> relay(server, open));
      for (var event : (Iterable<RunEvent>) events::iterator) {
        if (event.kind() == RunEventKind.OUTPUT && all.add(event) && all.size() == TOKENS + 1) {
          for (var socket : open) {
            socket.close();
          }
          BROKER.advance(OneRun.DAY);
        }
      }
    }
    return all;
  }

  @Test
  void outputThatIsRefusedLaterRaisesAnIncident() {
    one.deploy(
        job -> {
          job.emit("😀".repeat(100), null);
          job.emit("huge", Map.of("n", BigInteger.TWO.pow(70)));
          return null;
        });
    one.assertNoResult("was not stored");
  }

  @Test
  void replayRepeatsNothing() throws InterruptedException, IOException {
    one.deploy(
        job -> {
          job.emit("begin", null);
          job.step(
              "write:all",
              step -> IntStream.range(0, TOKENS).forEach(n -> job.emit("token", new Token(n))));
          job.sleep("pause", OneRun.DAY);
          var large = Map.of("text", "x".repeat(70_000));
          assertThrows(JobFailure.class, () -> job.emit("large", large));
          assertThrows(JobFailure.class, () -> job.emit("sum", Map.of("n", Double.NaN)));
          job.emit("end", null);
          return null;
        });
    BROKER.awaitSleeping(one.run);
    var all = outputsOverCut();
    assertEquals(TOKENS + 2, all.size());
    var tokens = all.subList(1, TOKENS + 1);
    assertEquals(
        IntStream.range(0, TOKENS).boxed().toList(),
        tokens.stream().map(event -> event.data().as(Token.class).n()).toList());
    assertEquals("write:all", tokens.get(0).step().orElseThrow());
    var rest = outputs(tokens.get(TOKENS - 1).cursor());
    assertEquals(List.of("end"), rest.stream().map(RunEvent::name).toList());
    assertTrue(rest.get(0).part().orElseThrow() > all.get(0).part().orElseThrow());
  }

  @Test
  void watchSeesChangesAndResumes() {
    var client = BROKER.client();
    var request = new WatchRunsRequest().filter(it -> it.types("watched"));
    var first = client.enqueue(NewJob.of("watched", null)).key();
    try (var stream = client.api().watchRuns(request)) {
      var changes = stream.iterator();
      assertEquals(RunState.WAITING, changes.next().run().state());
      client.api().cancelRun(it -> it.ref(ref -> ref.key(first)));
      var changed = changes.next();
      assertEquals(RunState.CANCELED, changed.run().state());
      request.after(changed.cursor());
    }
    // Only a cursor leads to a run that has ended before the watch begins.
    var missed = client.enqueue(NewJob.of("watched", null)).key();
    client.api().cancelRun(it -> it.ref(ref -> ref.key(missed)));
    try (var changes = client.api().watchRuns(request)) {
      var found = changes.filter(change -> change.run().key() == missed).findFirst();
      assertEquals(RunState.CANCELED, found.orElseThrow().run().state());
    }
  }
}
