package io.quorate.state;

import io.quorate.state.tree.Identity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command together with its author and idempotency key.
 *
 * @param idempotencyKey identifies retries of the same request; null if the client sent none
 * @param rulesVersion the version of the rules against which the command's values were validated; 0
 *     if they were not. {@code apply} rejects a value under a newer rule.
 * @param invalidValues the indexes into {@link WrittenValue#of} of the values that violate a rule
 */
public record Submission(
    Author author,
    @Nullable IdempotencyKey idempotencyKey,
    Command command,
    long rulesVersion,
    List<Integer> invalidValues) {

  public Submission {
    invalidValues = List.copyOf(invalidValues);
  }

  /** Creates a submission that has not been validated against any rule. */
  public Submission(Author author, @Nullable IdempotencyKey idempotencyKey, Command command) {
    this(author, idempotencyKey, command, 0, List.of());
  }

  /** Returns this submission, marked as valid under the rules of {@code version}. */
  public Submission validatedAt(long version) {
    return validatedAt(version, List.of());
  }

  /**
   * Returns this submission with the result of validating it against the rules of {@code version}.
   */
  public Submission validatedAt(long version, List<Integer> invalid) {
    return new Submission(author, idempotencyKey, command, version, invalid);
  }

  /** Whether the command replicates another cluster's writes, to which no rule applies here. */
  public boolean isReplicated() {
    return command instanceof Command.KeySteps
        || command instanceof Command.Migrate
        || isMirrorUpdate();
  }

  /** Whether the command changes a mirrored subtree together with the mirror's position. */
  boolean isMirrorUpdate() {
    return command instanceof Command.Multi multi
        && !multi.ops().isEmpty()
        && author.identities().contains(Identity.SUPER)
        && multi.ops().getFirst().path().equals(MirroredTree.MIRROR);
  }

  public static Submission of(Author author, Command command) {
    return new Submission(author, null, command);
  }

  /**
   * The client or member that submits a command.
   *
   * @param sessionId the session on whose behalf the command runs, or 0
   * @param generation the generation that the session must still have, or {@link #ANY_GENERATION}
   * @param identities all authenticated identities; {@code world} is implicit
   * @param defaultAcl the ACL of a write that names none
   */
  public record Author(
      long sessionId, long generation, List<Identity> identities, DefaultAcl defaultAcl) {
    public static final long ANY_GENERATION = -1;

    /** An anonymous client. */
    public static final Author ANYONE = new Author(0, ANY_GENERATION, List.of());

    /** The cluster itself, as the author of the leader's own proposals. */
    public static final Author CLUSTER = new Author(0, ANY_GENERATION, List.of(Identity.SUPER));

    public Author {
      identities = List.copyOf(identities);
    }

    public Author(long sessionId, long generation, List<Identity> identities) {
      this(sessionId, generation, identities, DefaultAcl.OPEN);
    }

    /** Only the ZooKeeper protocol ties a write to one connection of its session. */
    public boolean isZooKeeperClient() {
      return generation != ANY_GENERATION;
    }
  }

  /** The member's {@code quorate.default-acl}, as far as it applies to an author. */
  public enum DefaultAcl {
    OPEN,
    /** May be appended to the log only from {@link FormatLevel#CLAIMED_CONTAINERS}. */
    CREATOR
  }

  /**
   * An idempotency key.
   *
   * @param scope the namespace of the client that owns the key
   * @param key at most 256 characters
   * @param fingerprint the fingerprint of the request's operations and data
   */
  public record IdempotencyKey(String scope, String key, String fingerprint) {
    /** No header can contain it, so a client cannot send the key of a step. */
    static final char STEP_SEPARATOR = '\n';

    /** Returns the key for a further command of the same request, counted from 1. */
    public IdempotencyKey forStep(int step) {
      return new IdempotencyKey(scope, key + STEP_SEPARATOR + step, fingerprint);
    }
  }
}
