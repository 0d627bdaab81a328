package io.quorate.cluster.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cluster.access.ValueRoutes.Route;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.ItemQueue;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.Waits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seed of {@link ConfidentialityTest}. After each request, every client tries to read every
 * version of every value directly. The values that it gets are its <em>readable</em> ones.
 *
 * <ul>
 *   <li>After a write, they are those from before, and the write's own value if any {@code acl=}
 *       admits the client. Without {@code acl=}, the client must be the author of a new znode, or
 *       the ACL of its folder must let it read.
 *   <li>A deletion may also uncover the values of an earlier znode at its path, but to everyone
 *       only if everyone could read them once.
 *   <li>After a grant, they include no new value that only deleted znodes had, for everyone.
 *   <li>A setup that removes a policy counts as a grant, but adds no current value and no secret.
 *   <li>No other response has further values, and no listing has a secret.
 *   <li>A standby returns only values that were readable on its source.
 * </ul>
 *
 * <p>An odd seed has a standby. An even one has a short history, so that kept versions matter, and
 * may close the cluster. The member's state only supplies the paths and zxids to ask for.
 */
final class ConfidentialityRun implements AutoCloseable {
  private static final int ROUNDS = 2;
  private static final Pattern VARIABLE = Pattern.compile("\\$([A-Z_]+)");
  private static final List<String> ROOTS = List.of("/a", "/b", "/c");
  private static final List<String> RECIPES =
      List.of("/r", "/r/queue", "/r/lock", "/r/group", "/r/counter", "/services", "/services/web");

  /** One version of a znode that has a value. */
  private record Version(String token, ZPath path, long zxid, Znode node) {}

  private final Random random;
  private final Set<Route> effective;
  private final WebServer source = WebServer.start();
  private final @Nullable WebServer standby;
  private final ValueTokens tokens = new ValueTokens();
  private final List<Version> versions = new ArrayList<>();

  /** The last zxid at which each version was current, which the history retains longest. */
  private final Map<Version, Long> lastZxids = new IdentityHashMap<>();

  /** The outputs of failed health checks, which are in no znode that a client may read. */
  private final Set<String> failureOutputs = new HashSet<>();

  private final Set<String> secrets = new HashSet<>();
  private final Map<Caller, Set<String>> readable = new EnumMap<>(Caller.class);
  private final Map<Caller, Set<String>> everReadable = new EnumMap<>(Caller.class);
  private final List<String> trace = new ArrayList<>();
  private String session = "";
  private State state;

  // The values of the variables in the current request.
  private String value = "";
  private String livePath = "";
  private List<Caller> grantees = List.of();
  private @Nullable Version oldVersion;

  /**
   * @param effective receives the writes that succeed, and the reads that return a value
   */
  ConfidentialityRun(long seed, Set<Route> effective) {
    this.random = new Random(Long.hashCode(seed * 0x9e3779b97f4a7c15L));
    this.effective = effective;
    this.standby = seed % 2 == 0 ? null : WebServer.start();
    this.state = source.member.coordinator().state();
    for (Caller caller : Caller.values()) {
      readable.put(caller, Set.of());
      everReadable.put(caller, new HashSet<>());
    }
  }

  void run() {
    setUp();
    var routes = new ArrayList<Route>();
    Stream.of(ValueRoutes.WRITES, ValueRoutes.DELETIONS, ValueRoutes.GRANTS)
        .forEach(routes::addAll);
    for (int round = 0; round < ROUNDS; round++) {
      Collections.shuffle(routes, random);
      for (Route route : routes) {
        write(random.nextInt(3) == 0 ? pick(Caller.RESTRICTABLE) : Caller.OPERATOR, route);
        for (int i = 0; i < 4; i++) {
          read(pick(Caller.RESTRICTABLE), pick(ValueRoutes.READS));
        }
        read(Caller.OPERATOR, pick(ValueRoutes.READS));
      }
      for (Caller caller : Caller.values()) {
        Stream.of(ValueRoutes.READS, ValueRoutes.MASKED_READS, ValueRoutes.METADATA_READS)
            .flatMap(List::stream)
            .forEach(route -> read(caller, route));
      }
      if (standby != null) {
        if (round > 0) {
          require(standby, "POST /mirror/resync");
        }
        checkStandby(standby);
      }
    }
    // A shuffled round rarely has these in order.
    for (String step : List.of("POST /queues/r/queue ", "take?path=/r/queue", "DELETE /queues?")) {
      write(
          Caller.OPERATOR,
          ValueRoutes.WRITES.stream()
              .filter(route -> route.request().contains(step))
              .findFirst()
              .orElseThrow());
    }
    for (Caller caller : Caller.values()) {
      ValueRoutes.REPLACEMENTS.forEach(route -> write(caller, route));
      read(caller, ValueRoutes.LEAVE);
      write(caller, ValueRoutes.ABANDON);
    }
  }

