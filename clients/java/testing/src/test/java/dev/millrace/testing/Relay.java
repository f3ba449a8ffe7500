package dev.millrace.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A further address of a broker. Frozen, it accepts connections and passes nothing on. */
final class Relay implements AutoCloseable {
  volatile boolean isFrozen;

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();

  Relay(String target) throws IOException {
    var port = Integer.parseInt(target.substring(target.lastIndexOf(':') + 1));
    Thread.startVirtualThread(() -> accept(port));
  }

  String address() {
    return "grpc://127.0.0.1:" + server.getLocalPort();
  }

  private void accept(int port) {
    try {
      while (true) {
        var pair = List.of(server.accept(), new Socket(server.getInetAddress(), port));
        sockets.addAll(pair);
        Thread.startVirtualThread(() -> pass(pair.getFirst(), pair.getLast()));
        Thread.startVirtualThread(() -> pass(pair.getLast(), pair.getFirst()));
      }
    } catch (IOException ignored) {
      // It is closed.
    }
  }

  private void pass(Socket from, Socket to) {
    var buffer = new byte[16_384];
    try (to) {
      var input = from.getInputStream(); // NOPMD - It is closed with its socket.
      for (var count = input.read(buffer); count > 0; count = input.read(buffer)) {
        while (isFrozen) {
          Thread.sleep(10);
        }
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException | InterruptedException ignored) {
      // One side has gone.
    }
  }

  @Override
  public void close() throws IOException {
    isFrozen = false;
    server.close();
    for (var socket : sockets) { // NOPMD - It is closed here.
      socket.close();
    }
  }
}
