package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.ClusterSettings;
import io.quorate.testing.BusyCpus;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The requests that get 409 {@code WIDERACCESS}, their override, and what a rejection reveals. */
class WiderAccessHttpTest extends ZnodeTestBase {
  private static final String ALICE = "digest:alice:" + WebServer.digest("alice:pw");
  private static final String BOB = "digest:bob:" + WebServer.digest("bob:pw");
  private static final String ANYONE = "world:anyone";
  private static final String ALLOW = "allow-wider-access=";
  private static final String NO_GAINS =
      "{'clients':[],'unlisted':false,'publishes':false,'complete':true,'unmasked':0}";

  @Test
  void copyThatPublishesIsRejectedLikeItsDryRun() {
    policy("/pay", ALICE + "=all");
    put("/pay/password");

    for (String option : List.of("", ",'dryRun':true")) {
      RawResponse response =
          send(operator(), "POST /copy", "{'from':'/pay','to':'/bills'" + option + "}");

      assertThat(rejection(response))
          .isEqualTo(
              "world:anyone would gain read access to 2 znodes; set a policy at the destination"
                  + " first, or pass allow-wider-access=true");
      assertThat(gains(response))
          .isEqualTo(
              "{'clients':[{'who':['world:anyone'],'znodes':2,'oldValues':0}],'unlisted':false,"
                  + "'publishes':true,'complete':true,'unmasked':0}");
    }
    assertThat(rejection(move(operator(), "/pay", "/bills", "false")))
        .startsWith("world:anyone would gain read access to 2 znodes; ");
    assertThat(operator().get("/znodes/bills").status()).isEqualTo(404);
    policy("/bills", ALICE + "=all");
    assertThat(gains(ok(copy(operator(), "/pay", "/bills", "false")))).isEqualTo(NO_GAINS);
    assertThat(gains(ok(copy(operator(), "/pay", "/open", "true")))).contains(ANYONE);
    assertThat(http().get("/znodes/open/password").text()).isEqualTo("secret");
  }

  @Test
  void listPermitsOnlyItsIdentities() {
    policy("/staging", ALICE + "=all");
    policy("/live", ALICE + "=all", BOB + "=read", "x509:CN=web,O=shop=read", "ip:10.0.0.1=read");
    put("/staging/dsn");
    String others = "x509:CN=web,O=shop,ip:10.0.0.0/8";

    assertThat(rejection(copy(operator(), "/staging", "/live/a", others)))
        .isEqualTo(
            "digest:bob:x would gain read access to 2 znodes; first narrow the policy that applies"
                + " at the destination, or pass allow-wider-access=true");
    rejection(copy(operator(), "/staging", "/live/a", others + ",digest:bo,digest:bob:other"));
    rejection(copy(operator(), "/staging", "/elsewhere", others + ",digest:bob"));
    List<String> forms = List.of("digest:bob", "digest:bob:x", BOB, ANYONE);
    for (String bob : forms) {
      ok(copy(operator(), "/staging", "/live/" + forms.indexOf(bob), bob + "," + others));
    }
    for (String malformed : List.of("", "yes", "bob", "group:", "user:bob", "ip:far")) {
      assertThat(copy(operator(), "/staging", "/live/a", malformed).code())
          .isEqualTo("BADARGUMENTS");
    }
  }

  @Test
  void moveThatUnmasksSecretIsRejectedDespiteList() {
    put("/masked/password");
    ok(send(operator(), "PUT /rules?path=/masked", "{'secret':true}"));

    assertThat(rejection(copy(operator(), "/masked", "/plain", ANYONE)))
        .startsWith("1 secret value would be unmasked; first mark the destination as secret");
    ok(send(operator(), "PUT /rules?path=/plain", "{'secret':true}"));
    ok(copy(operator(), "/masked", "/plain", "false"));
    assertThat(ok(copy(operator(), "/masked", "/shown", "true")).json().path("unmasked").asInt())
        .isOne();
  }

