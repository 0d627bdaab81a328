package io.quorate.server.monitoring;

import io.quorate.config.AuditLevel;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Policies.Policy;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyOutcome;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Filters requests by {@link AuditLevel} and passes them to a {@link Sink} as audit events. Znode
 * data is never logged. Thread-safe.
 */
public final class AuditLog {
  /** An audit log that records nothing. */
  public static final AuditLog OFF = new AuditLog(AuditLevel.OFF, event -> {});

  /** Longer paths are truncated, because events are buffered in memory until they are written. */
  public static final int MAX_PATH_CHARS = 1_000;

  /** Limit on the events for one transaction. Further operations are summarized in one event. */
  private static final int MAX_OPERATIONS = 1_000;

  private static final String OK = "OK";

  private final AuditLevel level;
  private final Sink sink;

  /** The protocol over which a request arrived. */
  public enum Protocol {
    HTTP,
    ZOOKEEPER,
    ETCD
  }

  /** Receives audit events. Must not block, because it is also called on the apply thread. */
  public interface Sink {
    void add(Event event);
  }

  /**
   * One line of the audit log.
   *
   * @param session the session ID; 0 for none
   * @param operation the command type, or the kind of read
   * @param path the znode path or etcd key, truncated if too long; empty if there is none
   * @param zxid the zxid of the change; 0 if nothing was changed
   * @param outcome {@code OK}, an {@link ErrorCode}, a {@link KeyError}, or {@code UNKNOWN}
   * @param change null unless a policy or rules were changed
   */
  public record Event(
      Protocol protocol,
      List<Identity> identities,
      long session,
      String operation,
      String path,
      long zxid,
      String outcome,
      @Nullable Change change) {
    public Event(
        Protocol protocol,
        List<Identity> identities,
        long session,
        String operation,
        String path,
        long zxid,
        String outcome) {
      this(protocol, identities, session, operation, path, zxid, outcome, null);
    }

    public Event {
      // The auth revision that a token was verified against is not a principal.
      identities =
          identities.stream()
              .filter(identity -> !identity.scheme().equals(Identity.AUTH_REVISION))
              .toList();
      if (path.length() > MAX_PATH_CHARS) {
        path = path.substring(0, MAX_PATH_CHARS) + "…";
      }
    }

    public Event withoutChange() {
      return new Event(protocol, identities, session, operation, path, zxid, outcome);
    }
  }

  /** What a command has replaced, and with what; null where there is nothing. */
  public sealed interface Change {}

  public record PolicyChange(@Nullable Policy before, @Nullable Policy after) implements Change {}

  public record RuleChange(@Nullable RuleSet before, @Nullable RuleSet after) implements Change {}

  public AuditLog(AuditLevel level, Sink sink) {
    this.level = level;
    this.sink = sink;
  }

  /** Whether successful reads are logged. */
  public boolean logsReads() {
    return level == AuditLevel.ALL;
  }

  /** Logs a read, or a request that was never submitted as a command. */
  public void logRequest(
      Protocol protocol,
      List<Identity> identities,
      long session,
      String operation,
      String path,
      String outcome) {
    if (level == AuditLevel.ALL || level != AuditLevel.OFF && isDenial(outcome)) {
      sink.add(new Event(protocol, identities, session, operation, path, 0, outcome));
    }
  }

  /** Logs the znodes that one request has read, like the operations of a transaction. */
  public void logReads(
      Protocol protocol, List<Identity> identities, String operation, List<ZPath> paths) {
    for (ZPath path : paths.subList(0, Math.min(paths.size(), MAX_OPERATIONS))) {
      logRequest(protocol, identities, 0, operation, path.toString(), OK);
    }
    if (paths.size() > MAX_OPERATIONS) {
      String rest = "and " + (paths.size() - MAX_OPERATIONS) + " more operations";
      logRequest(protocol, identities, 0, operation, rest, OK);
    }
  }

  /** Logs an administrative request, such as a membership change or a backup, like a write. */
  public void logAdminRequest(
      Protocol protocol, List<Identity> identities, String operation, String path, String outcome) {
    if (level != AuditLevel.OFF && (level != AuditLevel.REFUSED || isDenial(outcome))) {
      sink.add(new Event(protocol, identities, 0, operation, path, 0, outcome));
    }
  }

  /** Logs that the value of a secret znode or key was revealed, at every level except off. */
  public void logReveal(Protocol protocol, List<Identity> identities, String name) {
    if (level != AuditLevel.OFF) {
      sink.add(new Event(protocol, identities, 0, "Reveal", name, 0, OK));
    }
  }

  /** Logs that a plan has tested the value of a secret znode, at every level except off. */
  public void logComparison(Protocol protocol, List<Identity> identities, String path) {
    if (level != AuditLevel.OFF) {
      sink.add(new Event(protocol, identities, 0, "Compare", path, 0, OK));
    }
  }

