package io.quorate.protocol.http.recipe.model;

import static io.quorate.protocol.http.recipe.model.Violation.expect;

import io.quorate.protocol.http.recipe.model.Operation.Acknowledge;
import io.quorate.protocol.http.recipe.model.Operation.Acquire;
import io.quorate.protocol.http.recipe.model.Operation.Copy;
import io.quorate.protocol.http.recipe.model.Operation.CreateChild;
import io.quorate.protocol.http.recipe.model.Operation.Delete;
import io.quorate.protocol.http.recipe.model.Operation.Enqueue;
import io.quorate.protocol.http.recipe.model.Operation.Entry;
import io.quorate.protocol.http.recipe.model.Operation.FencedPut;
import io.quorate.protocol.http.recipe.model.Operation.Increment;
import io.quorate.protocol.http.recipe.model.Operation.Join;
import io.quorate.protocol.http.recipe.model.Operation.Leave;
import io.quorate.protocol.http.recipe.model.Operation.ListAll;
import io.quorate.protocol.http.recipe.model.Operation.Read;
import io.quorate.protocol.http.recipe.model.Operation.Renew;
import io.quorate.protocol.http.recipe.model.Operation.Restore;
import io.quorate.protocol.http.recipe.model.Operation.Take;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Every route agrees on permissions, holders and listings. */
final class RouteAgreement implements Invariant {
  /** The data that the members of groups have last sent, by fencing token. */
  private final Map<Long, String> memberData = new HashMap<>();

  private List<Call> previouslyPending = List.of();

  @Override
  public void check(Transition step) {
    for (Call call : step.calls()) {
      if (call.status == 0 || call.isReplayed()) {
        continue;
      }
      expect(
          call.status < 500
              && !call.isRejectedWith("SYSTEMERROR")
              && !call.isRejectedWith("BADARGUMENTS"),
          "a valid request is understood",
          call.body);
      checkPermission(step.before(), call);
      if (call.isRejected()) {
        checkRejection(step.before(), call);
      } else {
        checkResponse(step, call);
      }
    }
    previouslyPending = step.pending();
  }

  private void checkPermission(Snapshot state, Call call) {
    String user = call.client.user;
    Operation operation = call.operation;
    ZPath path = operation.path();
    ZPath object = state.find(path).map(Node::object).orElse(Snapshot.queueOrSelf(path));
    boolean needsPermission =
        switch (operation) {
          case Leave leave -> false;
          case Restore restore -> false; // it may have nothing to change
          case Delete delete -> !object.equals(path); // otherwise the parent's ACL decides
          case Entry entry -> state.lockNode(path, call.session).isEmpty();
          case Take take -> !previouslyPending.contains(call) || !call.body.equals("[]");
          default -> true;
        };
    boolean onlyCreates =
        switch (operation) {
          case Acquire lock -> !lock.isPeriodic();
          default ->
              operation instanceof Join
                  || operation instanceof Enqueue
                  || operation instanceof CreateChild;
        };
    boolean isPermitted =
        onlyCreates ? state.allows(user, object, Acl.CREATE) : !state.denies(user, object);
    expect(
        call.isRejected() || !needsPermission || isPermitted,
        "an object's ACL protects it on every route",
        call);
    if (call.isRejectedWith("NOAUTH") && !(operation instanceof Restore)) {
      List<Node> related =
          state.select(
              node ->
                  Stream.concat(
                          operation.paths().stream(), call.options.condition().paths().stream())
                      .anyMatch(
                          named -> named.isWithin(node.path()) || node.path().isWithin(named)));
      expect(
          related.stream().anyMatch(node -> state.denies(user, node.object())),
          "only an object's current ACL denies access",
          call);
    }
  }

  private static void checkRejection(Snapshot state, Call call) {
    boolean isFenced = call.isRejectedWith("FENCED") && call.options.condition().holdsIn(state);
    boolean deniesCounter =
        call.isRejectedWith("CONFLICT") && state.counter(call.operation.path()).isPresent();
    switch (call.operation) {
      case FencedPut put ->
          expect(
              !isFenced || !state.isGranted(put.lockNode()),
              "a holder's fencing token passes",
              call);
      case Acknowledge done ->
          expect(
              !isFenced || !hasLease(state, done.item()),
              "a leased item can be acknowledged",
              call);
      case Renew renew ->
          expect(!isFenced || !hasLease(state, renew.item()), "a lease can be renewed", call);
      case Increment add ->
          expect(
              !deniesCounter || !state.lockNodes(add.path()).isEmpty(),
              "an empty znode is a counter",
              call);
      case Read read -> expect(!deniesCounter, "an empty znode is a counter", call);
      default -> {}
    }
  }