  @Test
  void moveThatLeavesPolicyBehindIsRejectedLikeItsDryRun() {
    put("/prod/app/pool");
    policy("/prod/app", ALICE + "=all", ANYONE + "=read");

    for (String option : List.of("", ",'dryRun':true")) {
      RawResponse response =
          send(alice(), "POST /copy", "{'from':'/prod','to':'/prod2','move':true" + option + "}");

      assertThat(rejection(response))
          .isEqualTo(
              "world:anyone would gain write, create, delete, admin, which the policy of /prod/app"
                  + " denies; set a policy at the destination first, or pass"
                  + " allow-wider-access=true");
      assertThat(gains(response))
          .endsWith(
              "'unprotected':[{'path':'/prod/app','lost':'policy','who':'world:anyone',"
                  + "'perms':['write','create','delete','admin']}]}");
    }
    ok(copy(alice(), "/prod/app", "/prod/copied", "false"));
    ok(move(alice(), "/prod/app/pool", "/prod/app/renamed", "false"));
    assertThat(gains(ok(move(alice(), "/prod/app", "/prod/shop", "true")))).contains("unprotected");
  }

  @Test
  void moveNeedsPolicyThatGrantsNoMore() {
    put("/crew/a/value");
    policy("/crew/a", ALICE + "=all", BOB + "=read", "ip:10.0.0.0/8=write");
    policy("/crew/b", ALICE + "=all", BOB + "=read", "ip:10.0.0.1=write");
    policy("/crew/c", ALICE + "=all", BOB + "=read", BOB + "=write");

    assertThat(gains(ok(move(alice(), "/crew/a", "/crew/b", "false")))).isEqualTo(NO_GAINS);
    assertThat(rejection(move(alice(), "/crew/b", "/crew/c", "group:ops")))
        .startsWith(
            "digest:bob:x would gain write, which the policy of /crew/b denies; first narrow");
    ok(move(alice(), "/crew/b", "/crew/c", "digest:bob"));
  }

  @Test
  void moveIgnoresProtectionAboveItsSourceOrWithoutData() {
    put("/outer/a/value");
    policy("/outer", ALICE + "=all", ANYONE + "=read");
    policy("/outer/a/missing", BOB + "=all");
    ok(send(operator(), "PUT /rules?path=/outer", "{'format':'yaml'}"));
    ok(send(operator(), "PUT /rules?path=/outer/a", "{'match':'*.json','format':'json'}"));

    assertThat(gains(ok(move(operator(), "/outer/a", "/outside", "false")))).isEqualTo(NO_GAINS);
  }

  @Test
  void moveNeedsSameFormatAndSchemaAtDestination() {
    put("/checked/a.yml");
    String rule = "{'match':'%s','format':'%s','schema':{%s}}";
    String schema = "'type':'string','maxLength':9";
    ok(send(http(), "PUT /rules?path=/checked", rule.formatted("*.yml", "yaml", schema)));

    assertThat(rejection(move(http(), "/checked", "/new/checked", ANYONE)))
        .isEqualTo(
            "the format of /checked would no longer protect the data; the schema of /checked would"
                + " no longer protect the data; first set the same rules at the destination, or"
                + " pass allow-wider-access=true");
    ok(send(http(), "PUT /rules?path=/new", rule.formatted("*.yml", "yaml", schema)));
    rejection(move(http(), "/checked", "/new/checked", "false"));
    ok(send(http(), "PUT /rules?path=/new", rule.formatted("**/*.yml", "yaml", "'type':'string'")));
    assertThat(gains(move(http(), "/checked", "/new/checked", "false")))
        .endsWith("'unprotected':[{'path':'/checked','lost':'schema'}]}");
    ok(send(http(), "PUT /rules?path=/new", "{'schema':{'maxLength':9,'type':'string'}}"));
    ok(move(http(), "/checked", "/new/checked", "false"));
  }

  @Test
  void rejectedMoveHidesWritersOfDestination() {
    put("/tray/value");
    policy("/tray", "x509:CN=hidden=write", BOB + "=create");
    put("/desk/letter");
    policy("/desk", BOB + "=all");
    policy("/desk/letter", BOB + "=all");

    RawResponse response = move(bob(), "/desk/letter", "/tray/letter", "x509:CN=hidden");

    assertThat(rejection(response)).startsWith("the policy of /desk/letter would no longer");
    assertThat(response.text()).doesNotContain("hidden");
  }

