package io.quorate.cluster.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.access.HttpCalls.Request;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.ClusterSettings;
import io.quorate.testing.MemoryGrowth;
import io.quorate.testing.MemoryGrowth.Usage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Sends each operation of the OpenAPI description to a small state and to 10 times that state. One
 * whose memory grows must be charged. A new operation fails until its request succeeds here, or it
 * is listed as an exception.
 */
class HttpMemoryGrowthTest {
  /** The large state stays within the 10,000 changes of a copy or a restore. */
  private static final int SMALL_COUNT = 900;

  /** The subtree, the service and the prefix of keys that grow. */
  private static final String SUBJECT = "alpha";

  /** Operations whose memory depends only on their own arguments, or on the cluster's members. */
  private static final Set<String> WITHOUT_DATA =
      words(
          """
          abandonMigration addMember awaitSafeToStop changeSettings endMirror finalizeUpgrade
          finishMigration loginEtcdUser loginProvider migration mirror mirrorStatus promoteMirror
          removeMember removeRules resyncMirror startMigration transferLeadership updateMember
          closeSession keepSessionAlive openSession readSession
          deregisterInstance reportInstanceFailure
          endItem extendLease takeItems enterBarrier joinGroup leaveBarrier leaveGroup lock unlock
          """);

  /** Operations that cannot be repeated on this member, and why they need no charge. */
  private static final Map<String, String> NOT_MEASURED =
      Map.of(
          "delete", "only apply visits the subtree; its prediction is measured in a transaction",
          "requeueItems",
              "a batch has a fixed limit, and its prediction is measured in a transaction",
          "purgeHistory", "only apply visits the history",
          "leave", "it is an export that also makes the cluster read-only",
          "mirrorKeys", "an endless stream, which is charged as it is delivered",
          "mirrorPolicyDifferences", "it needs a source cluster, and policies have a fixed limit");

  /** Operations that visit the data one item at a time, and so only make short-lived garbage. */
  private static final Set<String> STREAMING =
      words(
          """
          backup export exportSetup keyHistory keyStatus listServiceHealth listServiceTargets listServices
          readHistory readService readServiceHealth readTree setAcl setRules watch
          """);

  private final WebServer web =
      WebServer.start(ClusterSettings.DEFAULT, "--quorate.super-digest=" + WebServer.SUPER);
  private final ClientMemory memory = web.bean(ClientMemoryBudget.class).memory();
  private final HttpCalls calls = new HttpCalls(web, this::operator, null);
  private final SoftAssertions softly = new SoftAssertions();

  @AfterEach
  void stop() {
    web.close();
  }

  @Test
  void everyOperationWhoseMemoryGrowsIsCharged() throws Exception {
    web.member.pauseClock();
    post("/txn", "{'then':[{'create':'/alpha'},{'put':'alpha','value':'1'}]}");
    send("PUT", "/policies?path=/services/alpha", "{'grants':[{'who':'group:a','perms':['all']}]}");
    Map<String, Request> cases = cases(Long.toString(web.member.coordinator().state().zxid()));

    fill(0, SMALL_COUNT);
    Map<String, Usage> small = measure(cases, (name, usage) -> STREAMING.contains(name));
    fill(SMALL_COUNT, MemoryGrowth.FACTOR * SMALL_COUNT);
    BiPredicate<String, Usage> passes =
        (name, usage) ->
            passes(name, new MemoryGrowth(Objects.requireNonNull(small.get(name)), usage));
    Map<String, Usage> large = measure(cases, passes);

    large.forEach(
        (name, usage) ->
            softly
                .assertThat(passes.test(name, usage))
                .as("%s is charged for its growth from %s to %s", name, small.get(name), usage)
                .isTrue());
    softly.assertThat(memory.usedBytes(Kind.WORK)).isZero();
    softly.assertAll();
  }

  private static boolean passes(String name, MemoryGrowth growth) {

    return STREAMING.contains(name) || growth.unchargedGrowth().isEmpty();
  }