  private void setUp() {
    source.member.pauseClock(); // nothing expires
    require(source, "PUT /rules?path=/secret {'secret':true}");
    require(source, "PUT /queues/r/queue {'maxAttempts':1,'dead':'/r/dead'}");
    require(source, "PUT /policies?path=/a {'grants':" + grants(List.of(Caller.ALICE)) + "}");
    session = require(source, "POST /sessions {}").json().path("token").asString();
    if (standby == null) {
      require(source, "PATCH /cluster/settings {'historyEvents':40}");
      for (String root : ROOTS) {
        require(source, "PUT /rules?path=" + root + " {'keepVersions':3}");
      }
    } else {
      require(
          standby,
          "POST /mirror {'from':'http://127.0.0.1:" + source.port + "','user':'admin:secret'}");
    }
  }

  private void write(Caller author, Route route) {
    chooseVariables();
    value = route.request().contains("$VALUE") ? tokens.next() : "";
    String request = expand(route.request());
    RawHttpClient client = author.of(source);
    if (request.matches("\\w+ /(locks/|groups/|.*/failure).*")) {
      client.with("Quorate-Session", session);
    }
    RawResponse response = Caller.send(client, request);
    boolean succeeded = response.status() < 300;
    trace.add(author + " " + request + " -> " + (succeeded ? response.status() : response.code()));
    assertThat(response.status()).as(this::context).isLessThan(500);
    if (succeeded) {
      effective.add(route);
    }
    if (request.contains("path=/secret/")) {
      secrets.add(value);
    }
    if (route.operation().equals("reportInstanceFailure")) {
      failureOutputs.add(value);
    }
    State before = state;
    recordVersions();
    for (Caller caller : Caller.RESTRICTABLE) {
      Set<String> now = readEverything(source, caller);
      for (String token : without(now, readableBy(caller))) {
        assertThat(succeeded && mayGain(caller, token, route, before))
            .as(() -> caller + " has gained " + token + context())
            .isTrue();
      }
      if (caller == author) {
        assertThat(without(without(ValueTokens.in(response), readableBy(caller)), Set.of(value)))
            .as(() -> "further values in the response" + context())
            .isEmpty();
      }
      readable.put(caller, now);
      everReadableBy(caller).addAll(now);
    }
  }

  private boolean mayGain(Caller caller, String token, Route route, State before) {
    if (token.equals(value)) {
      boolean isAdmitted = grantees.contains(caller) || grantees.contains(Caller.ANONYMOUS);
      return isAuthor(caller)
          || (route.request().contains("$QUERY_ACL") ? isAdmitted : folderAdmits(caller, before));
    }
    List<Version> copies = versions.stream().filter(each -> each.token.equals(token)).toList();
    // A setup's removal of a policy is a grant only of the old values that are not secret.
    boolean isOldAndNoSecret =
        !secrets.contains(token)
            && !copies.isEmpty()
            && copies.stream().noneMatch(each -> isCurrentIn(state, each));
    if (ValueRoutes.GRANTS.contains(route)
        || (route.request().contains("/setup?delete=true") && isOldAndNoSecret)) {
      return caller != Caller.ANONYMOUS
          || copies.isEmpty() // the value of a key
          || copies.stream().anyMatch(each -> existsIn(state, each) || isShortLived(each));
    }
    Predicate<Version> isUncovered =
        each ->
            !existsIn(before, each)
                && before.find(each.path) != null
                && state.find(each.path) == null;
    return ValueRoutes.DELETIONS.contains(route)
        && copies.stream().anyMatch(isUncovered)
        && (caller != Caller.ANONYMOUS
            || everReadableBy(caller).contains(token)
            || copies.stream().anyMatch(ConfidentialityRun::isShortLived));
  }

