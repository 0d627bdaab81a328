package io.quorate.protocol.http.recipe.model;

import static io.quorate.protocol.http.recipe.model.Violation.expect;

import io.quorate.protocol.http.recipe.model.Operation.Acknowledge;
import io.quorate.protocol.http.recipe.model.Operation.Configure;
import io.quorate.protocol.http.recipe.model.Operation.Enqueue;
import io.quorate.protocol.http.recipe.model.Operation.Renew;
import io.quorate.protocol.http.recipe.model.Operation.Take;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Items are conserved, and attempts are deliveries. An item is identified by its data. */
final class ItemConservation implements Invariant {
  /** The acknowledged settings of each queue, until a client replaces or transfers them. */
  private final Map<ZPath, Configure> settings = new HashMap<>();

  @Override
  public void check(Transition step) {
    settings
        .keySet()
        .removeIf(
            path ->
                step.restored(path) || !step.before().data(path).equals(step.after().data(path)));
    step.applied(Configure.class).forEach(configure -> settings.put(configure.path(), configure));
    checkTotal(step);
    checkTransferredDelays(step);
    for (Node item : step.after().select(Node::isItem)) {
      List<Node> earlier = withData(step.before(), item.data());
      boolean isUnique = earlier.size() <= 1 && withData(step.after(), item.data()).size() == 1;
      if (isUnique && step.transferred().isEmpty()) {
        checkDeliveries(step, earlier.stream().findFirst(), item);
        earlier.forEach(old -> checkMove(step, old, item));
      }
    }
  }

  private static void checkTotal(Transition step) {
    var expected = new ArrayList<String>();
    step.before()
        .select(node -> node.isItem() && !step.removed(node.path()) && !step.restored(node.path()))
        .forEach(item -> expected.add(item.data()));
    step.transferred().stream().filter(Node::isItem).forEach(item -> expected.add(item.data()));
    step.applied(Enqueue.class).forEach(enqueue -> expected.add(enqueue.data()));
    for (Acknowledge done : step.applied(Acknowledge.class)) {
      expect(expected.remove(done.item().data()), "an item is acknowledged once", done);
    }
    Collections.sort(expected);
    List<String> actual =
        step.after().select(Node::isItem).stream().map(Node::data).sorted().toList();
    expect(actual.equals(expected), "no item is lost or invented", expected, actual);
  }

  private static void checkTransferredDelays(Transition step) {
    for (Node source : step.transferred()) {
      if (source.isIn("delayed") && source.expiryMs() > step.after().timeMs()) {
        step.after()
            .find(source.path())
            .filter(copy -> !step.before().contains(copy))
            .ifPresent(
                copy ->
                    expect(
                        copy.expiryMs() == source.expiryMs(),
                        "a copy keeps the end of its delay",
                        copy));
      }
    }
  }

  private static void checkDeliveries(Transition step, Optional<Node> old, Node item) {
    List<JsonNode> deliveries =
        step.calls().stream()
            .filter(
                call ->
                    call.operation instanceof Take
                        && call.status != 0
                        && !call.isRejected()
                        && !call.isReplayed())
            .flatMap(
                call ->
                    call.options.webSocket() ? Stream.of(call.json()) : call.json().valueStream())
            .filter(delivery -> delivery.path("data").asString().equals(item.data()))
            .toList();
    boolean isNewLease = item.isIn("taken") && !step.before().contains(item);
    expect(
        deliveries.size() == (isNewLease ? 1 : 0),
        "each lease is delivered once",
        item,
        deliveries);
    int attempts =
        old.filter(node -> node.object().equals(item.object())).map(Node::attempts).orElse(0)
            + deliveries.size();
    expect(
        item.attempts() == attempts, "only a delivery counts as an attempt", item, item.attempts());
    for (JsonNode delivery : deliveries) {
      expect(
          delivery.path("attempt").asInt() == attempts
              && delivery.path("fence").asString().equals(item.fence()),
          "a delivery names its attempt and fencing token",
          delivery);
    }
  }

  private void checkMove(Transition step, Node old, Node item) {
    boolean isReturned =
        step.applied(
            Renew.class, renew -> renew.seconds() == 0 && renew.item().path().equals(old.path()));
    if (step.after().contains(old)) {
      expect(
          !isReturned && !(step.ranTimers() && old.hasExpiredAt(step.before().timeMs())),
          "a lease or delay ends",
          old);
      return;
    }
    boolean staysInQueue = item.object().equals(old.object());
    boolean isExhausted =
        step.before()
            .setting(old.object(), "maxAttempts")
            .map(Integer::valueOf)
            .filter(max -> max > 0 && old.attempts() >= max)
            .isPresent();
    expect(staysInQueue || isExhausted, "an item gets all its attempts", old, item);
    for (String user : List.of("alice", "bob")) {
      expect(
          step.after().denies(user, item.object()) || !step.after().denies(user, old.object()),
          "a dead letter gains no reader",
          item);
    }
    if (old.isIn("ready")) {
      return;
    }
    expect(isReturned || old.hasExpiredAt(step.after().timeMs()), "a lease or delay lasts", old);
    Configure configured = settings.get(old.object());
    if (configured != null && isExhausted) {
      expect(
          item.object().equals(configured.dead()) || staysInQueue && item.isIn("delayed"),
          "an item is not offered again after its last attempt",
          item);
    }
  }

  private static List<Node> withData(Snapshot state, String data) {
    return state.select(node -> node.isItem() && node.data().equals(data));
  }
}