  @Test
  void importNamesPolicyThatPublishesItsValue() {
    put("/public/index");
    policy("/public", ALICE + "=all", ANYONE + "=read");
    String body = "{'then':[{'create':'/public/dsn','data':'x','origin':{'restricted':true}}]}";

    assertThat(rejection(send(alice(), "POST /txn", body))).contains("first narrow the policy");
  }

  @Test
  void comparisonThatReachesItsLimitIsRejected() {
    String[] groups =
        IntStream.range(0, 1_000).mapToObj(i -> "group:" + i + "=read").toArray(String[]::new);
    for (int i = 0; i < 10; i++) {
      put("/huge/" + i);
      acl("/huge/" + i, Stream.of(groups).skip(i).toArray(String[]::new));
    }
    acl("/huge", groups);
    policy("/huge", Stream.of(groups).limit(999).toArray(String[]::new));
    policy("/huge-copy", Stream.of(groups).limit(998).toArray(String[]::new));

    assertThat(rejection(copy(operator(), "/huge", "/huge-copy", ANYONE)))
        .startsWith("not all values could be checked");
  }

  @Test
  void overloadedCheckGets429AndWritesNothing() {
    ok(operator().put("/znodes/busy", "x".repeat(64 << 10)));

    BusyCpus.during(
        () -> assertThat(copy(operator(), "/busy", "/busy-copy", "false").status()).isEqualTo(429));

    assertThat(operator().get("/znodes/busy-copy").status()).isEqualTo(404);
  }

  @Test
  void rejectionLeavesKeyUnusedAndRetryIsNotCheckedAgain() {
    policy("/keyed", ALICE + "=all");
    put("/keyed/a");
    put("/keyed-value");
    Supplier<RawResponse> copy =
        () -> copy(operator().with("Idempotency-Key", "copy"), "/keyed", "/keyed-copy", "false");
    Supplier<RawResponse> put =
        () -> alice().with("Idempotency-Key", "put").put("/znodes/keyed-value?acl=creator", "x");
    rejection(copy.get());
    rejection(put.get());
    policy("/keyed-copy", ALICE + "=all");
    acl("/keyed-value", ALICE + "=all");
    String copiedAt = ok(copy.get()).header("Quorate-Zxid");
    String written = ok(put.get()).text();
    ok(operator().delete("/policies?path=/keyed-copy"));
    acl("/keyed-value", ANYONE + "=all");

    assertThat(ok(copy.get()).header("Quorate-Zxid")).isEqualTo(copiedAt);
    assertThat(put.get().text()).isEqualTo(written);
  }

  @Test
  void restoreKeepsAclsUnlessAskedAndPermitted() {
    String body = "{'path':'/dsn','at':'" + put("/dsn") + "'%s}";
    acl("/dsn", ALICE + "=all");
    ok(alice().put("/znodes/dsn", "typo"));

    assertThat(gains(ok(send(alice(), "POST /restore", body.formatted(""))))).isEqualTo(NO_GAINS);
    assertThat(alice().get("/znodes/dsn").text()).isEqualTo("secret");
    assertThat(rejection(send(alice(), "POST /restore", body.formatted(",'keepAcls':false"))))
        .contains(ANYONE, "keep the current ACLs");
    assertThat(http().get("/znodes/dsn").code()).isEqualTo("NOAUTH");
    ok(send(alice(), "POST /restore?" + ALLOW + "true", body.formatted(",'keepAcls':false")));
    assertThat(http().get("/znodes/dsn").text()).isEqualTo("secret");
  }

  @Test
  void restoreDoesNotRecreateZnodeWithAclThatWasTightened() {
    String zxid = put("/gone");
    acl("/gone", ALICE + "=all");
    ok(alice().delete("/znodes/gone"));

    rejection(send(alice(), "POST /restore", "{'path':'/gone','at':'" + zxid + "'}"));
  }

