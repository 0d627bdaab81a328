package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The current state of a subtree, for comparison with a desired state. Beyond 64 MB of values it
 * stores hashes instead, so that memory use depends only on the number of znodes.
 */
public final class CurrentSubtree {
  private static final int MAX_STORED_BYTES = 64 << 20;
  private static final int HASH_BYTES = 32;

  private final Map<String, CurrentZnode> znodes = new LinkedHashMap<>();
  private long storedBytes;

  /**
   * The current state of one znode.
   *
   * @param data null if only the hash is stored, or the value is masked
   * @param hash null if the data is stored, or the value is masked
   * @param contentType null if the znode has none
   * @param lifetime see {@link RemoteZnode#lifetimeOf}
   * @param isRecipeContainer whether a value makes the znode persistent
   * @param isInUse whether the znode belongs to a session, a lock, a barrier or a queue
   */
  public record CurrentZnode(
      String path,
      byte @Nullable [] data,
      byte @Nullable [] hash,
      int size,
      String etag,
      @Nullable JsonNode contentType,
      int sequence,
      String lifetime,
      boolean isRecipeContainer,
      boolean isInUse,
      boolean isReadable) {
    /** Whether the listing left out the value because it is a secret. */
    public boolean isMasked() {
      return data == null && hash == null;
    }

    /** Compares the value with {@code other}. A masked value of the same size is read for that. */
    public boolean hasData(CliClient client, byte[] other) {
      if (isMasked()) {
        return size == other.length
            && Arrays.equals(client.send(Request.znode("GET", path)).body(), other);
      }
      return data == null
          ? Arrays.equals(hash, CurrentSubtree.hash(other))
          : Arrays.equals(data, other);
    }
  }

  /**
   * Reads the subtree at {@code path}.
   *
   * @param filter selects the paths to store
   * @return an empty subtree if the znode does not exist
   */
  public static CurrentSubtree read(
      CliClient client, String path, Secrets secrets, Predicate<String> filter) {
    var subtree = new CurrentSubtree();
    try {
      SubtreeReader.walk(
          client,
          path,
          SubtreeReader.UNLIMITED_DEPTH,
          SubtreeReader.Detail.ALL,
          secrets,
          node -> {
            if (filter.test(node.path())) {
              subtree.add(node);
            }
          });
    } catch (CliException e) {
      if (e.httpStatus() != 404) {
        throw e;
      }
    }
    return subtree;
  }

  void add(RemoteZnode node) {
    byte[] data = node.data();
    boolean storesData = data.length <= HASH_BYTES || storedBytes + data.length <= MAX_STORED_BYTES;
    storedBytes += storesData ? data.length : 0;
    znodes.put(
        node.path(),
        new CurrentZnode(
            node.path(),
            storesData && !node.isMasked() ? data : null,
            storesData ? null : hash(data),
            node.isMasked() ? node.maskedBytes() : data.length,
            node.etag(),
            node.contentType(),
            node.sequence(),
            node.isEphemeral() ? "ephemeral" : RemoteZnode.lifetimeOf(node.attributes()),
            node.isContainer() && node.hasRecipeMarker(),
            isInUse(node, data),
            node.isReadable()));
  }

  /** Whether {@code node} belongs to a session, a lock, a barrier or a queue. */
  private static boolean isInUse(RemoteZnode node, byte[] data) {
    return node.isEphemeral() || node.isRecipeData() || (node.hasRecipeMarker() && data.length > 0);
  }

  private static byte[] hash(byte[] data) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(data);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every JDK provides SHA-256
    }
  }

  public @Nullable CurrentZnode find(String path) {
    return znodes.get(path);
  }

  /** Returns all znodes, parents first. */
  public Collection<CurrentZnode> all() {
    return znodes.values();
  }
}
