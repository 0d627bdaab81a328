package io.quorate.state;

import io.quorate.state.mvcc.KeyStep;
import java.util.List;

/**
 * The part of a {@link Migration} that only an etcd source has. Immutable.
 *
 * <p>Two clusters are never writable, because etcd's {@code CORRUPT} alarm, which rejects its
 * writes, is tied to this state. The alarm is recorded here before it is activated, the takeover
 * requires {@link Migration.Stage#TAKING_OVER}, and the alarm is deactivated only after that stage
 * was left without a takeover. Each cutover has its own alarm, so a delayed request of an earlier
 * one cannot unfreeze etcd.
 *
 * @param clusterId etcd's cluster ID, which every response must carry
 * @param authVersion identifies the imported users and roles; -1 if etcd does not report it
 * @param cancelReason why the latest cutover was cancelled; empty if it was not
 */
public record EtcdMigration(
    long clusterId,
    TlsPaths tls,
    List<Member> members,
    long authVersion,
    Freeze freeze,
    String cancelReason) {
  public static final long UNKNOWN_AUTH_VERSION = -1;

  public EtcdMigration {
    members = List.copyOf(members);
  }

  /** The paths of PEM files that exist on every member of this cluster; empty if not set. */
  public record TlsPaths(String cacert, String cert, String key) {
    public static final TlsPaths NONE = new TlsPaths("", "", "");
  }

  /**
   * A member of the etcd cluster.
   *
   * @param url a client URL at which this member has responded; empty if it never has
   */
  public record Member(long id, String name, String url) {}

  /**
   * The write freeze of the etcd cluster.
   *
   * @param alarmId the member ID under which the alarm may be active; 0 if it is not
   * @param sinceMs the log time just before the alarm was activated
   * @param isVerified whether the keys, leases and users here equal those of the frozen cluster
   */
  public record Freeze(long alarmId, long sinceMs, boolean isVerified) {
    public static final Freeze NONE = new Freeze(0, 0, false);

    public boolean mayBeActive() {
      return alarmId != 0;
    }
  }

  public EtcdMigration withMembers(List<Member> newMembers) {
    return new EtcdMigration(clusterId, tls, newMembers, authVersion, freeze, cancelReason);
  }

  public EtcdMigration withAuthVersion(long newAuthVersion) {
    return new EtcdMigration(clusterId, tls, members, newAuthVersion, freeze, cancelReason);
  }

  public EtcdMigration with(Freeze newFreeze) {
    return new EtcdMigration(clusterId, tls, members, authVersion, newFreeze, cancelReason);
  }

  public EtcdMigration withCancelReason(String reason) {
    return new EtcdMigration(clusterId, tls, members, authVersion, freeze, reason);
  }

  /** A step of the migration. */
  public sealed interface Step {
    default boolean mayGrow() {
      return this instanceof Advance advance
          && advance.change() instanceof Change.Replicate replicate
          && replicate.steps().stream().anyMatch(KeyStep::mayGrow);
    }

    /** Makes a cluster without keys, leases and users start copying. */
    record Start(Migration.Source source, TlsPaths tls, long clusterId, List<Member> members)
        implements Step {
      public Start {
        members = List.copyOf(members);
      }
    }

    /** Makes the leader freeze etcd and take over once its members have stopped. */
    record BeginCutover() implements Step {}

    /** Deletes the copy, and makes the leader unfreeze etcd. */
    record Abandon() implements Step {}

    /** Forgets an abandoned migration, so that etcd clients are served again. */
    record Release() implements Step {}

    /**
     * Makes a leader the only source of {@link Advance} steps.
     *
     * @param attempt the fencing token: {@link Migration#attempt} plus 1
     */
    record Claim(int attempt) implements Step {}

    /**
     * Applies a change of the leader that holds the latest {@link Claim}.
     *
     * @param number consecutive within the attempt, starting at 1
     */
    record Advance(int attempt, int number, Change change) implements Step {}
  }

  /** What the leader has read from etcd, or is about to do to it. */
  public sealed interface Change {
    /** Discards the copy before a snapshot is loaded. */
    record BeginCopy() implements Change {}

    record Replicate(List<KeyStep> steps) implements Change {
      public Replicate {
        steps = List.copyOf(steps);
      }
    }

    /** The snapshot is loaded. */
    record EndCopy() implements Change {}

    record SetMembers(List<Member> members) implements Change {
      public SetMembers {
        members = List.copyOf(members);
      }
    }

    record SetAuthVersion(long version) implements Change {}

    /** Records the result of comparing etcd's {@code HashKV} with that of the copy. */
    record Compared(boolean isEqual) implements Change {}

    /** Precedes the activation of the alarm. */
    record Freezing(long alarmId) implements Change {}

    /** The copy equals the frozen cluster, whose last revision is {@code revision}. */
    record Verified(long revision) implements Change {}

    /** Returns to {@link Migration.Stage#FOLLOWING}, which makes the leader unfreeze etcd. */
    record CancelCutover(String reason) implements Change {}

    /** Follows the deactivation of the alarm. */
    record Unfrozen() implements Change {}

    /** Every member of etcd has stopped; this cluster starts to serve its clients. */
    record TakeOver() implements Change {}
  }
}
