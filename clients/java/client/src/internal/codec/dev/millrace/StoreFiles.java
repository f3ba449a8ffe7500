package dev.millrace;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/**
 * File operations with fsync for the payload codec's key and object stores in folders. Writes also
 * work in a thread whose interrupt flag is set, which would close an NIO channel.
 */
final class StoreFiles {
  private StoreFiles() {}

  /** Storage that is not mounted must not look like an empty store. */
  static Path existing(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      throw new IOException(
          "expected the folder " + folder + ", but it is missing. Create or mount it");
    }
    return folder;
  }

  static Optional<byte[]> read(Path file) throws IOException {
    try {
      return Optional.of(Files.readAllBytes(file));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  static void write(Path file, byte[] content) throws IOException {
    try (var stream = new FileOutputStream(file.toFile())) { // NOPMD - Only this stream can sync.
      stream.write(content);
      stream.getFD().sync();
    }
  }

  static void syncFolder(Path folder) throws IOException {
    // Windows cannot open a folder.
    if (!isPosix(folder)) {
      return;
    }
    var wasInterrupted = Thread.interrupted();
    try (var channel = FileChannel.open(folder)) {
      channel.force(true);
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The attributes for a mode such as {@code rw-------}, where the file system has modes. */
  static FileAttribute<?>[] mode(Path path, String mode) {
    return isPosix(path)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        }
        : new FileAttribute<?>[0];
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
