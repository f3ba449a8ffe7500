package dev.millrace;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where a {@link VariableCodec} keeps large values. Many threads use it. An id has 32 hexadecimal
 * digits, and is never used twice. Any exception counts as a failure that may pass.
 */
public interface ObjectStore {
  /** Returns when the object is durable. */
  void put(String id, byte[] content) throws IOException;

  /** Empty if there is no such object. */
  Optional<byte[]> get(String id) throws IOException;

  /**
   * Creates the empty object {@code ".cluster-" + identity}, so that {@code millrace sweep} refuses
   * other clusters. It is called repeatedly, and its failure fails no write. Default: no mark.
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
