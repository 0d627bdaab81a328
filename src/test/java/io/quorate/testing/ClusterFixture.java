package io.quorate.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The files that a cluster of each release wrote, and the state that it reported. {@code
 * src/test/resources/releases/README.md} describes them. Thread-safe.
 */
public enum ClusterFixture {
  LEVEL_0("b1337a1", 0),
  LEVEL_1("a3920b5", 1),
  LEVEL_3("87b010b", 3),
  LEVEL_4("8cef8fb", 4),
  LEVEL_5("d09f558d", 5),
  LEVEL_6("eaeeaab6", 6),
  LEVEL_7("5c19e24a", 7),
  LEVEL_8("04f29699", 8),
  LEVEL_9("9cb5cd70", 9),
  LEVEL_10("6df058be", 10),
  LEVEL_11("8ac48094", 11),
  LEVEL_12("70d4f9f8a", 12);

  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<String, Integer> PERMISSIONS =
      Map.of(
          "read", Acl.READ,
          "write", Acl.WRITE,
          "create", Acl.CREATE,
          "delete", Acl.DELETE,
          "admin", Acl.ADMIN);

  private final String commit;
  private final int level;

  /** What a release reported of one znode. */
  public record RecordedZnode(Bytes data, Stat stat, Acl acl) {}

  private record RecordedKey(
      Bytes key, Bytes value, long createRevision, long modRevision, long version, long lease) {}

  private record RecordedRule(JsonNode schema, int keepVersions, Quota quota, String team) {}

  ClusterFixture(String commit, int level) {
    this.commit = commit;
    this.level = level;
  }

  /** Returns the releases that had backups, archives and exports. */
  public static Stream<ClusterFixture> withBackups() {
    return Stream.of(values()).filter(fixture -> fixture.level >= 1);
  }

  /** Returns the releases whose member 3 is encrypted. */
  public static Stream<ClusterFixture> withEncryption() {
    return Stream.of(values()).filter(ClusterFixture::hasEncryption);
  }

  public String commit() {
    return commit;
  }

  public int level() {
    return level;
  }

  public boolean hasEncryption() {
    return level >= 5;
  }

  public Path directory() {
    return Releases.fixture(commit).resolve("cluster");
  }

  public Path keyFile() {
    return directory().resolve("encryption-keys.json");
  }

  /** Returns the znodes that the release reported, by path. */
  public Map<String, RecordedZnode> znodes() {
    var znodes = new TreeMap<String, RecordedZnode>();
    for (JsonNode znode : recorded("znodes")) {
      znodes.put(
          znode.required("path").asString(),
          new RecordedZnode(
              bytes(znode.required("dataBase64")),
              JSON.treeToValue(znode.required("stat"), Stat.class),
              acl(znode.required("acl"))));
    }
    return znodes;
  }

  /** Checks that a state has exactly the znodes, policies, keys, users and rules of the release. */
  public void assertMatches(State state) {
    assertZnodes(state);
    assertPolicies(state);
    assertKeys(state);
    assertRules(state);
  }

  private void assertZnodes(State state) {
    var actual = new TreeMap<String, RecordedZnode>();
    state.tree().forEach((path, node) -> actual.put(path.toString(), report(state, path, node)));
    assertThat(actual).containsExactlyEntriesOf(znodes());

    for (String root : List.of("/checkpoint", "/log")) {
      assertThat(znode(state, root + "/json").contentType()).contains("application/json");
      assertThat(znode(state, root + "/workers").lifetime()).isEqualTo(Lifetime.CONTAINER);
      assertThat(znode(state, root + "/temporary").lifetime())
          .isEqualTo(new Lifetime.Ttl(Duration.ofDays(12_000).toMillis()));
      assertThat(state.session(znode(state, root + "/workers/one").ephemeralOwner())).isPresent();
    }
  }

