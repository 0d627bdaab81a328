package io.quorate.cli.client;

import io.quorate.state.tree.FolderType;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A znode as read from the cluster by {@code SubtreeReader}.
 *
 * @param path the absolute path
 * @param data empty if the client lacks read permission or the value is masked
 * @param attributes those of {@link #ATTRIBUTES} that were requested and are present
 * @param isReadable whether the client has read permission; if not, only the path is known
 * @param isRestricted false only if the member has reported that everyone may read the znode
 * @param maskedBytes the size of a secret value that the server left out; otherwise 0
 * @param recipe the role that the member reports with the ACL, such as {@code item}; empty if none
 */
public record RemoteZnode(
    String path,
    byte[] data,
    boolean isEphemeral,
    Map<String, JsonNode> attributes,
    boolean isReadable,
    boolean isRestricted,
    int maskedBytes,
    String recipe) {
  /**
   * The fields that describe a znode besides its data, in a tree response and in an export line.
   */
  public static final List<String> ATTRIBUTES =
      List.of("contentType", "acl", "mode", "ttl", "sequence");

  public static Map<String, JsonNode> attributes(JsonNode document) {
    var attributes = new LinkedHashMap<String, JsonNode>();
    ATTRIBUTES.stream()
        .filter(document::has)
        .forEach(name -> attributes.put(name, document.get(name)));
    return attributes;
  }

  /**
   * Returns the bytes in a document's {@code data} or {@code dataBase64}; empty if it has neither.
   */
  public static byte[] decodeData(JsonNode document) {
    return document.has("dataBase64")
        ? Base64.getDecoder().decode(document.path("dataBase64").asString(""))
        : document.path("data").asString("").getBytes(StandardCharsets.UTF_8);
  }

  /** Adds {@code data} to the document as a string if it is valid UTF-8, otherwise as Base64. */
  public static Map<String, Object> withData(Map<String, Object> document, byte[] data) {
    String text = new String(data, StandardCharsets.UTF_8);
    boolean hasReplacement = text.indexOf('\uFFFD') >= 0;
    if (!hasReplacement || Arrays.equals(text.getBytes(StandardCharsets.UTF_8), data)) {
      document.put("data", text);
    } else {
      document.put("dataBase64", Base64.getEncoder().encodeToString(data));
    }
    return document;
  }

  /**
   * Returns {@code path} if it is absolute. {@code /tenants/$UNSET} must not select all tenants.
   */
  public static String requirePath(String path) {
    if (!path.startsWith("/")) {
      throw CliException.failed("a path must begin with a slash: /" + path);
    }
    if (path.endsWith("//")) {
      throw CliException.failed(path + " has an empty name; is a variable unset?");
    }
    if (path.length() > 1 && path.endsWith("/")) {
      throw CliException.failed(
          "%s ends with a slash, as after an unset variable; nothing was changed. If you mean %s, omit the slash"
              .formatted(path, withoutFinalSlash(path)));
    }
    return path;
  }

  /** Strips the slash that shell completion adds to the path of a listing. */
  public static String withoutFinalSlash(String path) {
    return path.replaceFirst("(?<=[^/])/$", "");
  }

  public static String childPath(String parent, String name) {
    return parent.equals("/") ? "/" + name : parent + "/" + name;
  }

  public static String parentPath(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  public boolean isContainer() {
    JsonNode mode = attributes.get("mode");
    return mode != null && mode.asString("").equals("container");
  }

  /** Whether the znode, apart from its children, exists only for locks, barriers or queue items. */
  public boolean isRecipeData() {
    return isLockNode() || isItem() || hasRecipeState() || recipe.equals("container");
  }

  public boolean isLockNode() {
    return recipe.equals("lockNode");
  }

  public boolean isItem() {
    return recipe.equals("item");
  }

  /** Whether the data is the last round of a barrier, or the last grant of a periodic lock. */
  public boolean hasRecipeState() {
    return hasBarrierRound() || recipe.equals("lastGrant");
  }

  public boolean hasBarrierRound() {
    return recipe.equals("barrierRound");
  }

  public boolean isMasked() {
    return maskedBytes > 0;
  }

  public String name() {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** The content type that a client set, or null. */
  public @Nullable JsonNode contentType() {
    return hasRecipeMarker() ? null : attributes.get("contentType");
  }

  /** Whether a recipe created this container, or stored queue settings in this znode. */
  public boolean hasRecipeMarker() {
    return isRecipeMarker(attributes.get("contentType"));
  }

  public static boolean isRecipeMarker(@Nullable JsonNode contentType) {
    return contentType != null
        && contentType.asString("").startsWith("application/octet-stream;quorate=");
  }

  public static boolean isFolderType(@Nullable JsonNode contentType) {
    return contentType != null && FolderType.matches(contentType.asString(""));
  }

  /** The number for the next sequential child, or 0 if it was not requested. */
  public int sequence() {
    JsonNode sequence = attributes.get("sequence");
    return sequence == null ? 0 : sequence.asInt(0);
  }
}