  @Test
  void putWithNarrowerAclIsRejected() {
    ok(http().put("/znodes/provisioned", ""));

    assertThat(rejection(alice().put("/znodes/provisioned?acl=creator", "secret")))
        .startsWith("world:anyone would gain read access to 1 znode; acl= applies only to a new");
    rejection(alice().put("/text?path=/provisioned&acl=creator&ttl=1h", "secret"));
    assertThat(http().put("/znodes/provisioned?acl=creator", "x").code()).isEqualTo("INVALIDACL");
    assertThat(http().get("/znodes/provisioned").text()).isEmpty();
    acl("/provisioned", ALICE + "=all", BOB + "=read");
    rejection(alice().put("/znodes/provisioned?acl=creator", "secret"));
    ok(alice().put("/znodes/provisioned?acl=creator&" + ALLOW + "digest:bob", "secret"));
    assertThat(bob().put("/znodes/provisioned?acl=creator", "x").code()).isEqualTo("NOAUTH");
  }

  @Test
  void registrationWithNarrowerAclIsRejected() {
    ok(send(alice(), "PUT /services/db/a", "{'port':80}"));

    rejection(send(alice(), "PUT /services/db/a?acl=creator", "{'port':81}"));
    ok(send(alice(), "PUT /services/db/a?acl=creator&" + ALLOW + "true", "{'port':81}"));
  }

  @Test
  void editOfEphemeralInstanceWithNarrowerAclIsRejected() {
    ok(send(alice(), "PUT /services/cache/a", "{'port':80,'ttl':'60s'}"));
    String edit = "{'port':80,'metadata':{'token':'hunter2'}}";

    rejection(send(alice(), "PUT /services/cache/a?acl=creator", edit));
    assertThat(http().get("/services/cache").text()).doesNotContain("hunter2");
    ok(send(alice(), "PUT /services/cache/b?acl=creator", "{'port':80,'ttl':'60s'}"));
    RawResponse edited = ok(send(alice(), "PUT /services/cache/b?acl=creator", edit));
    assertThat(edited.text()).contains("hunter2");
    assertThat(
            alice()
                .get("/znodes" + edited.json().path("path").asString())
                .header("Quorate-Ephemeral-Owner"))
        .isNotNull();
  }

  @Test
  void putRestrictsContainerOfLock() {
    ok(send(alice(), "POST /locks/report", "{'ttl':'30s'}"));

    ok(alice().put("/znodes/report?acl=creator", "secret"));

    assertThat(http().get("/znodes/report").code()).isEqualTo("NOAUTH");
  }

  @Test
  void putFailsIfOpenZnodeAppearsAfterCheck() {
    RawResponse response =
        overtaken(
            () -> alice().put("/znodes/raced?acl=creator", "secret"),
            () -> http().put("/znodes/raced", ""));

    assertThat(response.code()).isEqualTo("CONFLICT");
    assertThat(http().get("/znodes/raced").text()).isEmpty();
  }

  @Test
  void concurrentPutsWithOneAclSucceed() {
    for (int status : List.of(201, 200)) {
      ok(
          overtaken(
              () -> alice().put("/znodes/twice?acl=creator", "second"),
              () -> {
                RawResponse first = alice().put("/znodes/twice?acl=creator", "first");
                assertThat(first.status()).isEqualTo(status);
                return first;
              }));
    }
  }

  @Test
  void restoreFailsIfZnodeIsReplacedAfterCheck() {
    String zxid = ok(alice().put("/znodes/swapped?acl=creator", "secret")).header("Quorate-Zxid");
    ok(alice().put("/znodes/swapped", "typo"));

    RawResponse response =
        overtaken(
            () -> send(alice(), "POST /restore", "{'path':'/swapped','at':'" + zxid + "'}"),
            () ->
                send(
                    http(), "POST /txn", "{'then':[{'delete':'/swapped'},{'create':'/swapped'}]}"));

    assertThat(response.code()).isEqualTo("CONFLICT");
    assertThat(http().get("/znodes/swapped").text()).isEmpty();
  }

  @Test
  void copyThatIsPredictedToFailIsNotSubmitted() {
    policy("/hidden", ALICE + "=all");
    put("/hidden/a");
    put("/occupied");
    server.replicator().setProposalOutcome(ProposalOutcome.REJECTED); // a submission would get 503

    assertThat(copy(operator(), "/hidden", "/occupied", "false").code()).isEqualTo("NODEEXISTS");
  }

