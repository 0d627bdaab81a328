package io.quorate.cluster.access;

import static io.quorate.cluster.access.ApiCall.EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cluster.access.HttpCalls.Request;
import io.quorate.config.AuditLevel;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.watch.FrameClient;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Sends the {@link HttpCalls} to an open cluster without configured operators. A new operation must
 * follow each rule, or be listed as an exception here.
 */
class OpenClusterTest {
  /** A number, so that its znode is also a counter. */
  private static final String VALUE = "31415926535";

  private static final String HIDDEN_NAME = "customer";
  private static final String TEAM = "team:password";
  private static final String TEAM_HASH = WebServer.digest(TEAM);

  /** Operations that a caller without permission may send about a restricted znode. */
  private static final Set<String> WITHOUT_PERMISSION =
      Set.of(
          "access", // reports the caller's own permissions
          "explainPermissions",
          "policies",
          "matchSecrets", // a client masks the values that it is about to write
          "query", // omits unreadable rows
          "queryCsv",
          "watch"); // follows the caller's permissions as they change

  /** Routes that concern the cluster or the caller, and no znode or key. */
  private static final String WITHOUT_SUBJECT =
      "/(activity|cluster|diagnostics|digests|identity|keys/login|login|migration|mirror|sessions)(/.*)?";

  /** Operations on everything of a kind, which are denied at least if none of it is readable. */
  private static final Set<String> OF_EVERYTHING =
      Set.of(
          "backup",
          "export",
          "keyStatus",
          "leave",
          "listServiceHealth",
          "listServiceTargets",
          "listServices");

  private static final Set<String> KEY_OPERATIONS =
      Set.of("getKey", "keyHistory", "listKeys", "restoreKeys");

  /** Reads whose audit record names no path, because they may scan all of them. */
  private static final Set<String> SCANS = Set.of("query", "queryCsv");

  /**
   * Writes whose documented default path is the root, which they change without its subtree. That
   * of a setup only selects what is reported.
   */
  private static final List<String> ROOT_BY_DEFAULT =
      List.of("add", "applySetup", "create", "put", "putText", "setAcl", "setCounter");

  private final List<AuditLog.Event> events = new CopyOnWriteArrayList<>();
  private final WebServer web =
      WebServer.start(new AuditLog(AuditLevel.ALL, events::add), RateLimiter.NONE);
  private final SoftAssertions softly = new SoftAssertions();

  private enum Restriction {
    ACL,
    POLICY,
    /** Also restricts the etcd keys. */
    ROOT_POLICY
  }

  @BeforeEach
  void createSubjects() {
    web.member.pauseClock(); // nothing expires
    create(EXISTING);
  }

  @AfterEach
  void stop() {
    web.close();
  }

  /** A loopback client without credentials is a default operator too. */
  @ParameterizedTest
  @EnumSource
  void callerWithoutPermissionIsDeniedAndGainsNothing(Restriction restriction) {
    succeed(operator().delete("/history?path=/alpha/" + HIDDEN_NAME));
    restrict(restriction);
    var calls = new HttpCalls(web, web::http, null);
    List<String> before = describe(EXISTING);

    for (Request example : finite(calls.requests(EXISTING))) {
      boolean selectsByPath = Set.of("policies", "rules").contains(example.operation());
      Request request = selectsByPath ? example.withParameter("path", "/alpha") : example;
      boolean isOnOpenKeys =
          KEY_OPERATIONS.contains(request.operation()) && restriction != Restriction.ROOT_POLICY;
      if (isOnOpenKeys) {
        continue;
      }
      RawResponse response = calls.send(request);

      assertRevealsNothing(request, response);
      if (mustBeDenied(request, restriction)) {
        softly.assertThat(response.status()).as("%s: %s", request, response.text()).isIn(401, 403);
      }
      if (request.query().containsKey("path") && !request.isWrite()) {
        Request ofRoot = request.withParameter("path", "/");
        assertRevealsNothing(ofRoot, calls.send(ofRoot));
      }
      softly.assertThat(describe(EXISTING)).as("%s", request).isEqualTo(before);
    }
    softly.assertAll();
  }

  private static boolean mustBeDenied(Request request, Restriction restriction) {
    if (OF_EVERYTHING.contains(request.operation())) {
      return restriction == Restriction.ROOT_POLICY;
    }
    return !request.route().matches(WITHOUT_SUBJECT)
        && !WITHOUT_PERMISSION.contains(request.operation());
  }

  @Test
  void everyReadOfAValueIsAudited() {
    var calls = new HttpCalls(web, this::operator, null);
    var served = new ArrayList<String>();

    for (Request example : finite(calls.requests(EXISTING))) {
      Request request = example.asDryRun();
      if (request.isWrite() && request.equals(example)) {
        continue; // ClosedClusterTest checks the records of writes
      }
      events.clear();
      RawResponse response = calls.send(request);

      if (response.status() == 200
          && (request.method().equals("GET") || response.text().contains(VALUE))) {
        served.add(request.operation());
        String path =
            request.names(EXISTING) && !SCANS.contains(request.operation()) ? EXISTING : "";
        softly
            .assertThat(events)
            .as("%s", request)
            .anyMatch(event -> event.outcome().equals("OK") && event.path().contains(path));
      }
    }

    softly
        .assertThat(served)
        .containsAll(ValueRoutes.READS.stream().map(ValueRoutes.Route::operation).toList());
    softly.assertAll();
  }

