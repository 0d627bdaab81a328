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
import java.util.function.Consumer;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads a subtree at a single zxid, parents first. The response is parsed as a stream, and a
 * subtree that the server rejects as too large for one response is fetched in chunks, so there is
 * no size limit. Not thread-safe.
 */
public final class SubtreeReader {
  public static final int UNLIMITED_DEPTH = Integer.MAX_VALUE;

  private static final int PAGE_SIZE = 10_000;
  private static final int HTTP_CONTENT_TOO_LARGE = 413;

  /** Selects what to read for each znode. */
  public enum Detail {
    /** Data and content type. */
    VALUES("data,stat"),
    /** Also the sequence counter, and mode and TTL where they take no further request. */
    COUNTERS("data,stat,acl"),
    /** Also everything else that a copy needs: ACL, mode and TTL. */
    ALL("data,stat,acl");

    private final String childIncludes;

    Detail(String childIncludes) {
      this.childIncludes = childIncludes;
    }
  }

  private final CliClient client;
  private final Detail detail;
  private final Secrets secrets;
  private final Consumer<RemoteZnode> consumer;

  /** Zxid of the first response, at which all further requests read. Empty until then. */
  private String zxid = "";

  private SubtreeReader(
      CliClient client, Detail detail, Secrets secrets, Consumer<RemoteZnode> consumer) {
    this.secrets = secrets;
    this.client = client;
    this.detail = detail;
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
    new SubtreeReader(client, detail, secrets, consumer)
        .read(RemoteZnode.normalizePath(path), depth);
  }

  private void read(String path, int depth) {
    try {
      Response response = get(path, treeOptions(depth), client::stream);
      try (InputStream body = response.raw().stream();
          JsonParser json = CliJson.MAPPER.createParser(body)) {
        zxid = response.header("Quorate-Zxid");
        if (json.nextToken() != JsonToken.START_OBJECT) {
          throw response.nonJsonError();
        }
        parseZnode(json, path, "");
      }
    } catch (CliException e) {
      if (e.httpStatus() != HTTP_CONTENT_TOO_LARGE || depth == 0) {
        throw e;
      }
      readInChunks(path, depth);
    } catch (JacksonException | IOException e) {
      throw CliException.failed(
          "the response for " + path + " was truncated; run the command again");
    }
  }

  private List<String> treeOptions(int depth) {
    var options = new ArrayList<>(List.of("view", "tree"));
    if (detail != Detail.VALUES) {
      options.addAll(List.of("include", "acl"));
    }
    if (depth != UNLIMITED_DEPTH) {
      options.addAll(List.of("depth", "" + depth));
    }
    return options;
  }

  private Response get(String path, List<String> options, Function<Request, Response> transport) {
    if (!zxid.isEmpty()) {
      options.addAll(List.of("at", zxid));
    }
    String target = CliClient.target("/znodes", path, options.toArray(String[]::new));
    Function<String, Response> sender = full -> transport.apply(Request.of("GET", full));
    // The server masks by default, except that a listing with ACLs must choose explicitly.
    return secrets == Secrets.MASKED && detail == Detail.VALUES
        ? sender.apply(target)
        : secrets.send(target, sender);
  }

  /**
   * Parses the znode whose JSON object has just started, and delivers it and its descendants.
   *
   * @param path the znode's path; empty for a child, whose object has a name field
   */
  private void parseZnode(JsonParser json, String path, String parent) {
    ObjectNode document = CliJson.MAPPER.createObjectNode();
    String resolvedPath = path;
    boolean isDelivered = false;
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String field = json.currentName();
      json.nextToken();
      if (field.equals("children")) { // always the last field, so the znode itself is complete
        consumer.accept(toZnode(resolvedPath, document));
        isDelivered = true;
        while (json.nextToken() != JsonToken.END_ARRAY) {
          parseZnode(json, "", resolvedPath);
        }
      } else {
        JsonNode value = json.readValueAsTree();
        document.set(field, value);
        resolvedPath =
            field.equals("name") && path.isEmpty() ? childPath(parent, value) : resolvedPath;
      }
    }
    if (!isDelivered) {
      consumer.accept(toZnode(resolvedPath, document));
    }
  }

  private static String childPath(String parent, JsonNode name) {
    return RemoteZnode.childPath(parent, name.asString(""));
  }

  private static RemoteZnode toZnode(String path, JsonNode document) {
    JsonNode stat = document.path("stat");
    return new RemoteZnode(
        path,
        RemoteZnode.decodeData(document),
        "0x" + Long.toHexString(stat.path("mzxid").asLong(0)),
        stat.path("ephemeralOwner").asLong(0) != 0,
        RemoteZnode.attributes(document),
        !document.path("code").asString("").equals("NOAUTH"),
        document.path("restricted").asBoolean(true),
        Secrets.isMasked(document) ? stat.path("dataLength").asInt(0) : 0);
  }

  /** Reads the znode alone, then pages through its children and reads the subtree of each. */
  private void readInChunks(String path, int depth) {
    read(path, 0);
    String after = "";
    do {
      var options =
          new ArrayList<>(
              List.of(
                  "view", "children", "include", detail.childIncludes, "limit", "" + PAGE_SIZE));
      if (!after.isEmpty()) {
        options.addAll(List.of("after", after));
      }
      JsonNode page = get(path, options, client::send).json();
      for (JsonNode child : page.path("children")) {
        after = child.path("name").asString("");
        String childPath = RemoteZnode.childPath(path, after);
        if (isComplete(child)) {
          consumer.accept(toZnode(childPath, child));
        } else {
          read(childPath, depth == UNLIMITED_DEPTH ? UNLIMITED_DEPTH : depth - 1);
        }
      }
      after = page.has("next") ? after : "";
    } while (!after.isEmpty());
  }

  /**
   * Whether a child's entry in a page has everything requested. Even a leaf can have a sequence
   * counter, a mode or a TTL.
   */
  private boolean isComplete(JsonNode child) {
    JsonNode stat = child.path("stat");
    return child.has("code")
        || stat.path("ephemeralOwner").asLong(0) != 0
        || stat.path("numChildren").asInt(0) == 0
            && switch (detail) {
              case VALUES -> true;
              // At cversion 0, it never had children.
              case COUNTERS -> child.has("sequence") || stat.path("cversion").asInt(0) == 0;
              case ALL -> child.has("sequence");
            };
  }
}
