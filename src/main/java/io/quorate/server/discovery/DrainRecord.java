package io.quorate.server.discovery;

import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * The latest drain of an instance, which outlasts the instance's znode. The record of a drain that
 * has ended is kept too, because a client that missed the end would register as drained again.
 *
 * @param drainedProcess see {@link InstanceCodec#process}; empty if the drain has ended
 * @param isOwn whether the process has drained itself, and no operator has
 * @param selfDisabledProcess the Curator process whose own copy of the instance is disabled, so
 *     that it would undo an operator's enable when it reconnects; otherwise empty
 * @param snapshot present during maintenance, and after one that ended without a znode, so that the
 *     enable can be retried
 */
public record DrainRecord(
    String drainedProcess,
    boolean isOwn,
    String selfDisabledProcess,
    Optional<InstanceSnapshot> snapshot) {

  /** The drained process during maintenance. */
  private static final String EVERY_PROCESS = "*";

  /** Equal to the ID of no process. */
  private static final String UNIDENTIFIED = "?";

  public static DrainRecord of(boolean enabled, Optional<String> process, boolean isOwn) {
    return new DrainRecord(
        enabled ? "" : process.orElse(UNIDENTIFIED), isOwn && !enabled, "", Optional.empty());
  }

  /** Returns the record that begins maintenance or, if {@code enabled}, ends it. */
  public static DrainRecord ofMaintenance(boolean enabled, InstanceSnapshot snapshot) {
    return new DrainRecord(enabled ? "" : EVERY_PROCESS, false, "", Optional.of(snapshot));
  }

  public static Optional<DrainRecord> findMaintenance(State state, ZPath instance) {
    return find(state, instance).filter(DrainRecord::isMaintenance);
  }

  /** Whether the drain applies to every process, until an operator ends it. */
  public boolean isMaintenance() {
    return snapshot.isPresent() && drainedProcess.equals(EVERY_PROCESS);
  }

  public DrainState state() {
    if (isMaintenance()) {
      return DrainState.MAINTENANCE;
    }
    if (hasEnded()) {
      return DrainState.ENDED;
    }
    return isOwn ? DrainState.SELF_DRAINED : DrainState.OPERATOR_DRAINED;
  }

  /** Whether the record can override the status that a process writes. */
  boolean isInEffect() {
    return !hasEnded() || !selfDisabledProcess.isEmpty();
  }

  /** Returns this record with what it must retain of the instance's znode in {@code state}. */
  public DrainRecord updatedFrom(State state, ZPath instance) {
    Znode node = state.find(instance);
    if (node == null) {
      String recorded = find(state, instance).map(DrainRecord::selfDisabledProcess).orElse("");
      return new DrainRecord(drainedProcess, isOwn, recorded, snapshot);
    }
    return new DrainRecord(
        drainedProcess,
        isOwn,
        findSelfDisabledProcess(state, instance, node),
        isMaintenance()
            ? InstanceSnapshot.of(instance, node).or(() -> snapshot)
            : Optional.empty());
  }

  private static String findSelfDisabledProcess(State state, ZPath instance, Znode node) {
    Znode stored = DiscoveryTree.find(state, path(instance));
    if (stored != null && stored.mzxid() >= node.mzxid() && decode(stored).isInEffect()) {
      return decode(stored).selfDisabledProcess; // the znode has the operator's status
    }
    boolean enabled =
        InstanceCodec.decode(instance.name(), node).map(ServiceInstance::enabled).orElse(true);
    return enabled || node.contentType().isPresent() ? "" : InstanceCodec.process(node).orElse("");
  }

  public static boolean isSupported(State state) {
    return DiscoveryTree.whyUnavailable(state).isEmpty();
  }

  /** Whether the instance has a record, or one can be added. */
  public static boolean hasCapacityFor(State state, ZPath instance) {
    return find(state, instance).isPresent() || DiscoveryTree.DRAINS.hasCapacity(state);
  }

  public static Optional<DrainRecord> find(State state, ZPath instance) {
    return Optional.ofNullable(DiscoveryTree.find(state, path(instance))).map(DrainRecord::decode);
  }

  static DrainRecord decode(Znode node) {
    var json = InstanceCodec.parseRecord(node);
    return new DrainRecord(
        json.path("process").asString(""),
        json.path("own").asBoolean(false),
        json.path("selfDisabled").asString(""),
        InstanceSnapshot.decode(json.path("instance")));
  }

  static ZPath path(ZPath instance) {
    return DiscoveryTree.DRAINS.ofInstance(instance);
  }

  public boolean hasEnded() {
    return drainedProcess.isEmpty();
  }

  /**
   * Whether the next registration of a process is drained. One that has registered before also
   * inherits an operator's drain of another process.
   */
  public boolean drains(Optional<String> process, boolean hasRegistered) {
    boolean isDrainedProcess = process.equals(Optional.of(drainedProcess));
    return switch (state()) {
      case UNRECORDED, ENDED -> false;
      case SELF_DRAINED -> isDrainedProcess;
      case OPERATOR_DRAINED -> isDrainedProcess || (hasRegistered && process.isPresent());
      case MAINTENANCE -> true;
    };
  }

  /**
   * Whether the drain applies to this znode, whatever its status. After a reconnect, Curator
   * deletes its znode and creates it again. It updates the znode only if the application asks for
   * that, so an update that enables the instance ends the drain.
   */
  boolean outlasts(Znode node, boolean isEnabledInZnode) {
    boolean isUpdateByCurator = node.contentType().isEmpty() && node.version() != 0;
    boolean hasEnabledItself = isEnabledInZnode && isUpdateByCurator;
    return isMaintenance() || (!hasEnabledItself && drains(InstanceCodec.process(node), false));
  }

  /** Whether an operator's enable applies to this znode, because Curator has only recreated it. */
  boolean enables(Znode node) {
    boolean overridesSelfDisable = hasEnded() && !selfDisabledProcess.isEmpty();
    return overridesSelfDisable
        && node.version() == 0
        && InstanceCodec.process(node).equals(Optional.of(selfDisabledProcess));
  }

  /**
   * Returns the transaction that stores this record, unless it or the instance has changed since
   * {@code state}. Its author must be {@code super}.
   *
   * @param instanceWrites applied first, in the same zxid
   */
  public Command.Transaction store(State state, ZPath instance, List<Command.Op> instanceWrites) {
    var json = JsonNodeFactory.instance.objectNode().put("process", drainedProcess);
    if (!selfDisabledProcess.isEmpty()) {
      json.put("selfDisabled", selfDisabledProcess);
    }
    snapshot.ifPresent(last -> json.set("instance", last.encode()));
    Bytes data = Bytes.utf8(json.put("own", isOwn).toString());
    var operations = new ArrayList<>(instanceWrites);
    operations.addAll(DiscoveryTree.put(state, path(instance), data, Lifetime.PERSISTENT));
    return ifUnchanged(state, instance, operations);
  }

  static Command.Transaction ifUnchanged(State state, ZPath instance, List<Command.Op> operations) {
    return new Command.Transaction(
        List.of(
            DiscoveryTree.unchanged(state, instance),
            DiscoveryTree.unchanged(state, path(instance))),
        operations,
        List.of());
  }
}
