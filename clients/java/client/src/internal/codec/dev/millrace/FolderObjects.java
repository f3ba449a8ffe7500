package dev.millrace;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Stores the large values that the payload codec offloads, as one file each in a folder. */
record FolderObjects(Path folder) implements ObjectStore {
  @Override
  public void put(String id, byte[] content) throws IOException {
    // No atomic rename is needed: no reader learns the id before the file is complete.
    StoreFiles.write(fileOf(id), content);
    StoreFiles.syncFolder(folder);
  }

  @Override
  public Optional<byte[]> get(String id) throws IOException {
    return StoreFiles.read(fileOf(id));
  }

  @Override
  public void markCluster(String identity) throws IOException {
    Files.createDirectories(StoreFiles.existing(folder).resolve(".cluster-" + identity));
    StoreFiles.syncFolder(folder);
  }

  private Path fileOf(String id) throws IOException {
    var name = Envelope.checkedObjectId(id);
    return StoreFiles.existing(folder).resolve(name);
  }
}
