package dev.millrace;

import dev.millrace.contract.gateway.ActivatedJob;
import dev.millrace.contract.v1.FailOutcome;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** Logs failed jobs, but not so many that nothing else can be seen. */
final class FailureLog {
  /** Failures of a job type that are logged in a minute. */
  private static final int SHOWN = 10;

  private static final long WINDOW_NANOS = 60_000_000_000L;

  private static final class Count {
    long since;
    int shown;
    int hidden;
  }

  private final Logger log;
  private final String cluster;
  private final Map<String, Count> counts = new HashMap<>();

  FailureLog(Logger log, String cluster) {
    this.log = log;
    this.cluster = cluster;
  }

  void write(ActivatedJob job, FailOutcome fail, Throwable cause) {
    var hidden = admit(job.getType(), System.nanoTime());
    if (hidden < 0) {
      return;
    }
    var line =
        new LogLine(log, fail.getRetries() <= 0 ? Level.ERROR : Level.WARN, "worker-job-failed")
            .addKeyValue("type", job.getType())
            .addKeyValue("jobKey", job.getKey())
            .addKeyValue("processInstanceKey", job.getProcessInstanceKey())
            .addKeyValue("processId", job.getBpmnProcessId())
            .addKeyValue("elementId", job.getElementId())
            .addKeyValue("cluster", cluster)
            .addKeyValue("retriesLeft", fail.getRetries())
            .addKeyValue("failuresNotShown", hidden)
            .addKeyValue("error", fail.getMessage().lines().findFirst().orElse(""))
            .setCause(cause);
    if (!Outcomes.hasStoredBackoff(job)) {
      line = line.addKeyValue("nextTryInMs", fail.getBackoffMs());
    }
    line.log("job failed");
  }

  /** Returns how many failures were hidden before this one, or -1 when it is hidden as well. */
  synchronized int admit(String type, long now) {
    var count = counts.computeIfAbsent(type, key -> new Count());
    if (count.shown == 0 || now - count.since >= WINDOW_NANOS) {
      count.since = now;
      count.shown = 0;
    }
    if (count.shown == SHOWN) {
      count.hidden++;
      return -1;
    }
    count.shown++;
    var hidden = count.hidden;
    count.hidden = 0;
    return hidden;
  }
}
