package dev.millrace;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;

/** A call of the run handle, as a conformance test asks for it. */
@JsonInclude(JsonInclude.Include.NON_DEFAULT)
record ConformanceRun(String call, String address, long key, long ms) {
  record Count(int n) {}

  /** Makes the call, and says how it has ended. */
  String report() {
    try (var client = MillraceClient.builder().address(address).build()) {
      return send(client);
    } catch (NoResult e) {
      return switch (e.getState()) {
        case FAILED -> "failed " + e.getFailure().orElseThrow();
        case INCIDENT -> "incident " + e.getIncidentKey();
        default -> "canceled";
      };
    } catch (MillraceException e) {
      return switch (e.code()) {
        case DEADLINE_EXCEEDED -> "timeout";
        case NOT_FOUND -> "not found";
        default -> e.getMessage();
      };
    }
  }

  private String send(MillraceClient client) {
    if ("cancel".equals(call)) {
      return String.valueOf(client.runs().cancel(RunAddress.of(key)));
    }
    if ("cancel-all".equals(call)) {
      var sum = client.api().cancelRunsAll(all -> all.filter(filter -> filter.types("other")));
      return sum.count() + " " + sum.skipped();
    }
    var awaited = "retry".equals(call) ? client.runs().retry(RunAddress.of(key)) : key;
    return "completed " + client.result(awaited, Count.class, Duration.ofMillis(ms)).n();
  }
}
