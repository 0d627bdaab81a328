package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks that a standby discloses no more than its source. To <i>disclose</i> a path is to let a
 * client read it, or to leave it unmasked. In every state of the standby:
 *
 * <ul>
 *   <li>Restrictions precede data: whatever it discloses, the source has disclosed at the zxid of
 *       the standby's newest data or later.
 *   <li>Grants follow data: if it starts to disclose a value, the source has disclosed that value.
 * </ul>
 */
final class RestrictionModel {
  private final Set<MirrorSimulation.Branch> reached;

  /**
   * One way in which a value can be disclosed.
   *
   * @param path the value's path on the source
   */
  private record Disclosure(
      String name, ZPath path, Predicate<State> onStandby, Predicate<State> onSource) {}

  RestrictionModel(Set<MirrorSimulation.Branch> reached) {
    this.reached = reached;
  }

  /** Checks the step from {@code before} to {@code after}, given the sources that it may follow. */
  void check(Mirror mirror, State before, State after, List<SourceHistory> sources) {
    long zxid = Math.max(mirror.zxid(), mirror.positionZxid());
    List<State> later = sources.stream().flatMap(source -> source.since(zxid).stream()).toList();
    if (later.isEmpty()) {
      throw new AssertionError("no source has reached zxid 0x%x".formatted(zxid));
    }
    boolean hasNewData =
        Mirror.of(before)
            .map(Mirror::position)
            .filter(old -> !old.equals(mirror.position()))
            .isPresent();
    if (hasNewData && !mirror.position().isEmpty() && !after.policies().isClosed()) {
      assertThat(later.stream().anyMatch(source -> !source.policies().isClosed()))
          .as("the source of an open standby is open at or after zxid 0x%x", zxid)
          .isTrue();
    }
    if (mirror.hasKeys()
        && after.keys().keys().get(SourceWorkload.JOINT_KEY) != null
        && !after.rules().isSecret(SourceWorkload.JOINT_KEY)) {
      assertThat(
              later.stream().anyMatch(source -> !source.rules().isSecret(SourceWorkload.JOINT_KEY)))
          .as("the source has the key unmasked at or after zxid 0x%x", zxid)
          .isTrue();
    }
    if (mirror.hasKeys() && mirror.isFollowing() && !after.keys().accounts().enabled()) {
      assertThat(later.stream().anyMatch(source -> !source.keys().accounts().enabled()))
          .as("the source has etcd authentication disabled at or after zxid 0x%x", zxid)
          .isTrue();
    }
    for (Disclosure disclosure : disclosures(mirror, after)) {
      if (!disclosure.onStandby.test(after)) {
        continue;
      }
      assertThat(later.stream().anyMatch(disclosure.onSource))
          .as("the source has, at or after zxid 0x%x, %s", zxid, disclosure.name)
          .isTrue();
      if (!disclosure.onStandby.test(before)
          && after.find(mirror.toLocalPath(disclosure.path)) instanceof Znode node
          && node.dataLength() > 0) {
        reached.add(MirrorSimulation.Branch.RESTRICTION_WIDENED);
        assertThat(sources.stream().anyMatch(source -> hasDisclosed(source, disclosure, node)))
            .as("the source has had %s with the value %s", disclosure.name, node.data())
            .isTrue();
      }
    }
  }

  /** Checks that a standby without loss masks the same paths below its target as the source. */
  static void requireSameSecrets(Mirror mirror, State standby, State source) {
    for (ZPath path : mirroredPaths(mirror)) {
      if (!path.equals(mirror.path())) {
        assertThat(standby.rules().isSecret(mirror.toLocalPath(path)))
            .as("%s is secret", path)
            .isEqualTo(source.rules().isSecret(path));
      }
    }
  }

  private static List<ZPath> mirroredPaths(Mirror mirror) {
    return Stream.concat(Stream.of(ZPath.ROOT), SourceWorkload.PATHS.stream())
        .filter(mirror::replicates)
        .toList();
  }

  private static List<Disclosure> disclosures(Mirror mirror, State standby) {
    var disclosures = new ArrayList<Disclosure>();
    for (ZPath path : mirroredPaths(mirror)) {
      ZPath local = mirror.toLocalPath(path);
      disclosures.add(
          new Disclosure(
              path + " unmasked",
              path,
              state -> !state.rules().isSecret(local),
              state -> !state.rules().isSecret(path)));
      for (List<Identity> reader :
          mirror.hasPolicies() ? readers(standby, local) : List.<List<Identity>>of()) {
        disclosures.add(
            new Disclosure(
                path + " readable by " + reader,
                path,
                state -> state.policies().isAllowed(Acl.READ, reader, local, Acl.OPEN),
                state -> state.policies().isAllowed(Acl.READ, reader, path, Acl.OPEN)));
      }
    }
    return disclosures;
  }

  /** Returns an anonymous client, and each one that the policy in effect names. */
  private static List<List<Identity>> readers(State standby, ZPath path) {
    var readers = new ArrayList<List<Identity>>();
    readers.add(List.of());
    if (standby.policies().nearest(path) instanceof Policies.Policy policy) {
      policy.grants().entries().stream()
          .filter(entry -> entry.scheme().equals("digest"))
          .forEach(entry -> readers.add(List.of(new Identity(entry.scheme(), entry.id()))));
    }
    return readers;
  }

  /**
   * A standby cannot see a change that is undone between 2 of its fetches. Restrictions that the
   * source had both before and after it had the value therefore count too.
   */
  private static boolean hasDisclosed(SourceHistory source, Disclosure disclosure, Znode value) {
    var earlier = new HashSet<Object>();
    boolean hasHadValue = false;
    for (State state : source.since(0)) {
      boolean hasValue =
          state.find(disclosure.path) instanceof Znode node && node.data().equals(value.data());
      hasHadValue |= hasValue;
      if (disclosure.onSource.test(state)) {
        if (hasValue || (hasHadValue && earlier.contains(restrictions(state)))) {
          return true;
        }
        if (!hasHadValue) {
          earlier.add(restrictions(state));
        }
      }
    }
    return false;
  }

  private static Object restrictions(State state) {
    return List.of(
        state.policies(),
        state.rules().all().stream().map(set -> List.of(set.scope(), set.rules())).toList());
  }
}