  @Test
  void newParentProtectsRestrictedZnode() {
    ok(alice().put("/znodes/teams/billing/dsn?acl=creator&parents=true", "db-1"));
    ok(alice().post("/znodes/teams/mail?name=dsn&acl=creator&parents=true", "db-2"));

    for (String folder : List.of("/znodes/teams/billing", "/znodes/teams/mail")) {
      assertThat(bob().delete(folder + "/dsn").code()).isEqualTo("NOAUTH");
      assertThat(bob().delete("/znodes/teams?recursive=true").code()).isEqualTo("NOAUTH");
      assertThat(send(bob(), "PUT " + folder + "?view=acl", aclJson(ANYONE + "=all")).code())
          .isEqualTo("NOAUTH");
      ok(bob().put(folder + "/own", "x"));
      ok(bob().get(folder + "?view=children"));
      ok(alice().delete(folder + "/dsn"));
    }
    ok(alice().post("/znodes/teams/jobs?sequential=true&acl=creator&parents=true", ""));
    ok(bob().delete("/znodes/teams/jobs?recursive=true"));
  }

  @Test
  void newParentProtectsRestrictedCopy() {
    ok(alice().put("/znodes/shop/dsn?acl=creator&parents=true", "db-1"));
    ok(copy(alice(), "/shop/dsn", "/shop-test/dsn", "false"));
    ok(send(alice(), "POST /copy", "{'from':'/shop/dsn','to':'/store/dsn','move':true}"));

    for (String folder : List.of("/znodes/shop-test", "/znodes/store")) {
      assertThat(bob().delete(folder + "/dsn").code()).isEqualTo("NOAUTH");
      ok(bob().put(folder + "/own", "x"));
      ok(alice().delete(folder + "/dsn"));
    }
  }

  @Test
  void newParentRevealsNoPasswordHash() {
    String create =
        "{'then':[{'create':'/crm/dsn','parents':true,'acl':%s}]}"
            .formatted(aclJson(ALICE + "=all", BOB + "=write", BOB + "=read"));
    ok(send(alice(), "POST /txn", create));
    ok(copy(bob(), "/crm/dsn", "/crm-copy/dsn", "false"));
    ok(send(alice(), "PUT /znodes/crm/dsn?view=acl", aclJson(ALICE + "=all", ANYONE + "=read")));
    ok(copy(bob(), "/crm/dsn", "/crm-public/dsn", "false"));

    for (String folder : List.of("/znodes/crm", "/znodes/crm-copy", "/znodes/crm-public")) {
      assertThat(ok(bob().get(folder + "?view=acl")).text())
          .doesNotContain(WebServer.digest("alice:pw"));
    }
    assertThat(ok(alice().get("/znodes/crm-public?view=acl")).text())
        .doesNotContain(WebServer.digest("bob:pw"));
    ok(bob().delete("/znodes/crm-public/dsn"));
    ok(send(alice(), "PUT /znodes/crm?view=acl&recursive=false", aclJson(ALICE + "=all")));
  }

  @Test
  void policyThatPublishesDeletedValuesIsRejected() {
    policy("/vault", ALICE + "=all");
    String oldValue = "/znodes/vault/password?at=" + put("/vault/password");
    ok(operator().delete("/znodes/vault?recursive=true"));
    String grant = "[{'who':'world:anyone','perms':['read']}]";

    assertThat(rejection(operator().delete("/policies?path=/vault")))
        .isEqualTo(
            "world:anyone would gain read access to 1 old value; have an operator erase the old"
                + " values with \"quorate purge /vault\", or pass allow-wider-access=true");
    rejection(operator().delete("/policies?path=/vault&dryRun=true"));
    rejection(send(operator(), "PUT /policies?path=/vault/password", "{'grants':" + grant + "}"));
    rejection(send(operator(), "PATCH /policies?path=/vault", "{'add':" + grant + "}"));
    assertThat(bob().delete("/policies?path=/vault").code()).isEqualTo("NOAUTH");
    policy("/vault", ALICE + "=all", BOB + "=read");
    assertThat(bob().get(oldValue).text()).isEqualTo("secret");
    assertThat(http().get(oldValue).code()).isEqualTo("NOAUTH");
    ok(operator().delete("/history?path=/vault"));
    ok(operator().delete("/policies?path=/vault"));
    assertThat(http().get(oldValue).text()).doesNotContain("secret");
  }

