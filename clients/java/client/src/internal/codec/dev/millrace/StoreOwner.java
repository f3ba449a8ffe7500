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
 * The cluster and tenant for which the payload codec writes to its key and object stores. Both
 * stores record this. The commands that delete data, {@code millrace sweep} and {@code millrace
 * erase --keys}, can then refuse the store of another cluster. The record in an object store is
 * called a mark, and that in a key store a use. See "Marks" in docs/reference/codec-format.md.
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

  /** Returns the JSON that records who uses a key. Unknown fields are left out. */
  String keyUse(String subjectName) {
    var use = new LinkedHashMap<String, String>();
    use.put("subjectName", subjectName);
    use.put("tenantId", tenantId);
    use.put("clusterIdentity", cluster == null ? "" : cluster.identity());
    use.values().removeIf(String::isEmpty);
    return Tree.text(use);
  }

  /** Caches the identity of one client's cluster, and whether the object store has its mark. */
  static final class Cluster {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /**
     * After this time, a write fetches the identity and marks the store again: a restore changes
     * the identity, and {@code millrace sweep --adopt} removes marks.
     */
    private static final Duration KEPT = Duration.ofSeconds(30);

    private final Connection connection;
    private final ReentrantLock lock = new ReentrantLock();
    private String known = "";
    private long dueAtNanos = System.nanoTime();
    private volatile boolean isMarked;

    Cluster(Connection connection) {
      this.connection = connection;
    }

    /**
     * Returns the last known identity. It is empty if the broker has never told one, like Zeebe.
     */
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
      // The identity becomes part of a path, so only safe characters are accepted.
      if (isMarked || !identity.matches("[\\w-]{1,64}")) {
        return;
      }
      try {
        store.markCluster(identity);
        isMarked = true;
      } catch (IOException | RuntimeException e) {
        // A store whose access policy forbids marks must still work. The next write tries again.
        CodecWarning.NO_MARK.logOnce(e);
      }
    }
  }
}
