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
 * A key store in a folder. Programs in other languages share it: see "Key stores" in the format of
 * the codec.
 *
 * @param rotateAfter null for never
 */
record FolderKeys(Path root, Duration rotateAfter) implements SubjectKeyStore {
  private static final String DELETED = "deleted";
  private static final String SUFFIX = ".key";
  private static final Pattern KEY_FILE = Pattern.compile("[1-9][0-9]{0,14}\\.key");
  private static final String USE = ".use";

  /** Further uses of a key are noted as unknown. */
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
    // After the read, so that a key which is being deleted does not count as missing.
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

  /** Keeps each distinct use, which is JSON. */
  void noteUse(String subject, String use) throws IOException {
    expectUndeleted(subject);
    var folder = made(subject);
    // A program that may only read keys can still seal.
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

  /** 0 if there is no key. */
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
      // A deletion removes drafts, too.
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
