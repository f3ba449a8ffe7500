package dev.millrace;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Stores the encryption keys of a {@link VariableCodec}. Each key belongs to a subject, such as a
 * customer, so deleting a subject's keys makes its data unreadable. It must be thread-safe.
 *
 * <p>After {@link #delete}, the other methods throw a {@link CodecException} with {@code
 * KEY_DELETED} for that subject. Any other exception counts as a transient failure.
 */
public interface SubjectKeyStore {
  /**
   * A key of a subject.
   *
   * @param id 1 to 64 letters, digits, dots, underscores and hyphens
   * @param secret 32 random bytes
   */
  record Key(String id, byte[] secret) {}

  /** The newest key. It creates the first one; callers that race get the same key. */
  Key current(String subject) throws IOException;

  /** The secret of a key; empty if there is no such key. */
  Optional<byte[]> get(String subject, String id) throws IOException;

  /** Adds a key, which becomes the current one. Earlier keys still open their values. */
  Key rotate(String subject) throws IOException;

  /** Destroys all keys of the subject for good, and returns their number. */
  int delete(String subject) throws IOException;

  /**
   * Keeps keys as unencrypted files of a folder, which must exist and be shared by all clients and
   * workers. Its file system needs hard links. Keep it apart from the broker's data and backups.
   */
  static SubjectKeyStore folder(Path folder) {
    return new FolderKeys(folder, null);
  }

  /** The same, but a write first rotates a subject's key that is older than {@code rotateAfter}. */
  static SubjectKeyStore folder(Path folder, Duration rotateAfter) {
    if (rotateAfter.isNegative() || rotateAfter.isZero()) {
      throw new IllegalArgumentException("expected a positive rotateAfter, but got " + rotateAfter);
    }
    return new FolderKeys(folder, rotateAfter);
  }
}