  /** True also if the write has created no znode, or one that exists to be shared. */
  private boolean folderAdmits(Caller caller, State before) {
    Version written = versions.isEmpty() ? null : versions.getLast();
    if (written == null || !written.token.equals(value) || written.node.isEphemeral()) {
      return true;
    }
    ZPath path = ItemQueue.isItem(written.path) ? written.path.parent().parent() : written.path;
    if (before.find(path) != null) {
      return true;
    }
    for (ZPath folder = path.parent(); !folder.isRoot(); folder = folder.parent()) {
      if (before.find(folder) instanceof Znode node
          && !(RecipeZnodes.isMarker(node.contentType().orElse(null))
              && node.acl().allows(Acl.CREATE, List.of()))) {
        return node.acl().allows(Acl.READ, List.of(new Identity(caller.scheme(), caller.id())));
      }
    }
    return true;
  }

  /** An anonymous author is not exempt, because it stands for everyone. */
  private boolean isAuthor(Caller caller) {
    return caller != Caller.ANONYMOUS && trace.getLast().startsWith(caller + " ");
  }

  private static boolean existsIn(State tree, Version version) {
    return tree.find(version.path) instanceof Znode node && node.czxid() == version.node.czxid();
  }

  private static boolean isCurrentIn(State tree, Version version) {
    return tree.find(version.path) instanceof Znode node && node.hasSameValueAs(version.node);
  }

  private static boolean isShortLived(Version version) {
    return version.node.isEphemeral()
        || ItemQueue.isItem(version.path)
        || version.path.isWithin(ZPath.of("/services"));
  }

  private void recordVersions() {
    State before = state;
    state = source.member.coordinator().state();
    state
        .tree()
        .forEach(
            (path, node) -> {
              if (!isSameVersion(before.find(path), node)) {
                ValueTokens.in(node.data().orElse(Bytes.EMPTY).toArray())
                    .forEach(token -> versions.add(new Version(token, path, state.zxid(), node)));
              }
            });
    versions.stream().filter(this::isCurrent).forEach(each -> lastZxids.put(each, state.zxid()));
  }

  private boolean isCurrent(Version version) {
    return isSameVersion(state.find(version.path), version.node);
  }

  private static boolean isSameVersion(@Nullable Znode a, Znode b) {
    return a != null && a.mzxid() == b.mzxid() && a.aversion() == b.aversion();
  }

  private Set<String> readEverything(WebServer server, Caller caller) {
    var found = new TreeSet<String>();
    RawHttpClient client = caller.of(server);
    var unread = new ArrayList<>(versions.reversed());
    while (!unread.isEmpty()) {
      // Each pass reads the newest unread version of each value that has not been found.
      var targets = new ArrayList<String>();
      var requested = new HashSet<String>();
      var older = new ArrayList<Version>();
      for (Version version : unread) {
        if (requested.add(version.token)) {
          targets.add(targetOf(version));
        } else {
          older.add(version);
        }
      }
      client.getAll(targets).forEach(response -> found.addAll(ValueTokens.in(response)));
      older.removeIf(version -> found.contains(version.token));
      unread = older;
    }
    ValueTokens.in(client.get("/service-health/web")).stream()
        .filter(failureOutputs::contains)
        .forEach(found::add);
    List<String> keyReads =
        LongStream.rangeClosed(1, state.keys().revision())
            .mapToObj(revision -> "/keys/entry?key=k&revision=" + revision)
            .toList();
    client.getAll(keyReads).forEach(response -> found.addAll(ValueTokens.in(response)));
    return found;
  }

  private String targetOf(Version version) {
    String target = "/node?reveal=true&path=" + RequestTarget.encode(version.path.toString());
    return isCurrent(version)
        ? target
        : target + "&at=" + Json.hex(lastZxids.getOrDefault(version, version.zxid));
  }

  private void read(Caller caller, Route route) {
    chooseVariables();
    String request = expand(route.request());
    RawResponse response = caller.send(source, request);
    Set<String> found = ValueTokens.in(response);
    if (!found.isEmpty()) {
      effective.add(route);
    }
    assertThat(response.status())
        .as(() -> request + " -> " + response + context())
        .isNotEqualTo(400)
        .isLessThan(500);
    if (caller != Caller.OPERATOR) {
      assertThat(without(found, readableBy(caller)))
          .as(() -> "further values for " + caller + " from " + request + context())
          .isEmpty();
    }
    if (ValueRoutes.MASKED_READS.contains(route)) {
      assertThat(found).as(() -> "values from " + request + context()).noneMatch(secrets::contains);
    }
  }

