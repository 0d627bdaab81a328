package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.testing.TestWebSocket;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Tries every API that can read, write or watch a znode (HTTP, event streams, recipes, queries and
 * the ZooKeeper protocol), and reports by name which of them allow access. Add each new API here.
 */
final class AccessProbes implements AutoCloseable {
  private final WebServer web;
  private final ZooKeeperPort zooKeeperPort;
  private final Clients clients = new Clients();

  AccessProbes(WebServer web, ZooKeeperPort zooKeeperPort) {
    this.web = web;
    this.zooKeeperPort = zooKeeperPort;
  }

  @Override
  public void close() throws InterruptedException {
    clients.close();
  }

  /** A znode that was created with an open ACL, before its ACL and the policies were set. */
  record Target(String parentPath, String node, String secret, long zxidBefore, long createdZxid) {}

  long execute(Command command) {
    try {
      var reply =
          web.member
              .coordinator()
              .submit(Submission.of(Submission.Author.CLUSTER, command))
              .get(20, TimeUnit.SECONDS);
      assertThat(reply.outcome().isRejection()).as(reply.outcome().toString()).isFalse();
      return reply.zxid();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  long create(String path, String data) {
    ZPath znodePath = ZPath.of(path);
    return execute(
        new Command.Create(
            znodePath.parent(),
            znodePath.name(),
            Command.Naming.EXACT,
            Bytes.utf8(data),
            null,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
  }

  /** Returns whether each write API is allowed. The writes leave the znode's data unchanged. */
  Map<String, Boolean> writes(Target target, String credentials) throws Exception {
    var allowed = new TreeMap<String, Boolean>();
    byte[] data = target.secret.getBytes(StandardCharsets.UTF_8);
    allowed.put("put", as(credentials).put("/znodes" + target.node, target.secret).status() == 200);
    allowed.put(
        "set of a transaction",
        as(credentials)
                .with("Content-Type", "application/json")
                .post(
                    "/txn",
                    "{\"then\":[{\"set\":\"%s\",\"data\":\"%s\"}]}"
                        .formatted(target.node, target.secret))
                .status()
            == 200);
    ZooKeeper client = clients.clientFor(credentials);
    allowed.put("setData", isAuthorized(() -> client.setData(target.node, data, -1)));
    allowed.put(
        "multi", isAuthorized(() -> client.multi(List.of(Op.setData(target.node, data, -1)))));
    allowed.putAll(creations(target, credentials, client));
    return allowed;
  }

  /** Returns whether each API may create a child, and deletes the created children. */
  private Map<String, Boolean> creations(Target target, String credentials, ZooKeeper client)
      throws Exception {
    var allowed = new TreeMap<String, Boolean>();
    String child = "/znodes" + target.node + "/c";
    RawHttpClient json = as(credentials).with("Content-Type", "application/json");
    allowed.put("put of a child", as(credentials).put(child, "").status() == 201);
    allowed.put(
        "post of a child",
        as(credentials).post("/znodes" + target.node + "?name=d", "").status() == 201);
    String create = "{\"then\":[{\"create\":\"%s/e\"}]}";
    allowed.put(
        "create of a transaction",
        json.post("/txn", create.formatted(target.node)).status() == 200);
    allowed.put(
        "create",
        isAuthorized(
            () ->
                client.create(
                    target.node + "/f", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT)));
    allowed.put("item", as(credentials).post("/queues" + target.node, "x").status() == 201);
    RawHttpClient.RawResponse lock = json.post("/locks" + target.node, "{\"ttl\":\"10s\"}");
    allowed.put("lock", lock.status() == 201);
    deleteChildren(target);
    return allowed;
  }

  /** Returns whether each API may delete a child. */
  Map<String, Boolean> deletions(Target target, String credentials) throws Exception {
    for (String name : List.of("/a", "/b", "/c", "/d", "/e")) {
      create(target.node + name, "");
    }
    create(target.node + "/e/f", "");
    var allowed = new TreeMap<String, Boolean>();
    String url = "/znodes" + target.node;
    allowed.put("delete over HTTP", as(credentials).delete(url + "/a").status() == 204);
    allowed.put(
        "delete of a transaction",
        as(credentials)
                .with("Content-Type", "application/json")
                .post("/txn", "{\"then\":[{\"delete\":\"%s/b\"}]}".formatted(target.node))
                .status()
            == 200);
    ZooKeeper client = clients.clientFor(credentials);
    allowed.put(
        "delete",
        isAuthorized(
            () -> {
              client.delete(target.node + "/c", -1);
              return null;
            }));
    allowed.put(
        "delete of a multi",
        isAuthorized(() -> client.multi(List.of(Op.delete(target.node + "/d", -1)))));
    allowed.put(
        "delete of a subtree", as(credentials).delete(url + "/e?recursive=true").status() == 204);
    deleteChildren(target);
    return allowed;
  }

  private void deleteChildren(Target target) {
    ZPath node = ZPath.of(target.node);
    ZnodeTree.ChildCursor children = web.member.coordinator().state().tree().children(node);
    while (children.next()) {
      execute(new Command.DeleteTree(node.child(children.name()), Precondition.NONE));
    }
  }

  RawHttpClient as(String credentials) {
    return credentials.isEmpty() ? web.http() : web.http().as(credentials);
  }

  /**
   * Returns whether each read API reveals the znode.
   *
   * @param canReadParent whether the caller may read the parent; if not, reads through the parent
   *     are skipped
   */
  Map<String, Boolean> reads(Target target, String credentials, boolean canReadParent)
      throws Exception {
    Map<String, Boolean> allowed = historyReads(target, credentials);
    String url = "/znodes" + target.node;
    for (String view : List.of("data", "node", "tree", "children", "stat", "acl")) {
      allowed.put(view, as(credentials).get(url + "?view=" + view).status() == 200);
    }
    allowed.put("head", as(credentials).head(url).status() == 200);
    for (String recipe : List.of("locks", "groups", "queues", "counters")) {
      allowed.put(recipe, isAllowed(as(credentials).get("/" + recipe + target.node)));
    }
    allowed.put(
        "policy", isAllowed(as(credentials).get("/policies?who=jwt:ann&path=" + target.node)));
    String parent = "/znodes" + target.parentPath;
    if (canReadParent) {
      allowed.put(
          "page",
          revealsSecret(as(credentials).get(parent + "?view=children&include=data"), target));
      allowed.put(
          "stats",
          as(credentials)
              .get(parent + "?view=children&include=stat")
              .json()
              .path("children")
              .path(0)
              .has("stat"));
      allowed.put("subtree", revealsSecret(as(credentials).get(parent + "?view=tree"), target));
    }
    String get = "{\"then\":[{\"get\":\"" + target.node + "\"}]}";
    RawHttpClient json = as(credentials).with("Content-Type", "application/json");
    allowed.put("transaction", revealsSecret(json.post("/txn", get), target));
    allowed.put(
        "snapshot", readSseEvents(target, credentials, "initial=snapshot").contains(target.secret));
    ZooKeeper client = clients.clientFor(credentials);
    allowed.put("getData", isAuthorized(() -> client.getData(target.node, false, null)));
    allowed.put("exists", isAuthorized(() -> client.exists(target.node, false)));
    allowed.put("getACL", isAuthorized(() -> client.getACL(target.node, null)));
    allowed.put("getChildren", isAuthorized(() -> client.getChildren(target.node, false)));
    allowed.put(
        "getAllChildrenNumber", isAuthorized(() -> client.getAllChildrenNumber(target.node)));
    allowed.put(
        "multi read",
        client.multi(List.of(Op.getData(target.node))).getFirst()
            instanceof OpResult.GetDataResult);
    allowed.put(
        "history", as(credentials).get(url + "?view=history").text().contains("\"version\""));
    allowed.put(
        "query",
        revealsSecret(
            as(credentials)
                .post("/query", "SELECT text FROM znodes WHERE path = '" + target.node + "'"),
            target));
    allowed.put(
        "query of changes",
        revealsSecret(
            as(credentials)
                .post(
                    "/query", "SELECT text_after FROM changes WHERE path = '" + target.node + "'"),
            target));
    allowed.put(
        "query of a path prefix",
        revealsSecret(
            as(credentials).post("/query", "SELECT * FROM znodes WHERE path LIKE '/t%'"), target));
    allowed.put(
        "count of a query",
        as(credentials)
            .post("/query", "SELECT count(*) FROM znodes WHERE path = '" + target.node + "'")
            .text()
            .contains("[[1]]"));
    allowed.put(
        "query of ACLs",
        as(credentials)
            .post("/query", "SELECT path FROM acls WHERE path = '" + target.node + "'")
            .text()
            .contains(target.node));
    allowed.putAll(clients.watches(target, credentials));
    return allowed;
  }

  /** Returns whether each history API reveals the data from when the znode was world-readable. */
  Map<String, Boolean> historyReads(Target target, String credentials) throws Exception {
    var allowed = new TreeMap<String, Boolean>();
    String createdAt = "0x" + Long.toHexString(target.createdZxid);
    String since = "0x" + Long.toHexString(target.zxidBefore);
    allowed.put(
        "at=",
        revealsSecret(as(credentials).get("/znodes" + target.node + "?at=" + createdAt), target));
    allowed.put(
        "at= stat",
        as(credentials).get("/znodes" + target.node + "?view=stat&at=" + createdAt).status()
            == 200);
    allowed.put(
        "diff",
        revealsSecret(
            as(credentials)
                .get("/diff?path=" + target.parentPath + "&from=" + since + "&to=" + createdAt),
            target));
    allowed.put(
        "restore",
        as(credentials)
                .with("Content-Type", "application/json")
                .post(
                    "/restore?allow-wider-access=true",
                    "{\"path\":\"%s\",\"at\":\"%s\",\"dryRun\":true}"
                        .formatted(target.node, createdAt))
                .status()
            == 200);
    allowed.put(
        "since=", readSseEvents(target, credentials, "since=" + since).contains(target.secret));
    allowed.put("socket", readWebSocketEvents(target, credentials, since).contains(target.secret));
    return allowed;
  }

  private static boolean isAllowed(RawHttpClient.RawResponse response) {
    return response.status() != 401 && response.status() != 403;
  }

  private static boolean revealsSecret(RawHttpClient.RawResponse response, Target target) {
    return response.text().contains(target.secret);
  }

  private interface ZooKeeperCall {
    @Nullable Object call() throws KeeperException, InterruptedException;
  }

  private static boolean isAuthorized(ZooKeeperCall call) throws InterruptedException {
    try {
      call.call();
      return true;
    } catch (KeeperException.NoAuthException e) {
      return false;
    } catch (KeeperException e) {
      throw new AssertionError(e);
    }
  }

  private static String basic(String credentials) {
    return "Basic "
        + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8));
  }

  /** Reads server-sent events up to the world-readable end marker. */
  private String readSseEvents(Target target, String credentials, String from) throws IOException {
    try (BufferedReader in =
        openSseStream(credentials, "depth=*&include=data&path=" + target.parentPath + "&" + from)) {
      var seen = new StringBuilder();
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        seen.append(line).append('\n');
        if (line.contains("the end")) {
          return seen.toString();
        }
      }
      throw new AssertionError("the stream ended: " + seen);
    }
  }

  /** Opens {@code /watch} and returns a reader of the raw response. */
  private BufferedReader openSseStream(String credentials, String query) throws IOException {
    var socket = new Socket("localhost", web.port);
    String head =
        "GET /watch?"
            + query
            + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n"
            + (credentials.isEmpty() ? "" : "Authorization: " + basic(credentials) + "\r\n")
            + "\r\n";
    socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  /** Reads WebSocket events up to the world-readable end marker. */
  private String readWebSocketEvents(Target target, String credentials, String since)
      throws Exception {
    var received = new CompletableFuture<String>();
    var seen = new StringBuilder();
    try (HttpClient http = HttpClient.newHttpClient()) {
      TestWebSocket socket =
          openWebSocket(
              http,
              credentials,
              message -> {
                if (seen.append(message).indexOf("the end") >= 0) {
                  received.complete(seen.toString());
                }
              });
      String subscribe =
          "{\"op\":\"subscribe\",\"id\":\"1\",\"path\":\"%s\",\"depth\":\"*\",\"since\":\"%s\","
              + "\"include\":[\"data\"]}";
      socket.send(subscribe.formatted(target.parentPath, since));
      String text = received.get(20, TimeUnit.SECONDS);
      socket.close();
      return text;
    }
  }

  private TestWebSocket openWebSocket(
      HttpClient http, String credentials, Consumer<String> messages) {
    WebSocket.Builder builder = http.newWebSocketBuilder();
    if (!credentials.isEmpty()) {
      builder.header("Authorization", basic(credentials));
    }
    return TestWebSocket.open(
        builder, URI.create("ws://localhost:" + web.port + "/watch"), messages);
  }

  private HttpRequest.Builder request(String uri, String credentials) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://localhost:" + web.port + uri));
    return credentials.isEmpty() ? request : request.header("Authorization", basic(credentials));
  }

  /** Long-lived clients and event streams, keyed by credentials. */
  private final class Clients implements AutoCloseable {
    private final Map<String, ZooKeeper> clients = new TreeMap<>();
    private final Map<String, Subscriptions> streams = new TreeMap<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private int round;

    ZooKeeper clientFor(String credentials) throws IOException, InterruptedException {
      ZooKeeper client = clients.get(credentials);
      if (client == null) {
        client = ZooKeeperPortRig.connect("127.0.0.1:" + zooKeeperPort.port(), 20_000);
        if (!credentials.isEmpty()) {
          client.addAuthInfo("digest", credentials.getBytes(StandardCharsets.UTF_8));
        }
        clients.put(credentials, client);
      }
      return client;
    }

    /** Changes the znode, and returns whether each watch API reports the change. */
    Map<String, Boolean> watches(Target target, String credentials) throws Exception {
      Subscriptions subscriptions = subscriptionsFor(credentials);
      ZooKeeper admin = clientFor("admin:secret");
      String begin = "begin " + ++round + ".";
      String end = "the end " + round + ".";
      admin.setData(target.parentPath + "/z", begin.getBytes(StandardCharsets.UTF_8), -1);
      var watchedPaths = new LinkedBlockingQueue<String>();
      Watcher watcher = event -> watchedPaths.add(event.getPath() + ";");
      ZooKeeper client = clientFor(credentials);
      client.addWatch("/", watcher, AddWatchMode.PERSISTENT_RECURSIVE);
      String etag = as("admin:secret").head("/znodes" + target.node).header("ETag");
      CompletableFuture<Integer> poll =
          http.sendAsync(
                  request("/znodes" + target.node, credentials)
                      .header("If-None-Match", etag)
                      .header("Prefer", "wait=20")
                      .build(),
                  BodyHandlers.discarding())
              .thenApply(HttpResponse::statusCode);

      admin.setData(target.node, target.secret.getBytes(StandardCharsets.UTF_8), -1);
      admin.setData(target.parentPath + "/z", end.getBytes(StandardCharsets.UTF_8), -1);

      var allowed = new TreeMap<String, Boolean>();
      allowed.put(
          "watch", isDelivered(watchedPaths, "", target.node + ";", target.parentPath + "/z;"));
      String path = "\"path\":\"" + target.node + "\"";
      allowed.put("live events", isDelivered(subscriptions.events, begin, path, end));
      allowed.put("live socket", isDelivered(subscriptions.messages, begin, path, end));
      allowed.put("long poll", poll.get(60, TimeUnit.SECONDS) == 200);
      client.removeWatches("/", watcher, Watcher.WatcherType.PersistentRecursive, false);
      return allowed;
    }

    /** Whether {@code expected} arrives between the two world-readable markers. */
    private static boolean isDelivered(
        BlockingQueue<String> queue, String begin, String expected, String end)
        throws InterruptedException {
      boolean begun = false;
      boolean delivered = false;
      while (true) {
        String next = queue.poll(60, TimeUnit.SECONDS);
        assertThat(next).as("events until " + end).isNotNull();
        begun |= next.contains(begin);
        delivered |= begun && next.contains(expected);
        if (begun && next.contains(end)) {
          return delivered;
        }
      }
    }

    /** An SSE stream and a WebSocket subscription to the whole tree, for one set of credentials. */
    private record Subscriptions(BlockingQueue<String> events, BlockingQueue<String> messages) {}

    private Subscriptions subscriptionsFor(String credentials) throws Exception {
      Subscriptions subscriptions = streams.get(credentials);
      if (subscriptions == null) {
        subscriptions = new Subscriptions(new LinkedBlockingQueue<>(), new LinkedBlockingQueue<>());
        streams.put(credentials, subscriptions);
        BlockingQueue<String> events = subscriptions.events;
        BlockingQueue<String> messages = subscriptions.messages;
        BufferedReader lines = openSseStream(credentials, "path=/&depth=*&include=data");
        while (!lines.readLine().startsWith(": 0x")) {
          // Skip the response headers.
        }
        Thread.ofVirtual()
            .start(
                () -> {
                  try (lines) {
                    lines.lines().forEach(events::add);
                  } catch (IOException | UncheckedIOException e) {
                    events.add("the end of the test");
                  }
                });
        TestWebSocket socket = openWebSocket(http, credentials, messages::add);
        socket.send(
            "{\"op\":\"subscribe\",\"id\":\"1\",\"path\":\"/\",\"depth\":\"*\","
                + "\"include\":[\"data\"]}");
        assertThat(messages.poll(20, TimeUnit.SECONDS)).contains("subscribed");
      }
      return subscriptions;
    }

    @Override
    public void close() throws InterruptedException {
      for (ZooKeeper client : clients.values()) {
        client.close(2_000);
      }
      http.shutdownNow();
    }
  }
}
