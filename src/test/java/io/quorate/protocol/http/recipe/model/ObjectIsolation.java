package io.quorate.protocol.http.recipe.model;

import static io.quorate.protocol.http.recipe.model.Violation.expect;

import io.quorate.protocol.http.recipe.model.Operation.Acquire;
import io.quorate.protocol.http.recipe.model.Operation.Configure;
import io.quorate.protocol.http.recipe.model.Operation.Copy;
import io.quorate.protocol.http.recipe.model.Operation.CreateChild;
import io.quorate.protocol.http.recipe.model.Operation.Entry;
import io.quorate.protocol.http.recipe.model.Operation.Increment;
import io.quorate.protocol.http.recipe.model.Operation.Meet;
import io.quorate.protocol.http.recipe.model.Operation.Put;
import io.quorate.protocol.http.recipe.model.Operation.Renew;
import io.quorate.protocol.http.recipe.model.Operation.RestrictedPut;
import io.quorate.protocol.http.recipe.model.Operation.SetAcl;
import io.quorate.protocol.http.recipe.model.Operation.Write;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** An operation or a timer changes only its own object. Covers all but items and lock nodes. */
final class ObjectIsolation implements Invariant {
  /** Paths at which a client has ever asked for a container, which may be reaped with its value. */
  private final Set<ZPath> requestedContainers = new HashSet<>();

  @Override
  public void check(Transition step) {
    trackContainers(step);
    checkEffects(step);
    for (Node old : step.before().select(ObjectIsolation::isObject)) {
      if (!step.removed(old.path()) && !step.restored(old.path())) {
        step.after()
            .find(old.path())
            .ifPresentOrElse(node -> checkChange(step, old, node), () -> checkReaped(step, old));
      }
    }
    step.after()
        .select(node -> isObject(node) && step.before().find(node.path()).isEmpty())
        .forEach(node -> checkCreated(step, node));
  }

  private static boolean isObject(Node node) {
    return node.object().equals(node.path());
  }

  private void trackContainers(Transition step) {
    step.applied(Put.class).stream()
        .filter(put -> put.lifetime().contains("container"))
        .forEach(put -> requestedContainers.add(put.path()));
    for (Copy copy : step.applied(Copy.class)) {
      requestedContainers.addAll(
          requestedContainers.stream()
              .filter(path -> path.isWithin(copy.path()))
              .map(copy::destinationOf)
              .toList());
    }
  }

  private void checkEffects(Transition step) {
    Snapshot after = step.after();
    for (Write write : step.applied(Write.class)) {
      expect(
          after.data(write.path()).equals(write.data()), "a write stores its value", write.path());
    }
    for (RestrictedPut put : step.applied(RestrictedPut.class)) {
      boolean ownsAcl =
          step.before()
              .find(put.path())
              .map(old -> isLockContainer(step.before(), old))
              .orElse(true);
      expect(
          !ownsAcl || after.denies("alice", put.path()) != after.denies("bob", put.path()),
          "a value gets the ACL of its write",
          put);
    }
    for (Increment add : step.applied(Increment.class)) {
      expect(
          after
              .counter(add.path())
              .equals(step.before().counter(add.path()).map(value -> value + 1)),
          "a counter grows by its increment",
          add);
    }
    for (Node node : step.before().select(old -> step.removed(old.path()))) {
      expect(!after.contains(node), "a delete or move removes its subtree", node);
    }
    for (Node source : step.transferred()) {
      if (isObject(source) && !isRecipeState(source)) {
        expect(
            after
                .find(source.path())
                .filter(
                    node ->
                        node.data().equals(source.data())
                            && node.znode().acl().equals(source.znode().acl()))
                .isPresent(),
            "a copy or restore reproduces values and ACLs",
            source);
      }
    }
  }

  private void checkChange(Transition step, Node old, Node node) {
    ZPath path = old.path();
    boolean setsLifetime =
        step.applied(Put.class, put -> put.path().equals(path) && !put.lifetime().isEmpty());
    if (!step.after().contains(old) && !setsLifetime) {
      checkReaped(step, old); // and created again
      return;
    }
    if (!old.data().equals(node.data())) {
      checkNewData(step, old, node);
    }
    boolean isClaimed = step.appliedAt(RestrictedPut.class, path) && isOpenAndEmpty(old);
    expect(
        old.znode().acl().equals(node.znode().acl())
            || step.appliedAt(SetAcl.class, path)
            || isClaimed
            || isNarrowedDeadLetterQueue(step, old),
        "an ACL changes only on request",
        node);
    Lifetime lifetime = node.znode().lifetime();
    expect(
        setsLifetime
            || lifetime.equals(old.znode().lifetime())
            || old.isContainer() && lifetime.equals(Lifetime.PERSISTENT),
        "a lifetime is shortened only on request",
        node);
    expect(
        !(step.ranTimers() && isUnusedContainer(old) && isUnusedContainer(node)),
        "an unused container disappears",
        node);
  }