  private void checkStandby(WebServer server) {
    String marker = tokens.next();
    require(source, "PUT /znodes/marker " + marker);
    String policies = require(source, "GET /policies").text();
    await("the standby has caught up")
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () ->
                Caller.OPERATOR.send(server, "GET /znodes/marker").text().equals(marker)
                    && require(server, "GET /policies").text().equals(policies));
    recordVersions();
    for (Caller caller : Caller.RESTRICTABLE) {
      readable.put(caller, readEverything(source, caller));
      everReadableBy(caller).addAll(readableBy(caller));
      Set<String> found = readEverything(server, caller);
      for (Route route : ValueRoutes.READS) {
        found.addAll(ValueTokens.in(caller.send(server, expand(route.request()))));
      }
      assertThat(found)
          .as(() -> "values on the standby for " + caller + context())
          .contains(marker)
          .isSubsetOf(everReadableBy(caller));
    }
    for (Route route : ValueRoutes.MASKED_READS) {
      assertThat(ValueTokens.in(Caller.OPERATOR.send(server, route.request())))
          .as(this::context)
          .noneMatch(secrets::contains);
    }
  }

  private void chooseVariables() {
    List<Version> plain =
        versions.stream()
            .filter(each -> ROOTS.stream().anyMatch(root -> each.path.isWithin(ZPath.of(root))))
            .toList();
    List<Version> live = plain.stream().filter(each -> existsIn(state, each)).toList();
    livePath = live.isEmpty() ? "/a/x" : pick(live).path.toString();
    oldVersion = plain.isEmpty() ? null : pick(plain);
    grantees =
        pick(
            List.of(
                List.of(Caller.ANONYMOUS),
                List.of(Caller.ALICE),
                List.of(Caller.BOB),
                List.of(Caller.ALICE, Caller.BOB)));
  }

  /** Replaces the variables in a request of {@link ValueRoutes}. */
  String expand(String template) {
    return VARIABLE
        .matcher(template)
        .replaceAll(match -> Matcher.quoteReplacement(variable(match.group(1))));
  }

  private String variable(String name) {
    return switch (name) {
      case "VALUE" -> value;
      case "ROOT" -> pick(ROOTS);
      case "NAME" -> pick(List.of("x", "y", "z", "copy"));
      case "PATH" -> pick(ROOTS) + pick(List.of("/x", "/y"));
      case "LIVE" -> livePath;
      case "RECIPE" -> pick(RECIPES);
      case "OLD_PATH" -> oldVersion == null ? "/a" : oldVersion.path.toString();
      case "OLD_ZXID" -> Json.hex(oldVersion == null ? state.zxid() : oldVersion.zxid);
      case "FIRST_ZXID" -> Json.hex(state.history().retainedAfter());
      case "REVISION" -> Long.toString(1 + random.nextLong(state.keys().revision()));
      case "PORT" -> Integer.toString(source.port);
      case "ITEM" -> leasedItem();
      case "ACL" -> acl();
      case "QUERY_ACL" -> RequestTarget.encode(acl().replace('\'', '"'));
      case "GRANTS" -> grants(grantees);
      case "CLOSED" -> Boolean.toString(standby == null && !state.policies().isClosed());
      default -> throw new IllegalArgumentException(name);
    };
  }

  /** Returns the parameters that name a leased item; a made-up one if there is none. */
  private String leasedItem() {
    ZPath folder = ZPath.of("/r/queue/taken");
    var items = state.tree().children(folder);
    return state.find(folder) != null && items.next()
        ? "path=/r/queue&item=" + items.name() + "&fence=" + Json.hex(items.node().czxid())
        : "path=/r/queue&item=" + ItemQueue.itemName(5, 1) + "&fence=0x1";
  }

  private String acl() {
    return grantees.stream()
        .map(
            each -> "{'scheme':'%s','id':'%s','perms':['all']}".formatted(each.scheme(), each.id()))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private static String grants(List<Caller> callers) {
    return callers.stream()
        .map(each -> "{'who':'%s:%s','perms':['all']}".formatted(each.scheme(), each.id()))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private static RawResponse require(WebServer server, String request) {
    RawResponse response = Caller.OPERATOR.send(server, request);
    assertThat(response.status()).as("%s -> %s", request, response).isLessThan(300);
    return response;
  }

  private static Set<String> without(Set<String> all, Set<String> excluded) {
    return all.stream().filter(token -> !excluded.contains(token)).collect(Collectors.toSet());
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String context() {
    return " after:\n" + String.join("\n", trace) + "\n";
  }

  @Override
  public void close() {
    if (standby != null) {
      standby.close();
    }
    source.close();
  }

  private Set<String> readableBy(Caller caller) {
    return Objects.requireNonNull(readable.get(caller));
  }

  private Set<String> everReadableBy(Caller caller) {
    return Objects.requireNonNull(everReadable.get(caller));
  }
}