  /**
   * Otherwise the deletion of the newer znode, which is never rejected, would publish the value.
   */
  @Test
  void newerZnodeDoesNotExcuseRemovalOfPolicy() {
    policy("/reused", ALICE + "=all");
    put("/reused/a");
    ok(alice().delete("/znodes/reused/a"));
    ok(alice().put("/znodes/reused/a?acl=creator", "new"));

    rejection(operator().delete("/policies?path=/reused"));
    ok(operator().delete("/policies?path=/reused&" + ALLOW + "true"));
    rejection(send(alice(), "PUT /znodes/reused/a?view=acl", aclJson(ANYONE + "=all")));
    rejection(
        send(
            alice(),
            "POST /txn",
            "{'then':[{'setAcl':'/reused/a','acl':" + aclJson(ANYONE + "=all") + "}]}"));
    acl("/reused/a", ALICE + "=all", BOB + "=read");
  }

  @Test
  void policyRemovalIgnoresLiveRestrictedAndShortLivedValues() {
    policy("/app", ALICE + "=all");
    policy("/services", ALICE + "=all");
    put("/app/live");
    ok(alice().put("/znodes/app/live", "replaced"));
    ok(alice().put("/znodes/app/empty", ""));
    ok(alice().put("/znodes/app/private?acl=creator", "secret"));
    ok(alice().post("/queues/app/jobs", "item"));
    ok(send(alice(), "POST /locks/app/lock", "{'ttl':'30s','owner':'host'}"));
    ok(send(alice(), "PUT /services/web/a", "{'port':80}"));
    for (String path :
        List.of("/app/empty", "/app/private", "/app/jobs", "/app/lock", "/services/web")) {
      ok(operator().delete("/znodes" + path + "?recursive=true"));
    }

    assertThat(ok(operator().delete("/policies?path=/app")).header("Quorate-Warning"))
        .startsWith("world:anyone gains read access to 2 znodes and");
    ok(operator().delete("/policies?path=/services"));
  }

  @Test
  void reopeningThatPublishesDeletedValuesIsRejected() {
    try (WebServer closed =
        WebServer.start(WebServer.SETTINGS.withAccess(ClusterSettings.Access.CLOSED))) {
      Supplier<RawHttpClient> operator = () -> closed.http().as("admin:secret");
      ok(operator.get().put("/znodes/password", "secret"));
      ok(operator.get().delete("/znodes/password"));

      rejection(send(operator.get(), "PATCH /cluster/settings", "{'closed':false}"));
      ok(send(operator.get(), "PATCH /cluster/settings", "{'maxDataSize':'2MB'}"));
      ok(operator.get().delete("/history?path=/"));
      ok(send(operator.get(), "PATCH /cluster/settings", "{'closed':false}"));
    }
  }

  @Test
  void transactionIsHeldToItsFolderOnlyOnRequest() {
    ok(alice().put("/znodes/conf?acl=creator", ""));
    String body =
        "{'then':[{'create':'/conf/a','data':'secret','acl':[{'scheme':'world','perms':['all']}]}]%s}";

    assertThat(gains(ok(send(alice(), "POST /txn", body.formatted(",'dryRun':true")))))
        .contains(ANYONE);
    rejection(send(alice(), "POST /txn?" + ALLOW + "false", body.formatted("")));
    ok(send(alice(), "POST /txn", body.formatted("")));
  }

  @Test
  void rejectionHidesReadersOfQueueThatAuthorCannotRead() {
    ok(operator().post("/queues/inbox", "item"));
    acl("/inbox", "x509:CN=hidden=read", BOB + "=create");
    policy("/drafts", BOB + "=all");
    put("/drafts/letter");

    assertHidden(
        copy(bob(), "/drafts/letter", "/inbox/ready/5-0000000000000001", "x509:CN=hidden"));
  }

