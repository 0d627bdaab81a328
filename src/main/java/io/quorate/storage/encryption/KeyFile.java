package io.quorate.storage.encryption;

import com.google.crypto.tink.Aead;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeyStatus;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.Parameters;
import com.google.crypto.tink.RegistryConfiguration;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.aead.AeadConfig;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.OwnerOnlyFiles;
import io.quorate.storage.files.TextFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.security.GeneralSecurityException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a key file: a Tink keyset in JSON. Its primary key encrypts new data, and the
 * others only decrypt. Immutable.
 */
public final class KeyFile {
  /**
   * With AES-GCM's 96-bit random nonces, a key is safe for 2^32 messages, which a busy cluster
   * writes in days. 192-bit nonces have no practical limit.
   */
  private static final Parameters KEY_TYPE = PredefinedAeadParameters.XAES_256_GCM_192_BIT_NONCE;

  private static final int MAX_FILE_BYTES = 1 << 20;

  static {
    try {
      AeadConfig.register();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private final KeysetHandle keyset;
  private final Map<Long, EncryptionKey> keys = new LinkedHashMap<>();

  private KeyFile(KeysetHandle keyset) throws GeneralSecurityException {
    this.keyset = keyset;
    for (int i = 0; i < keyset.size(); i++) {
      KeysetHandle.Entry entry = keyset.getAt(i);
      long id = Integer.toUnsignedLong(entry.getId());
      if (!entry.getKey().getParameters().equals(KEY_TYPE) || id == EncryptionKey.PLAIN_TEXT) {
        throw new GeneralSecurityException("unsupported key " + id);
      }
      if (entry.getStatus().equals(KeyStatus.ENABLED)) {
        KeysetHandle single =
            KeysetHandle.newBuilder()
                .addEntry(KeysetHandle.importKey(entry.getKey()).makePrimary())
                .build();
        keys.put(
            id,
            new EncryptionKey(id, single.getPrimitive(RegistryConfiguration.get(), Aead.class)));
      }
    }
    if (!keys.containsKey(Integer.toUnsignedLong(keyset.getPrimary().getId()))) {
      throw new GeneralSecurityException("no primary key");
    }
  }

  /** Generates a key file with one random key. */
  public static KeyFile generate() {
    return build(KeysetHandle.newBuilder().addEntry(newPrimaryKey()));
  }

  /** Returns these keys and a new primary key. */
  public KeyFile rotate() {
    return build(KeysetHandle.newBuilder(keyset).addEntry(newPrimaryKey()));
  }

  /** Returns these keys without {@code id}, which must not be the primary key. */
  public KeyFile without(long id) {
    KeysetHandle.Builder remaining = KeysetHandle.newBuilder(keyset);
    for (int i = keyset.size() - 1; i >= 0; i--) {
      if (Integer.toUnsignedLong(keyset.getAt(i).getId()) == id) {
        remaining.deleteAt(i);
      }
    }
    return build(remaining);
  }

  private static KeysetHandle.Builder.Entry newPrimaryKey() {
    return KeysetHandle.generateEntryFromParameters(KEY_TYPE).withRandomId().makePrimary();
  }

  private static KeyFile build(KeysetHandle.Builder keyset) {
    try {
      return new KeyFile(keyset.build());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  public static KeyFile read(Path file) throws KeyException {
    return parse(readText(file), file);
  }

  static String readText(Path file) throws KeyException {
    String problem;
    try {
      if (Files.size(file) <= MAX_FILE_BYTES) {
        return String.join("\n", TextFile.lines(file));
      }
      problem = "is larger than 1 MB. Specify the file that \"quorate encryption-key\" created";
    } catch (NoSuchFileException e) {
      problem =
          "does not exist. Restore it or correct the path. Only if nothing is encrypted yet,"
              + " create it with \"quorate encryption-key\"";
    } catch (AccessDeniedException e) {
      problem =
          "is not readable. Give the user \"%s\" read access to it"
              .formatted(System.getProperty("user.name"));
    } catch (IOException e) {
      problem =
          "cannot be read (%s). Specify the file that \"quorate encryption-key\" created"
              .formatted(e.getMessage());
    }
    throw new KeyException("The key file " + file + " " + problem + ".");
  }

  static KeyFile parse(String text, Path file) throws KeyException {
    try {
      return new KeyFile(
          TinkJsonProtoKeysetFormat.parseKeyset(
              text, RegistryConfiguration.get(), InsecureSecretKeyAccess.get()));
    } catch (GeneralSecurityException | RuntimeException e) {
      // The cause is dropped, because a parser's message may quote key material.
      throw new KeyException(
          "The key file "
              + file
              + " is not a Tink keyset of XAES-256-GCM keys in JSON. Specify the file that"
              + " \"quorate encryption-key\" created, or restore it from a copy.");
    }
  }

  public EncryptionKey primary() {
    return Objects.requireNonNull(key(Integer.toUnsignedLong(keyset.getPrimary().getId())));
  }

  /** Returns the IDs of the keys, oldest first. */
  public List<Long> ids() {
    return List.copyOf(keys.keySet());
  }

  @Nullable EncryptionKey key(long id) {
    return keys.get(id);
  }

  /**
   * Durably writes a new file that only its owner can read.
   *
   * @throws java.nio.file.FileAlreadyExistsException if the file exists
   */
  public void create(Path file) throws IOException {
    FileChannel channel =
        OwnerOnlyFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try (channel) {
      String json =
          TinkJsonProtoKeysetFormat.serializeKeyset(
              keyset, RegistryConfiguration.get(), InsecureSecretKeyAccess.get());
      ByteBuffer bytes = StandardCharsets.UTF_8.encode(json.strip() + "\n");
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    } catch (IOException | GeneralSecurityException e) {
      Files.deleteIfExists(file);
      throw new IOException(file + " cannot be written: " + e.getMessage(), e);
    }
    DirectorySync.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /**
   * Atomically replaces an existing file. Its owner and permissions are kept, so that a member can
   * still read it after root has rotated the key.
   */
  public void replace(Path file) throws IOException {
    Path target = file.toRealPath();
    Path tempFile = target.resolveSibling(target.getFileName() + ".tmp");
    Files.deleteIfExists(tempFile);
    create(tempFile);
    try {
      var copy = Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
      if (copy != null) {
        var original = Files.readAttributes(target, PosixFileAttributes.class);
        copy.setOwner(original.owner());
        copy.setGroup(original.group());
        copy.setPermissions(original.permissions());
      }
      AtomicFiles.rename(tempFile, target);
    } finally {
      Files.deleteIfExists(tempFile);
    }
  }
}