  /** Whether a dead-letter queue was used, and has gained no reader. */
  private static boolean isNarrowedDeadLetterQueue(Transition step, Node old) {
    ZPath path = old.path();
    boolean isUsed =
        receivesDeadItem(step, path)
            || step.applied(Configure.class, configure -> configure.dead().equals(path));
    return isUsed
        && Stream.of("alice", "bob")
            .allMatch(user -> step.after().denies(user, path) || !step.before().denies(user, path));
  }

  private static void checkNewData(Transition step, Node old, Node node) {
    ZPath path = old.path();
    if (step.appliedAt(Write.class, path) || step.appliedAt(Increment.class, path)) {
      expect(
          !isSettings(old) || node.data().isEmpty(), "a value does not erase queue settings", old);
      return;
    }
    expect(
        old.data().isEmpty() || stateKind(old).equals(stateKind(node)),
        "a recipe replaces only its own kind of data",
        old,
        node);
    boolean isRequested =
        switch (stateKind(node)) {
          case "maxItems=" ->
              step.applied(Configure.class, configure -> configure.paths().contains(path))
                  || receivesDeadItem(step, path);
          case "passed=" -> step.appliedAt(Meet.class, path);
          case "given=" -> step.appliedAt(Acquire.class, path);
          default -> false;
        };
    expect(isRequested, "data changes only on request", old, node);
  }

  private void checkReaped(Transition step, Node old) {
    if (old.znode().isEphemeral()) {
      expect(
          !step.after().sessions().containsKey(old.session()),
          "an ephemeral znode lasts as long as its session",
          old);
      return;
    }
    expect(
        step.ranTimers() && (old.isContainer() || old.hasExpiredAt(step.after().timeMs())),
        "only containers and expired znodes are reaped",
        old);
    if (old.isContainer() && !requestedContainers.contains(old.path())) {
      expect(
          old.data().isEmpty() || stateKind(old).equals("passed="),
          "a value outlives the recipe at its path",
          old);
      expect(old.znode().acl().equals(Acl.OPEN), "an ACL outlives the recipe at its path", old);
    }
  }

  private static void checkCreated(Transition step, Node node) {
    ZPath path = node.path();
    expect(
        step.applied(
                Operation.class,
                operation -> operation.paths().stream().anyMatch(named -> named.isWithin(path)))
            || step.appliedAt(CreateChild.class, path.parent())
            || step.transferred().stream().anyMatch(source -> source.path().equals(path))
            || receivesDeadItem(step, path),
        "a znode is created only on request",
        node);
    if (step.appliedAt(Entry.class, path) && node.data().isEmpty()) {
      expect(node.isContainer(), "a new lock path is a container", node);
    }
  }

  /** {@link ItemConservation} checks whether the item belongs there. */
  private static boolean receivesDeadItem(Transition step, ZPath path) {
    return (step.ranTimers() || !step.applied(Renew.class).isEmpty())
        && !step.after()
            .select(
                node ->
                    node.isItem() && node.path().isWithin(path) && !step.before().contains(node))
            .isEmpty();
  }

  /** Whether the znode exists only for a lock that is in use. */
  private boolean isLockContainer(Snapshot state, Node node) {
    List<Node> children = state.select(child -> child.path().parent().equals(node.path()));
    return node.isContainer()
        && isOpenAndEmpty(node)
        && node.znode().version() == 0
        && !requestedContainers.contains(node.path())
        && !children.isEmpty()
        && children.stream()
            .allMatch(child -> child.isLockNode() && !child.isGroupMember() && !child.isParty());
  }

  private static boolean isOpenAndEmpty(Node node) {
    return node.znode().acl().equals(Acl.OPEN) && node.data().isEmpty();
  }

  private static boolean isUnusedContainer(Node node) {
    return node.isContainer()
        && node.znode().numChildren() == 0
        && node.znode().childCreations() > 0;
  }

  /** Returns the field that identifies a recipe's data; empty for a client's value. */
  private static String stateKind(Node node) {
    return Stream.of("maxItems=", "passed=", "given=")
        .filter(node.data()::contains)
        .findFirst()
        .orElse("");
  }

  private static boolean isRecipeState(Node node) {
    return !stateKind(node).isEmpty();
  }

  private static boolean isSettings(Node node) {
    return stateKind(node).equals("maxItems=");
  }
}
