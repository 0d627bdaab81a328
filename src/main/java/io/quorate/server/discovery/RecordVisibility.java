package io.quorate.server.discovery;

import io.quorate.security.auth.BackupPermissions;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Decides whether a client may see all drain records and failure reports. A backup contains them,
 * and each stores the ACL that governs it in its data.
 */
public final class RecordVisibility {
  private RecordVisibility() {}

  /** Implements {@link BackupPermissions.InstanceRecords}. */
  public static boolean areVisible(
      State state, List<Identity> identities, BiPredicate<ZPath, Acl> mayRead) {
    for (ZPath instance : instances(state, DiscoveryTree.DRAINS)) {
      Optional<InstanceSnapshot> snapshot =
          DrainRecord.find(state, instance).flatMap(DrainRecord::snapshot);
      if (!mayRead.test(instance, snapshot.map(InstanceSnapshot::acl).orElse(Acl.OPEN))) {
        return false;
      }
    }
    for (ZPath instance : instances(state, DiscoveryTree.FAILURES)) {
      for (FailureReport report : reports(state, instance)) {
        boolean hidesOutput =
            !report.output().isEmpty() && !report.showsOutputTo(identities, state, instance);
        if (hidesOutput || !mayRead.test(instance, report.acl())) {
          return false;
        }
      }
    }
    return true;
  }

  private static List<ZPath> instances(State state, DiscoveryTree tree) {
    return tree.services(state).stream()
        .flatMap(service -> tree.instances(state, service).stream())
        .toList();
  }

  private static List<FailureReport> reports(State state, ZPath instance) {
    ZPath parent = DiscoveryTree.FAILURES.ofInstance(instance);
    return DiscoveryTree.childNames(state, parent).stream()
        .flatMap(name -> Stream.ofNullable(state.find(parent.child(name))))
        .flatMap(node -> FailureReport.decode(instance, node).stream())
        .toList();
  }
}