  /** Whether {@code outcome} is an authorization or authentication failure. */
  public static boolean isDenial(String outcome) {
    return outcome.equals(ErrorCode.NOAUTH.name()) || outcome.equals(ErrorCode.AUTHFAILED.name());
  }

  public boolean isOff() {
    return level == AuditLevel.OFF;
  }

  /**
   * Logs a client command that was applied or rejected.
   *
   * @param zxid the zxid of the change
   */
  public void logOutcome(Protocol protocol, Submission submission, Outcome outcome, long zxid) {
    write(protocol, submission, outcome, zxid, resultName(outcome));
  }

  /**
   * Logs an applied change of a policy or of rules at every level except off, because no history
   * has the old ones. A setup is logged change by change, with the omitted ones.
   *
   * @param before the state directly before the command
   * @param after the state directly after it
   */
  public void logChange(
      Protocol protocol, Submission submission, Outcome outcome, State before, State after) {
    if (isOff() || isInternal(submission.author())) {
      return;
    }
    List<Command> commands = CommandTraversal.leaves(submission.command());
    List<Outcome> outcomes =
        outcome instanceof Outcome.MultiResult setup ? setup.results() : List.of(outcome);
    List<Identity> who = submission.author().identities();
    long session = sessionOf(submission);
    for (int i = 0; i < commands.size(); i++) {
      Command command = commands.get(i);
      String name = CommandNames.of(command);
      String result = resultName(outcomes.get(i));
      Change change = changeOf(command, before, after);
      // An omitted change may still have taken permissions, or added secret rules.
      boolean isWritten =
          result.equals(OK) || !Objects.equals(change, changeOf(command, before, before));
      boolean isLogged = change != null || level != AuditLevel.REFUSED || isDenial(result);
      if (isLogged && isWritten) {
        sink.add(new Event(protocol, who, session, name, path(command), after.zxid(), OK, change));
      }
      if (isLogged && !result.equals(OK)) {
        sink.add(new Event(protocol, who, session, name, path(command), 0, result));
      }
    }
  }

  private static @Nullable Change changeOf(Command command, State before, State after) {
    return switch (command) {
      case Command.OfPolicy policy ->
          new PolicyChange(before.policies().at(policy.path()), after.policies().at(policy.path()));
      case Command.OfRules rules ->
          new RuleChange(before.rules().at(rules.scope()), after.rules().at(rules.scope()));
      default -> null;
    };
  }

  /**
   * Logs a client command that failed without an outcome.
   *
   * @param notApplied whether it definitely had no effect
   */
  public void logFailure(Protocol protocol, Submission submission, boolean notApplied) {
    write(protocol, submission, null, 0, notApplied ? "NOTAPPLIED" : "UNKNOWN");
  }

  private void write(
      Protocol protocol,
      Submission submission,
      @Nullable Outcome outcome,
      long zxid,
      String result) {
    Command command = CommandTraversal.unguarded(submission.command());
    boolean isPurge = command instanceof Command.Purge; // logged at every level
    if (!isPurge
        && (isInternal(submission.author()) || level == AuditLevel.REFUSED && !isDenial(result))) {
      return;
    }
    if (protocol == Protocol.ETCD && isDenial(result)) {
      return; // the etcd handler logs every denied call itself, wherever it was denied
    }
    var writer =
        new EventWriter(
            protocol, submission.author().identities(), sessionOf(submission), zxid, result);
    switch (command) {
      case Command.OfKeys keys -> writer.writeKeyCommand(keys.change(), keyOutcome(outcome));
      case Command.Joint joint -> writer.writeJoint(joint, outcome);
      case Command.Multi multi -> writer.writeOperations(multi.ops(), outcome);
      case Command.Transaction transaction ->
          writer.writeOperations(
              isElseBranch(outcome) ? transaction.otherwise() : transaction.then(), outcome);
      default -> writer.writeCommand(command, outcome);
    }
  }

  private static long sessionOf(Submission submission) {
    return switch (submission.command()) {
      case Command.OpenSession open -> open.id();
      case Command.AttachSession attach -> attach.id();
      case Command.CloseSession close -> close.id();
      default -> submission.author().sessionId();
    };
  }

  /** Internal commands have no client identity. */
  private static boolean isInternal(Submission.Author author) {
    return author.identities().isEmpty() || author.equals(Submission.Author.CLUSTER);
  }

  private static @Nullable KeyOutcome keyOutcome(@Nullable Outcome outcome) {
    return outcome instanceof Outcome.OfKeys keys ? keys.outcome() : null;
  }

