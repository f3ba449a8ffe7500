package dev.millrace;

import dev.millrace.CodecException.Failure;
import dev.millrace.Envelope.Reference;
import dev.millrace.Envelope.Seal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The cryptography and store access of the payload codec. It turns the bytes of a value (the
 * payload) into an envelope, the JSON object that replaces the value, and back. A payload can be
 * "sealed" with AES-256-GCM under the key of a subject, such as a customer. It can also be "stored"
 * in the object store, and the envelope then holds only a reference.
 *
 * <p>An instance caches keys. It serves only one set of variables, so that the deletion of a key
 * takes effect at once.
 */
final class Contents {
  static final int KEY_BYTES = 32;

  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int ID_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final VariableCodec codec;
  private final Map<String, SubjectKeyStore.Key> currentKeys = new HashMap<>();
  private final Map<Seal, byte[]> secrets = new HashMap<>();

  Contents(VariableCodec codec) {
    this.codec = codec;
  }

  /** Without a subject the payload is not sealed. */
  Envelope write(boolean isBytes, byte[] payload, String subject, boolean isStored) {
    if (payload.length
        > Envelope.CONTENT_BYTES_MAX - (subject == null ? 0 : NONCE_BYTES + TAG_BYTES)) {
      throw new CodecException(
          Failure.TOO_LARGE,
          "expected at most 256 MiB, but the value has " + payload.length + " bytes. Split it");
    }
    var key = subject == null ? null : currentKeys.computeIfAbsent(subject, this::currentKey);
    var seal = key == null ? null : new Seal(subject, key.id());
    var content = key == null ? payload : encrypt(isBytes, seal, key.secret(), payload);
    if (!isStored) {
      return new Envelope(isBytes, seal, content, null);
    }
    var id = HexFormat.of().formatHex(randomBytes(ID_BYTES));
    ask(
        "object",
        () -> {
          codec.owner.mark(objects());
          objects().put(id, content);
          return id;
        });
    return new Envelope(isBytes, seal, null, new Reference(id, content.length, digestOf(content)));
  }

  /** Returns an HMAC of a name under the subject's key, as 32 hexadecimal digits. */
  String nameDigest(String name, String subject) {
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(currentKey(subject).secret(), mac.getAlgorithm()));
      var text = (Envelope.MEMBER + ":name\n" + name).getBytes(StandardCharsets.UTF_8);
      return HexFormat.of().formatHex(mac.doFinal(text), 0, ID_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("expected Java to have HMAC-SHA256", e);
    }
  }

  byte[] read(Envelope envelope) {
    // The key comes first: without it a download is of no use.
    var secret =
        envelope.seal() == null ? null : secrets.computeIfAbsent(envelope.seal(), this::secretOf);
    var content = envelope.reference() == null ? envelope.data() : load(envelope.reference());
    return secret == null ? content : decrypt(envelope, secret, content);
  }

  private byte[] load(Reference reference) {
    var id = reference.object();
    var content = ask("object", () -> objects().get(id).orElse(null));
    if (content == null) {
      throw new CodecException(
          Failure.OBJECT_MISSING,
          "expected the object "
              + id
              + " in the store, but it is missing. Give all clients and workers the same store, or restore it");
    }
    if (content.length != reference.size() || !digestOf(content).equals(reference.sha256())) {
      throw new CodecException(
          Failure.DAMAGED,
          "the object "
              + id
              + " is not the one that was stored. Restore it, or set the variable anew");
    }
    return content;
  }

  private SubjectKeyStore.Key currentKey(String subject) {
    var key = ask("key", () -> notedKey(subject));
    if (key.secret().length != KEY_BYTES || !Envelope.KEY_ID.matcher(key.id()).matches()) {
      throw new CodecException(
          Failure.DAMAGED,
          "expected the key store to give 32 bytes and an id like "
              + Envelope.KEY_ID
              + " for '"
              + subject
              + "'");
    }
    return key;
  }

  private SubjectKeyStore.Key notedKey(String subject) throws IOException {
    if (keys() instanceof FolderKeys folder) {
      folder.noteUse(subject, codec.owner.keyUse(codec.subjectName));
    }
    return keys().current(subject);
  }

  private byte[] secretOf(Seal seal) {
    return ask(
        "key",
        () ->
            keys()
                .get(seal.subject(), seal.key())
                .orElseThrow(() -> keyMissing(seal.subject(), seal.key())));
  }

  static CodecException keyMissing(String subject, String id) {
    return new CodecException(
        Failure.KEY_MISSING,
        "expected the key '"
            + id
            + "' of the subject '"
            + subject
            + "', but it is missing. Give all clients and workers the same key store, or restore the key");
  }

  private SubjectKeyStore keys() {
    if (codec.keys == null) {
      throw new CodecException(
          Failure.NOT_CONFIGURED,
          "the value is sealed, but this codec has no key store. Add encrypt");
    }
    return codec.keys;
  }

  private ObjectStore objects() {
    if (codec.objects == null) {
      throw new CodecException(
          Failure.NOT_CONFIGURED,
          "the value is stored, but this codec has no object store. Add offload");
    }
    return codec.objects;
  }

  private static <T> T ask(String store, Callable<T> call) {
    try {
      return call.call();
    } catch (CodecException e) {
      throw e;
    } catch (Exception e) {
      throw new CodecException(
          Failure.UNAVAILABLE, "the " + store + " store of the codec has failed: " + e, e);
    }
  }

  private static byte[] encrypt(boolean isBytes, Seal seal, byte[] secret, byte[] payload) {
    var content = Arrays.copyOf(randomBytes(NONCE_BYTES), NONCE_BYTES + payload.length + TAG_BYTES);
    try {
      cipher(Cipher.ENCRYPT_MODE, isBytes, seal, secret, content)
          .doFinal(payload, 0, payload.length, content, NONCE_BYTES);
      return content;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("expected Java to have AES-256-GCM", e);
    }
  }

  private static byte[] decrypt(Envelope envelope, byte[] secret, byte[] content) {
    var problem =
        "the sealed value or its key has been changed. Restore the key, or set the variable anew";
    if (content.length < NONCE_BYTES + TAG_BYTES || secret.length != KEY_BYTES) {
      throw new CodecException(Failure.DAMAGED, problem);
    }
    try {
      return cipher(Cipher.DECRYPT_MODE, envelope.isBytes(), envelope.seal(), secret, content)
          .doFinal(content, NONCE_BYTES, content.length - NONCE_BYTES);
    } catch (GeneralSecurityException e) {
      throw new CodecException(Failure.DAMAGED, problem, e);
    }
  }

  /** Makes the cipher, with the nonce from the first bytes of {@code content}. */
  private static Cipher cipher(int mode, boolean isBytes, Seal seal, byte[] secret, byte[] content)
      throws GeneralSecurityException {
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(secret, "AES"),
        new GCMParameterSpec(TAG_BYTES * Byte.SIZE, content, 0, NONCE_BYTES));
    var associated =
        String.join(
            "\n", Envelope.MEMBER + ":1", Envelope.typeOf(isBytes), seal.key(), seal.subject());
    cipher.updateAAD(associated.getBytes(StandardCharsets.UTF_8));
    return cipher;
  }

  static byte[] randomBytes(int count) {
    var bytes = new byte[count];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  static String digestOf(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("expected Java to have SHA-256", e);
    }
  }
}
