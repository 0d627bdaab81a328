package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads a subtree at a single zxid, parents first. The response is parsed as a stream. After a
 * truncated response, or one that the server rejects as too large, the rest is read in pages, so
 * there is no size limit. Not thread-safe.
 */
public final class SubtreeReader {
  public static final int UNLIMITED_DEPTH = Integer.MAX_VALUE;

  /** The levels that a member sends in one response. */
  private static final int MAX_PAGE_LEVELS = 200;

  private static final int HTTP_CONTENT_TOO_LARGE = 413;

  /** Selects what to read for each znode. */
  public enum Detail {
    /** Data and content type. */
    VALUES,
    /** Also everything else that a copy needs: ACL, mode, TTL, sequence counter and recipe. */
    ALL
  }

  private final CliClient client;
  private final String root;
  private final int depth;
  private final Detail detail;
  private final Secrets secrets;
  private final Consumer<RemoteZnode> consumer;

  /** Zxid of the first response, at which all further requests read. Empty until then. */
  private String zxid = "";

  private boolean isPaged;

  /** The path of the last znode that the consumer has got; null before the first. */
  private @Nullable String delivered;

  /** Whether the current page is still repeating {@link #delivered} and its ancestors. */
  private boolean isRepeating;

  private SubtreeReader(
      CliClient client,
      String root,
      int depth,
      Detail detail,
      Secrets secrets,
      Consumer<RemoteZnode> consumer) {
    this.client = client;
    this.root = root;
    this.depth = depth;
    this.detail = detail;
    this.secrets = secrets;
    this.consumer = consumer;
  }

  /**
   * Reads the subtree at {@code path} and passes each znode to {@code consumer}.
   *
   * @param depth the number of levels below {@code path}
   * @throws CliException if the znode does not exist or the connection fails; some znodes may
   *     already have been delivered
   */
  public static void walk(
      CliClient client,
      String path,
      int depth,
      Detail detail,
      Secrets secrets,
      Consumer<RemoteZnode> consumer) {
    new SubtreeReader(client, RemoteZnode.requirePath(path), depth, detail, secrets, consumer)
        .read();
  }

  private void read() {
    boolean hasMore = true;
    while (hasMore) {
      String start = delivered;
      try {
        hasMore = parse(request());
      } catch (JacksonException | IOException e) {
        if (Objects.equals(start, delivered)) {
          throw CliException.failed(
              "the response for " + root + " was truncated; run the command again");
        }
      }
      isPaged = true;
    }
  }

  private Response request() {
    var options = new ArrayList<>(List.of("view", "tree"));
    if (detail == Detail.ALL) {
      options.addAll(List.of("include", "acl"));
    }
    if (isPaged) {
      options.addAll(List.of("depth", "" + Math.min(depth, MAX_PAGE_LEVELS)));
      options.addAll(List.of("from", Objects.requireNonNullElse(delivered, root)));
    } else if (depth != UNLIMITED_DEPTH) {
      options.addAll(List.of("depth", "" + depth));
    }
    if (!zxid.isEmpty()) {
      options.addAll(List.of("at", zxid));
    }
    String target = CliClient.target("/znodes", root, options.toArray(String[]::new));
    Function<String, Response> sender = full -> client.stream(Request.of("GET", full));
    try {
      // The server masks by default, except that a listing with ACLs must choose explicitly.
      return secrets == Secrets.MASKED && detail == Detail.VALUES
          ? sender.apply(target)
          : secrets.send(target, sender);
    } catch (CliException e) {
      if (e.httpStatus() != HTTP_CONTENT_TOO_LARGE || isPaged) {
        throw e;
      }
      isPaged = true;
      return request();
    }
  }

  /** Delivers the znodes of a response, and returns whether another page follows. */
  private boolean parse(Response response) throws IOException {
    try (InputStream body = response.raw().stream();
        JsonParser json = CliJson.MAPPER.createParser(body)) {
      zxid = response.header("Quorate-Zxid");
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw response.nonJsonError();
      }
      isRepeating = delivered != null;
      boolean hasMore = parseZnode(json, root, 0).has("next");
      if (isRepeating) {
        throw CliException.failed(delivered + " has become unreadable; run the command again");
      }
      return hasMore;
    }
  }

  /**
   * Parses the znode whose JSON object has just started, and delivers it and its descendants.
   *
   * @param parent the path of the parent; at nesting 0, that of the znode itself
   * @return the fields of the object, except for its children
   */
  private JsonNode parseZnode(JsonParser json, String parent, int nesting) {
    ObjectNode document = CliJson.MAPPER.createObjectNode();
    String path = parent;
    boolean listsChildren = false;
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String field = json.currentName();
      json.nextToken();
      if (field.equals("children")) { // follows all fields of the znode itself
        deliver(path, document);
        listsChildren = true;
        while (json.nextToken() != JsonToken.END_ARRAY) {
          parseZnode(json, path, nesting + 1);
        }
      } else {
        JsonNode value = json.readValueAsTree();
        document.set(field, value);
        path = field.equals("name") && nesting > 0 ? childPath(parent, value) : path;
      }
    }
    if (!listsChildren) {
      boolean isNew = !isRepeating;
      deliver(path, document);
      boolean hasChildren = document.path("stat").path("numChildren").asInt(0) > 0;
      if (isNew && hasChildren && nesting == MAX_PAGE_LEVELS && depth > nesting) {
        readDescendants(path, depth - nesting);
      }
    }
    return document;
  }

  private void deliver(String path, JsonNode document) {
    if (isRepeating) {
      isRepeating = !path.equals(delivered);
    } else {
      consumer.accept(toZnode(path, document));
      delivered = path;
    }
  }

  private void readDescendants(String path, int levels) {
    var reader = new SubtreeReader(client, path, levels, detail, secrets, consumer);
    reader.zxid = zxid;
    reader.isPaged = true;
    reader.delivered = path;
    reader.read();
  }

  private static String childPath(String parent, JsonNode name) {
    return RemoteZnode.childPath(parent, name.asString(""));
  }

  private static RemoteZnode toZnode(String path, JsonNode document) {
    JsonNode stat = document.path("stat");
    return new RemoteZnode(
        path,
        RemoteZnode.decodeData(document),
        stat.path("ephemeralOwner").asLong(0) != 0,
        RemoteZnode.attributes(document),
        !document.path("code").asString("").equals("NOAUTH"),
        document.path("restricted").asBoolean(true),
        Secrets.isMasked(document) ? stat.path("dataLength").asInt(0) : 0,
        document.path("recipe").asString(""));
  }
}