  @Test
  void subscriptionOnAWebSocketIsAudited() throws InterruptedException {
    try (var socket = new FrameClient(web.port, "/watch")) {
      socket.send("{'op':'subscribe','id':'a','path':'/alpha'}").await("subscribed");
    }

    assertThat(events)
        .anyMatch(event -> event.operation().equals("GET /watch") && event.path().equals("/alpha"));
  }

  @Test
  void keyInBase64IsAuditedByItsName() {
    events.clear();

    succeed(operator().get("/keys/entry?keyBase64=YWxwaGE%3D"));

    assertThat(events).extracting(AuditLog.Event::path).containsExactly(EXISTING);
  }

  @Test
  void readInATransactionIsAudited() {
    events.clear();

    succeed(json(operator()).post("/txn", "{\"then\":[{\"get\":\"/alpha\"}]}"));

    await().until(() -> events.stream().anyMatch(event -> event.path().equals("/alpha")));
  }

  @Test
  void incompleteArgumentNeverWidensAWrite() {
    create("other");
    var calls = new HttpCalls(web, this::operator, null);
    List<String> before = describe("other");
    var accepted = new ArrayList<String>();

    for (Request request : calls.requests(EXISTING)) {
      if (request.isWrite()) {
        IncompleteRequests.of(request, EXISTING)
            .forEach(
                (flaw, incomplete) -> {
                  RawResponse response = calls.send(incomplete);
                  if (response.status() < 400) {
                    accepted.add(request.operation() + " " + flaw);
                  }
                  softly.assertThat(describe("other")).as("%s", incomplete).isEqualTo(before);
                });
      }
    }

    softly
        .assertThat(accepted)
        .containsExactlyInAnyOrderElementsOf(
            ROOT_BY_DEFAULT.stream().map(name -> name + " without path").toList());
    softly.assertAll();
  }

  /** Omits the feed of keys, which never ends, and moves the request that freezes the tree last. */
  private static List<Request> finite(List<Request> requests) {
    return requests.stream()
        .filter(request -> !request.operation().equals("mirrorKeys"))
        .sorted(Comparator.comparing(request -> request.operation().equals("leave")))
        .toList();
  }

  private void assertRevealsNothing(Request request, RawResponse response) {
    softly
        .assertThat(response.headers() + response.text())
        .as("%s", request)
        .doesNotContain(VALUE, HIDDEN_NAME, TEAM_HASH);
  }

  /** Creates a subtree, a service and an etcd key, with old values. */
  private void create(String name) {
    for (String value : List.of(VALUE + "0", VALUE)) {
      for (String path : List.of("", "/config", "/" + HIDDEN_NAME)) {
        succeed(operator().put("/znodes/" + name + path, value));
      }
      String put = "{\"then\":[{\"put\":\"%s\",\"value\":\"%s\"}]}";
      succeed(json(operator()).post("/txn", put.formatted(name, value.length())));
    }
    succeed(json(operator()).put("/rules?path=/" + name, "{\"keepVersions\":5}"));
    String instance = "{\"address\":\"127.0.0.1\",\"port\":1,\"metadata\":{\"value\":\"%s\"}}";
    succeed(json(operator()).put("/services/" + name + "/9", instance.formatted(VALUE)));
  }

  private void restrict(Restriction restriction) {
    String grants = "{'grants':[{'who':'digest:team:" + TEAM_HASH + "','perms':['all']}]}";
    String acl = "[{'scheme':'digest','id':'team:" + TEAM_HASH + "','perms':['all']}]";
    List<String> targets =
        switch (restriction) {
          case ACL ->
              subtrees(EXISTING).stream().map(path -> "/acl?recursive=false&path=" + path).toList();
          case POLICY -> List.of("/policies?path=/alpha", "/policies?path=/services/alpha");
          case ROOT_POLICY -> List.of("/policies?path=/");
        };
    String body = restriction == Restriction.ACL ? acl : grants;
    targets.forEach(target -> succeed(json(operator()).put(target, body.replace('\'', '"'))));
  }

  /** Returns the znodes of the subtree and the service {@code name}. */
  private List<ZPath> subtrees(String name) {
    var paths = new ArrayList<ZPath>();
    state()
        .tree()
        .forEach(
            (path, node) -> {
              if (path.isWithin(ZPath.of("/" + name))
                  || path.isWithin(ZPath.of("/services/" + name))) {
                paths.add(path);
              }
            });
    return paths;
  }

  /** Describes everything that {@link #create} and {@link #restrict} have written. */
  private List<String> describe(String name) {
    var lines = new ArrayList<String>();
    for (ZPath path : subtrees(name)) {
      lines.add(
          path
              + " "
              + Objects.requireNonNull(state().find(path)).stat()
              + state().policies().nearest(path));
    }
    lines.add(operator().get("/history?path=/" + name).text());
    lines.add(operator().get("/rules?path=/" + name).json().path("rules").toString());
    lines.add(operator().get("/keys/history?key=" + name).json().path("changes").toString());
    return lines;
  }

  private static void succeed(RawResponse response) {
    assertThat(response.status()).as("%s", response).isBetween(200, 299);
  }

  private static RawHttpClient json(RawHttpClient client) {
    return client.with("Content-Type", "application/json");
  }

  private RawHttpClient operator() {
    return web.http().as("admin:secret");
  }

  private State state() {
    return web.member.coordinator().state();
  }
}