  /** The lease of a copied item was never delivered. */
  private static boolean hasLease(Snapshot state, Node item) {
    return state.contains(item) && item.attempts() > 0;
  }

  private static void checkWarning(Call call) {
    String warning = call.headers.getOrDefault("Quorate-Warning", "");
    boolean mayWidenAccess = call.operation instanceof Copy || call.operation instanceof Restore;
    expect(
        warning.isEmpty() || mayWidenAccess,
        "only a copy or a restore gets a warning",
        call,
        warning);
  }

  private void checkResponse(Transition step, Call call) {
    Snapshot state = step.after();
    checkWarning(call);
    Optional<Node> own = state.lockNode(call.operation.path(), call.session);
    boolean holds = own.filter(state::isGranted).isPresent();
    switch (call.operation) {
      case Acquire lock ->
          expect(holds == (call.status == 201), "a lock is granted to its holder", call);
      case Join join -> {
        boolean leads =
            call.options.webSocket()
                ? call.json().path("op").asString().equals("leads")
                : call.json().path("leader").asBoolean();
        expect(own.isPresent() && leads == holds, "the first candidate leads", call);
        memberData.put(own.orElseThrow().fencingToken(), join.data());
      }
      case FencedPut put ->
          expect(
              step.before().isGranted(put.lockNode()),
              "only a holder's fencing token passes",
              call);
      case Renew renew ->
          expect(
              step.before().contains(renew.item()), "only the current lease can be renewed", call);
      case Increment add -> checkView(state, "counters", add.path(), call.json());
      case Read read when read.resource().equals("znodes") ->
          expect(call.body.equals(state.data(read.path())), "a read returns the data", call);
      case Read read -> checkView(state, read.resource(), read.path(), call.json());
      case ListAll list -> checkListing(state, list.resource(), call);
      default -> {}
    }
  }

  private void checkListing(Snapshot state, String resource, Call call) {
    var listed = new HashSet<ZPath>();
    for (JsonNode view : call.json().path(resource)) {
      ZPath path = ZPath.of(view.path("path").asString());
      expect(
          listed.add(path) && !state.denies(call.client.user, path),
          "a listing has only readable recipes, once each",
          path);
      checkView(state, resource, path, view);
    }
    for (Node node : state.select(any -> resourceOf(any).equals(resource))) {
      expect(
          listed.contains(node.object()) || state.denies(call.client.user, node.object()),
          "every recipe in use is listed",
          node);
    }
  }

  private void checkView(Snapshot state, String resource, ZPath path, JsonNode view) {
    List<Node> nodes =
        state.select(node -> node.object().equals(path) && resourceOf(node).equals(resource));
    List<String> holders = nodes.stream().filter(state::isGranted).map(Node::fence).toList();
    boolean agrees =
        switch (resource) {
          case "counters" -> state.counter(path).equals(Optional.of(view.path("value").asLong()));
          case "queues" ->
              Stream.of("ready", "taken", "delayed")
                  .allMatch(
                      folder -> view.path(folder).asInt() == state.items(path, folder).size());
          case "locks" ->
              view.path("holders").findValuesAsString("fence").equals(holders)
                  && view.path("waiting").size() == nodes.size() - holders.size();
          case "groups" ->
              view.path("leader").findValuesAsString("fence").equals(holders)
                  && view.path("members")
                      .findValuesAsString("data")
                      .equals(
                          nodes.stream()
                              .map(node -> memberData.getOrDefault(node.fencingToken(), ""))
                              .toList());
          default -> throw new IllegalArgumentException(resource);
        };
    expect(agrees, "/" + resource + " shows the current state", path, view);
  }

  private static String resourceOf(Node node) {
    if (!node.isLockNode()) {
      return node.isItem() ? "queues" : "znodes";
    }
    return node.isGroupMember() ? "groups" : node.isParty() ? "barriers" : "locks";
  }
}
