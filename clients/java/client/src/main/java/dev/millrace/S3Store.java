package dev.millrace;

import java.util.Objects;
import java.util.Optional;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/**
 * Keeps the large values of a {@link VariableCodec} in Amazon S3 or a compatible service. It needs
 * {@code software.amazon.awssdk:s3}. Time limits and retries are those of the client. Without the
 * permission {@code s3:ListBucket}, S3 reports a missing object as a denied access.
 */
public final class S3Store implements ObjectStore {
  private final S3Client client;
  private final String bucket;
  private final String prefix;

  /**
   * Makes a store. It does not close the client.
   *
   * @param prefix begins each key, such as {@code claims/}; may be empty
   * @throws IllegalArgumentException if the bucket is blank
   */
  public S3Store(S3Client client, String bucket, String prefix) {
    if (bucket.isBlank()) {
      throw new IllegalArgumentException("expected the name of a bucket, but got none");
    }
    this.client = Objects.requireNonNull(client);
    this.bucket = bucket;
    this.prefix = Objects.requireNonNull(prefix);
  }

  @Override
  public void put(String id, byte[] content) {
    upload(Envelope.checkedObjectId(id), content);
  }

  @Override
  public Optional<byte[]> get(String id) {
    var key = prefix + Envelope.checkedObjectId(id);
    try {
      return Optional.of(
          client.getObjectAsBytes(request -> request.bucket(bucket).key(key)).asByteArrayUnsafe());
    } catch (NoSuchKeyException e) {
      return Optional.empty();
    }
  }

  @Override
  public void markCluster(String identity) {
    upload(".cluster-" + identity, new byte[0]);
  }

  private void upload(String name, byte[] content) {
    client.putObject(
        request -> request.bucket(bucket).key(prefix + name), RequestBody.fromBytes(content));
  }
}