  @Test
  void rejectionDoesNotConfirmGranteeOfHiddenPolicy() {
    put("/dropbox/value");
    policy("/dropbox", "x509:CN=hidden=read", BOB + "=create");
    policy("/outbox", BOB + "=all");
    put("/outbox/letter");
    acl("/outbox/letter", "x509:CN=hidden=read", BOB + "=all");

    assertHidden(copy(bob(), "/outbox/letter", "/dropbox/letter", "x509:CN=hidden"));
  }

  @Test
  void rejectionHidesAclFromClientThatMayOnlyWrite() {
    put("/slot");
    acl("/slot", "x509:CN=hidden=read", BOB + "=write");

    assertHidden(bob().put("/znodes/slot?acl=creator", "x"));
  }

  private static void assertHidden(RawResponse response) {
    assertThat(rejection(response)).startsWith("clients that are not listed");
    assertThat(response.text()).doesNotContain("hidden");
  }

  /** Commits {@code competitor} after {@code request} has been checked, and before its write. */
  private static RawResponse overtaken(
      Supplier<RawResponse> request, Supplier<RawResponse> competitor) {
    server.member.pauseClock(); // no periodic write may be mistaken for a request
    var release = new CompletableFuture<Void>();
    server.replicator().blockProposalThread(release::join);
    CompletableFuture<RawResponse> first;
    CompletableFuture<RawResponse> second;

    try {
      first = awaitQueued(competitor);
      second = awaitQueued(request);
    } finally {
      release.complete(null);
    }
    ok(first.join());
    return second.join();
  }

  private static CompletableFuture<RawResponse> awaitQueued(Supplier<RawResponse> request) {
    int queued = server.member.coordinator().queuedWriteCount();
    CompletableFuture<RawResponse> response = inBackground(request);
    await().until(() -> server.member.coordinator().queuedWriteCount() > queued);
    return response;
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
  }

  private static RawHttpClient operator() {
    return http().as("admin:secret");
  }

  private static RawHttpClient alice() {
    return http().as("alice:pw");
  }

  private static RawHttpClient bob() {
    return http().as("bob:pw");
  }

  /** Writes the value {@code secret}, and returns the zxid. */
  private static String put(String path) {
    return ok(operator().put("/znodes" + path + "?parents=true", "secret")).header("Quorate-Zxid");
  }

  /** Each grant has the form {@code scheme:id=permission}. */
  private static void policy(String path, String... grants) {
    String json =
        Stream.of(grants)
            .map(grant -> grant.replaceAll("(.*)=(\\w+)", "{'who':'$1','perms':['$2']}"))
            .collect(Collectors.joining(",", "{'grants':[", "]}"));
    ok(send(operator(), "PUT /policies?path=" + path, json));
  }

  private static void acl(String path, String... grants) {
    ok(send(operator(), "PUT /acl?path=" + path, aclJson(grants)));
  }

  private static String aclJson(String... grants) {
    return Stream.of(grants)
        .map(
            grant ->
                grant.replaceAll("(\\w+):(.*)=(\\w+)", "{'scheme':'$1','id':'$2','perms':['$3']}"))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private static RawResponse copy(RawHttpClient client, String from, String to, String allowed) {
    return send(
        client,
        "POST /copy?" + ALLOW + RequestTarget.encode(allowed),
        "{'from':'%s','to':'%s'}".formatted(from, to));
  }

  private static RawResponse move(RawHttpClient client, String from, String to, String allowed) {
    return send(
        client,
        "POST /copy?" + ALLOW + RequestTarget.encode(allowed),
        "{'from':'%s','to':'%s','move':true}".formatted(from, to));
  }

  private static RawResponse send(RawHttpClient client, String request, String json) {
    String[] parts = request.split(" ", 2);
    return client
        .with("Content-Type", "application/json")
        .send(parts[0], parts[1], json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  private static RawResponse ok(RawResponse response) {
    assertThat(response.status()).as(response.text()).isBetween(200, 204);
    return response;
  }

  /** Returns the detail of a response that must be a {@code WIDERACCESS}. */
  private static String rejection(RawResponse response) {
    assertThat(response.status()).as(response.text()).isEqualTo(409);
    assertThat(response.code()).as(response.text()).isEqualTo("WIDERACCESS");
    return response.json().path("detail").asString();
  }

  private static String gains(RawResponse response) {
    return response.json().path("gains").toString().replace('"', '\'');
  }
}
