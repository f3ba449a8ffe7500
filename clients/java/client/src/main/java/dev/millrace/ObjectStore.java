package dev.millrace;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where a {@link VariableCodec} keeps large values. It must be thread-safe. An id has 32
 * hexadecimal digits, and is never used twice. Any exception counts as a transient failure.
 */
public interface ObjectStore {
  /** Returns when the object is durable. */
  void put(String id, byte[] content) throws IOException;

  /** Empty if there is no such object. */
  Optional<byte[]> get(String id) throws IOException;

  /**
   * Records that a cluster uses this store, by creating the empty object {@code ".cluster-" +
   * identity}. {@code millrace sweep}, which deletes unreferenced objects, then refuses to run for
   * another cluster. It is called repeatedly, and its failure fails no write. Default: no mark.
   */
  default void markCluster(String identity) throws IOException {
    // Marks are optional.
  }

  /**
   * Keeps objects as files of a folder, which must exist and be shared by all clients and workers.
   */
  static ObjectStore folder(Path folder) {
    return new FolderObjects(folder);
  }
}