  private static String resultName(Outcome outcome) {
    return switch (outcome) {
      case Outcome.OfKeys(long revision, KeyOutcome.Rejected(KeyError error)) -> resultName(error);
      case Outcome.Rejected rejected -> rejected.code().name();
      case Outcome.MultiRejected several -> several.rejection().code().name();
      default -> OK;
    };
  }

  private static String resultName(KeyError error) {
    return switch (error) {
      case PERMISSION_DENIED, USER_EMPTY -> ErrorCode.NOAUTH.name();
      case INVALID_TOKEN -> ErrorCode.AUTHFAILED.name();
      default -> error.name();
    };
  }

  private static boolean isElseBranch(@Nullable Outcome outcome) {
    return outcome instanceof Outcome.MultiResult several && !several.succeeded()
        || outcome instanceof Outcome.MultiRejected failed && !failed.succeeded();
  }

  /** Writes the events of one command, and holds their common fields. */
  private final class EventWriter {
    private final Protocol protocol;
    private final List<Identity> identities;
    private final long session;
    private final long zxid;
    private final String result;

    EventWriter(
        Protocol protocol, List<Identity> identities, long session, long zxid, String result) {
      this.protocol = protocol;
      this.identities = identities;
      this.session = session;
      this.zxid = result.equals(OK) ? zxid : 0;
      this.result = result;
    }

    /** Writes one event per applied operation, or a single event for the rejected operation. */
    void writeOperations(List<Command.Op> ops, @Nullable Outcome outcome) {
      if (outcome instanceof Outcome.MultiRejected failed) {
        writeCommand(ops.get(failed.failedIndex()), failed.rejection());
        return;
      }
      List<Outcome> results =
          outcome instanceof Outcome.MultiResult several ? several.results() : List.of();
      for (int i = 0; i < Math.min(ops.size(), MAX_OPERATIONS); i++) {
        if (level == AuditLevel.ALL || !isRead(ops.get(i))) {
          writeCommand(ops.get(i), i < results.size() ? results.get(i) : null);
        }
      }
      if (ops.size() > MAX_OPERATIONS) {
        write("Multi", "and " + (ops.size() - MAX_OPERATIONS) + " more operations");
      }
    }

    /**
     * Writes a combined transaction. Its key operations follow the znode operations and are
     * rejected as a unit.
     */
    void writeJoint(Command.Joint joint, @Nullable Outcome outcome) {
      boolean isElseBranch = isElseBranch(outcome);
      List<Command.Op> znodeOps = isElseBranch ? joint.znodes().otherwise() : joint.znodes().then();
      Txn keys = joint.keys();
      var branch =
          new KeyCommand.Transact(
              new Txn(keys.compares(), isElseBranch ? keys.failure() : keys.success(), List.of()));
      if (outcome instanceof Outcome.MultiResult several) {
        writeOperations(znodeOps, outcome);
        writeKeyCommand(branch, keyOutcome(several.results().getLast()));
      } else if (!(outcome instanceof Outcome.MultiRejected failed)) {
        writeOperations(znodeOps, outcome);
        writeKeyCommand(new KeyCommand.Transact(keys), null);
      } else if (failed.failedIndex() < znodeOps.size()) {
        writeOperations(znodeOps, outcome);
      } else {
        writeKeyCommand(branch, null);
      }
    }

    void writeKeyCommand(KeyCommand command, @Nullable KeyOutcome outcome) {
      List<KeyNames.Change> changes =
          KeyNames.changes(command, outcome).stream()
              .filter(change -> logsReads() || !change.operation().equals(KeyNames.READ))
              .toList();
      for (KeyNames.Change change : changes.subList(0, Math.min(changes.size(), MAX_OPERATIONS))) {
        write(change.operation(), change.name());
      }
      if (changes.size() > MAX_OPERATIONS) {
        write("ChangeKeys", "and " + (changes.size() - MAX_OPERATIONS) + " more operations");
      }
    }

    private boolean isRead(Command.Op op) {
      return op instanceof Command.Read || op instanceof Command.Check;
    }

    void writeCommand(Command command, @Nullable Outcome outcome) {
      write(
          CommandNames.of(command),
          outcome instanceof Outcome.Created created ? created.path().toString() : path(command));
    }

    private void write(String operation, String path) {
      sink.add(new Event(protocol, identities, session, operation, path, zxid, result));
    }
  }

  private static String path(Command command) {
    if (command instanceof Command.OfRules rules
        && rules.scope() instanceof RuleScope.KeyPrefix(Bytes prefix)) {
      return KeyNames.format(KeyRange.ofPrefix(prefix));
    }
    if (command instanceof Command.PurgeKeys purge) {
      return KeyNames.format(purge.range());
    }
    ZPath path = command instanceof Command.PurgeZnodes purge ? purge.root() : command.path();
    return path == null ? "" : path.toString();
  }
}
