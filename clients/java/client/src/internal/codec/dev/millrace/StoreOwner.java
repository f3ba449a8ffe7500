package dev.millrace;

import dev.millrace.contract.v1.AdminGrpc;
import dev.millrace.contract.v1.GetClusterIdentityRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the stores for whom they are written; see "Marks" in the format of the codec.
 *
 * @param cluster null without a client
 * @param tenantId empty if it is not known
 */
record StoreOwner(Cluster cluster, String tenantId) {
  static final StoreOwner UNKNOWN = new StoreOwner(null, "");

  private static final Logger LOG = LoggerFactory.getLogger(VariableCodec.class);

  void mark(ObjectStore store) {
    if (cluster != null) {
      cluster.mark(store);
    }
  }

  /** The JSON of a use of a key. */
  String keyUse(String subjectName) {
    var use = new LinkedHashMap<String, String>();
    use.put("subjectName", subjectName);
    use.put("tenantId", tenantId);
    use.put("clusterIdentity", cluster == null ? "" : cluster.identity());
    use.values().removeIf(String::isEmpty);
    return Tree.text(use);
  }

  /** The cluster of one client. */
  static final class Cluster {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** A restore changes the identity, and an adoption removes the mark. */
    private static final Duration KEPT = Duration.ofSeconds(30);

    private final Connection connection;
    private final ReentrantLock lock = new ReentrantLock();
    private String known = "";
    private long dueAtNanos = System.nanoTime();
    private volatile boolean isMarked;

    Cluster(Connection connection) {
      this.connection = connection;
    }

    /** Empty with Zeebe, and without an answer. */
    private String identity() {
      lock.lock();
      try {
        if (System.nanoTime() - dueAtNanos >= 0) {
          dueAtNanos = System.nanoTime() + KEPT.toNanos();
          isMarked = false;
          var method = AdminGrpc.getGetClusterIdentityMethod();
          var request = GetClusterIdentityRequest.getDefaultInstance();
          known = connection.callOnce(method, request, TIMEOUT).getIdentity();
        }
        return known;
      } catch (MillraceException e) {
        LOG.debug("the cluster has not told its identity", e);
        return known;
      } finally {
        lock.unlock();
      }
    }

    private void mark(ObjectStore store) {
      var identity = identity();
      // It becomes a part of a path.
      if (isMarked || !identity.matches("[\\w-]{1,64}")) {
        return;
      }
      try {
        store.markCluster(identity);
        isMarked = true;
      } catch (IOException | RuntimeException e) {
        // A store whose policy allows only objects still works, and the next write tries again.
        CodecWarning.NO_MARK.logOnce(e);
      }
    }
  }
}