  /** Returns the requests by name. Those that visit the data are aimed at all of it. */
  private Map<String, Request> cases(String emptyZxid) {
    var cases = new LinkedHashMap<String, Request>();
    var skipped = new ArrayList<String>();
    for (Request example : calls.requests(SUBJECT)) {
      String name = example.operation();
      if (WITHOUT_DATA.contains(name) || NOT_MEASURED.containsKey(name)) {
        skipped.add(name);
        continue;
      }
      Request request = example.asDryRun();
      cases.put(name, adapt(request, emptyZxid));
      if (name.equals("export")) {
        cases.put("export of keys", request.withParameter("format", "etcd"));
      }
      if (Set.of("readStat", "readTree", "listChildren").contains(name)) {
        cases.put(name + " at", request.withParameter("at", emptyZxid));
      }
    }
    assertThat(skipped).containsAll(WITHOUT_DATA).containsAll(NOT_MEASURED.keySet());
    return cases;
  }

  private static Request adapt(Request request, String emptyZxid) {
    return switch (request.operation()) {
      case "transact" ->
          json(request, "{'dryRun':true,'then':[{'delete':'/alpha','recursive':true}]}");
      case "restore" -> json(request, "{'path':'/alpha','at':'" + emptyZxid + "','dryRun':true}");
      case "query", "queryCsv" ->
          json(request, "{'sql':'SELECT count(DISTINCT path) FROM znodes'}");
      case "diff" -> request.withParameter("from", emptyZxid).withParameter("to", null);
      case "readTree" -> request.withParameter("depth", null);
      case "watch" -> request.withParameter("initial", "snapshot").withParameter("depth", "*");
      case "readLock", "readGroup" -> request.withParameter("path", "/locks");
      case "readQueue" -> request.withParameter("path", "/queues");
      case "addOrTake", "lendOrSet" -> request.withParameter("path", "/queues/0");
      case "create" -> request.withParameter("path", "/queues").withParameter("sequential", "true");
      case "add", "readCounter", "setCounter" -> request.withParameter("path", "/alpha/0");
      case "setPolicy", "changeGrants" ->
          request.withParameter("path", "/services").withParameter("dryRun", "true");
      case "removePolicy" ->
          request.withParameter("path", "/services/alpha").withParameter("dryRun", "true");
      case "applySetup" ->
          json(request.withParameter("dryRun", "true"), "{'/alpha':{'rules':{'keepVersions':1}}}");
      case "setRules" -> json(request.withParameter("dryRun", "true"), "{'format':'json'}");
      default -> request;
    };
  }

  private Map<String, Usage> measure(Map<String, Request> cases, BiPredicate<String, Usage> passes)
      throws Exception {
    var usages = new LinkedHashMap<String, Usage>();
    for (Map.Entry<String, Request> entry : cases.entrySet()) {
      Request request = entry.getValue();
      var responses = new ArrayList<RawResponse>();
      usages.put(
          entry.getKey(),
          MemoryGrowth.measureUntil(
              usage -> passes.test(entry.getKey(), usage),
              memory::takePeakBytes,
              () -> {},
              () -> responses.add(calls.send(request))));
      RawResponse first = responses.getFirst();
      softly.assertThat(first.status()).as(() -> request + ": " + first.text()).isLessThan(300);
    }
    return usages;
  }

  private void fill(int from, int to) {
    List<String> operations =
        List.of(
            "{'create':'/alpha/#','data':'#'}",
            "{'create':'/services/alpha/#','parents':true,'data':'{`address`:`a`,`port`:1}'}",
            "{'put':'alpha/#','value':'#'}");
    for (String operation : operations) {
      for (int start = from; start < to; start += SMALL_COUNT) {
        post(
            "/txn",
            IntStream.range(start, start + SMALL_COUNT)
                .mapToObj(i -> operation.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(",", "{'then':[", "]}")));
      }
    }
    for (int i = from / 10; i < to / 10; i++) {
      post("/queues?path=/queues/" + i, "1");
      post("/locks?path=/locks/" + i, "{'ttl':'30s'}");
    }
  }

  private void post(String target, String body) {
    send("POST", target, body);
  }

  private void send(String method, String target, String body) {
    RawResponse response =
        operator()
            .with("Content-Type", "application/json")
            .send(method, target, quoted(body).getBytes(UTF_8));
    assertThat(response.status()).as(response::text).isBetween(200, 299);
  }

  private static Request json(Request request, String body) {
    return request.withJson(quoted(body));
  }

  private static String quoted(String json) {
    return json.replace('\'', '"').replace("`", "\\\"");
  }

  private static Set<String> words(String text) {
    return Set.of(text.strip().split("\\s+"));
  }

  private RawHttpClient operator() {
    return web.http().as("admin:secret");
  }
}