  private void assertPolicies(State state) {
    var expected = new TreeMap<String, Acl>();
    for (JsonNode policy : recorded("policies")) {
      expected.put(policy.required("path").asString(), acl(policy.required("grants")));
    }
    var actual = new TreeMap<String, Acl>();
    state.policies().all().forEach(policy -> actual.put(policy.path().toString(), policy.grants()));
    assertThat(actual).isEqualTo(expected);
  }

  private void assertKeys(State state) {
    var expected = new ArrayList<RecordedKey>();
    for (JsonNode key : recorded("keys")) {
      expected.add(
          new RecordedKey(
              bytes(key.required("key")),
              bytes(key.required("value")),
              key.required("create_revision").asLong(),
              key.required("mod_revision").asLong(),
              key.required("version").asLong(),
              key.path("lease").asLong(0)));
    }
    var actual = new ArrayList<RecordedKey>();
    KeyCursor cursor = state.keys().keys().cursor(KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      actual.add(
          new RecordedKey(
              key.key(),
              key.value(),
              key.createRevision(),
              key.modRevision(),
              key.version(),
              key.lease()));
    }
    assertThat(actual).isEqualTo(expected);

    List<String> users = recorded("users").valueStream().map(JsonNode::asString).toList();
    assertThat(state.keys().accounts().userNames()).isEqualTo(users);
    assertThat(state.keys().accounts().roleNames()).as("one role per user").isEqualTo(users);
  }

  private void assertRules(State state) {
    JsonNode expected = recorded("rules");
    assertThat(state.rules().all()).hasSize(expected.size());
    for (JsonNode set : expected) {
      RuleScope scope =
          set.has("path")
              ? new RuleScope.Subtree(ZPath.of(set.required("path").asString()))
              : new RuleScope.KeyPrefix(Bytes.utf8(set.required("prefix").asString()));
      RuleSet actual = Objects.requireNonNull(state.rules().at(scope), scope.toString());
      assertThat(actual.rules().stream().map(ClusterFixture::rule))
          .isEqualTo(set.required("rules").valueStream().map(ClusterFixture::rule).toList());
    }
  }

  /** Returns a section of {@code state.json}; it is empty if the release lacked the feature. */
  private JsonNode recorded(String section) {
    return JSON.readTree(directory().resolve("state.json")).path(section);
  }

  private static RecordedZnode report(State state, ZPath path, Znode node) {
    return new RecordedZnode(
        node.data().orElse(Bytes.EMPTY), node.stat(), state.effectiveAcl(path, node));
  }

  private static RecordedRule rule(Rule rule) {
    return new RecordedRule(
        JSON.readTree(Objects.requireNonNullElse(rule.schema(), "")),
        rule.keepVersions(),
        rule.quota(),
        Objects.requireNonNullElse(rule.team(), ""));
  }

  private static RecordedRule rule(JsonNode rule) {
    return new RecordedRule(
        rule.path("schema"),
        rule.path("keepVersions").asInt(0),
        new Quota(
            rule.path("maxCount").asLong(Quota.UNLIMITED),
            rule.path("maxBytes").asLong(Quota.UNLIMITED)),
        rule.path("team").asString(""));
  }

  /** Parses the entries of an ACL or the grants of a policy. */
  private static Acl acl(JsonNode entries) {
    var parsed = new ArrayList<Acl.Entry>();
    for (JsonNode entry : entries) {
      int perms = 0;
      for (JsonNode name : entry.required("perms")) {
        perms |= Objects.requireNonNull(PERMISSIONS.get(name.asString()));
      }
      String[] identity =
          entry.has("who")
              ? entry.required("who").asString().split(":", 2)
              : new String[] {entry.required("scheme").asString(), entry.required("id").asString()};
      parsed.add(new Acl.Entry(perms, identity[0], identity[1]));
    }
    return new Acl(parsed);
  }

  private static Bytes bytes(JsonNode base64) {
    return Bytes.wrap(Base64.getDecoder().decode(base64.asString()));
  }

  private static Znode znode(State state, String path) {
    return Objects.requireNonNull(state.find(ZPath.of(path)), path);
  }
}
