package dev.millrace;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;

/** The settings of a worker, with their defaults. */
final class WorkerOptions {
  int max = 32;
  int maxLostLeases = 5;
  Duration lease = Duration.ofMinutes(1);
  Duration longPoll = Duration.ofSeconds(30);
  Duration backlogPoll = Duration.ofSeconds(30);
  Duration drainTimeout = Duration.ofSeconds(10);
  boolean sendsLogs = true;
  Source source = Source.AUTO;
  String name = hostName() + "-" + ProcessHandle.current().pid();
  List<String> tenants = List.of();

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "java";
    }
  }
}
