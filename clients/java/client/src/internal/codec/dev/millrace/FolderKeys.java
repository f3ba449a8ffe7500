package dev.millrace;

import dev.millrace.CodecException.Failure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Stores the encryption keys of the payload codec in a folder, in a layout that all SDKs share.
 * Each subject (the owner of keys, such as a customer) has a subfolder with the files {@code
 * 1.key}, {@code 2.key} and so on, of which the highest is current. Deleting a subject leaves the
 * tombstone file {@code deleted}, which blocks new keys.
 *
 * <p>A {@code .use} file records one "use" of the keys: the subject variable, tenant and cluster of
 * a writer. {@code millrace erase --keys} reads these files to refuse the store of another cluster.
 * See "Key stores" and "Marks" in docs/reference/codec-format.md.
 *
 * @param rotateAfter null for never
 */
record FolderKeys(Path root, Duration rotateAfter) implements SubjectKeyStore {
  private static final String DELETED = "deleted";
  private static final String SUFFIX = ".key";
  private static final Pattern KEY_FILE = Pattern.compile("[1-9][0-9]{0,14}\\.key");
  private static final String USE = ".use";

  /** Beyond this many uses, only the empty use is written. It says that the list is incomplete. */
  private static final int USES_MAX = 64;

  @Override
  public Key current(String subject) throws IOException {
    var newest = newest(subject);
    return newest == 0 || isDue(folderOf(subject).resolve(newest + SUFFIX))
        ? create(subject, newest + 1)
        : existing(subject, newest);
  }

  @Override
  public Optional<byte[]> get(String subject, String id) throws IOException {
    var folder = folderOf(subject);
    var secret =
        isKey(id + SUFFIX)
            ? StoreFiles.read(folder.resolve(id + SUFFIX))
            : Optional.<byte[]>empty();
    // Checked after the read, so that a concurrent deletion is not reported as a missing key.
    expectUndeleted(subject);
    return secret;
  }

  @Override
  public Key rotate(String subject) throws IOException {
    return create(subject, newest(subject) + 1);
  }

  @Override
  public int delete(String subject) throws IOException {
    var folder = made(subject);
    StoreFiles.write(folder.resolve(DELETED), new byte[0]);
    sync(folder);
    var names = namesIn(folder);
    for (var name : names) {
      if (!DELETED.equals(name)) {
        Files.deleteIfExists(folder.resolve(name));
      }
    }
    StoreFiles.syncFolder(folder);
    return (int) names.stream().filter(FolderKeys::isKey).count();
  }

  /**
   * Records a use, given as JSON, unless it is recorded already. If keys exist before the first
   * record, their earlier uses are unknown, so the empty use is written too.
   */
  void noteUse(String subject, String use) throws IOException {
    expectUndeleted(subject);
    var folder = made(subject);
    // A program with read-only access must still be able to encrypt, so it records nothing.
    if (!Files.isWritable(folder)) {
      return;
    }
    var names = namesIn(folder);
    var count = names.stream().filter(name -> name.endsWith(USE)).count();
    if (count == 0 && names.stream().anyMatch(FolderKeys::isKey)) {
      writeUse(folder, "{}");
    }
    writeUse(folder, count < USES_MAX ? use : "{}");
  }

  private void writeUse(Path folder, String use) throws IOException {
    var content = use.getBytes(StandardCharsets.UTF_8);
    var file = folder.resolve(Contents.digestOf(content) + USE);
    if (!Files.exists(file)) {
      var draft = folder.resolve(UUID.randomUUID() + ".tmp");
      StoreFiles.write(Files.createFile(draft, StoreFiles.mode(root, "rw-------")), content);
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
      StoreFiles.syncFolder(folder);
    }
  }

  private Path folderOf(String subject) throws IOException {
    return StoreFiles.existing(root)
        .resolve(Contents.digestOf(subject.getBytes(StandardCharsets.UTF_8)));
  }

  private Path made(String subject) throws IOException {
    return Files.createDirectories(folderOf(subject), StoreFiles.mode(root, "rwx------"));
  }

  private static boolean isKey(String name) {
    return KEY_FILE.matcher(name).matches();
  }

  private static List<String> namesIn(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** Returns the number of the subject's newest key, or 0 if it has none. */
  private long newest(String subject) throws IOException {
    expectUndeleted(subject);
    return namesIn(folderOf(subject)).stream()
        .filter(FolderKeys::isKey)
        .mapToLong(name -> Long.parseLong(name.replace(SUFFIX, "")))
        .max()
        .orElse(0);
  }

  private boolean isDue(Path key) throws IOException {
    return rotateAfter != null
        && Duration.between(Files.getLastModifiedTime(key).toInstant(), Instant.now())
                .compareTo(rotateAfter)
            > 0;
  }

  private Key existing(String subject, long number) throws IOException {
    var id = Long.toString(number);
    return new Key(id, get(subject, id).orElseThrow(() -> Contents.keyMissing(subject, id)));
  }

  private Key create(String subject, long number) throws IOException {
    var folder = made(subject);
    var file = folder.resolve(number + SUFFIX);
    var draft = folder.resolve(UUID.randomUUID() + ".tmp");
    try {
      Files.createFile(draft, StoreFiles.mode(root, "rw-------"));
      StoreFiles.write(draft, Contents.randomBytes(Contents.KEY_BYTES));
      // Unlike a rename, a link does not replace the key of a process that was first.
      Files.createLink(file, draft);
    } catch (FileAlreadyExistsException | NoSuchFileException e) {
      // Expected if another process was first, or a concurrent deletion has removed the draft.
      if (!Files.exists(file) && !isDeleted(subject)) {
        throw e;
      }
    } finally {
      Files.deleteIfExists(draft);
    }
    if (isDeleted(subject)) {
      Files.deleteIfExists(file);
    }
    sync(folder);
    return existing(subject, number);
  }

  private void sync(Path folder) throws IOException {
    StoreFiles.syncFolder(folder);
    StoreFiles.syncFolder(root);
  }

  private boolean isDeleted(String subject) throws IOException {
    return Files.exists(folderOf(subject).resolve(DELETED));
  }

  private void expectUndeleted(String subject) throws IOException {
    if (isDeleted(subject)) {
      throw new CodecException(
          Failure.KEY_DELETED,
          "the keys of the subject '"
              + subject
              + "' were deleted. Cancel the instance, or use a new subject");
    }
  }
}
