package io.quorate.state.codec;

import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.Precondition;
import io.quorate.state.SetupScope;
import io.quorate.state.Submission;
import io.quorate.state.Submission.DefaultAcl;
import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.RuleCodec;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.DigestFunction;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Encodes submissions and their commands for the Raft log. The type tags are persisted: add new
 * ones, but never change or reuse one.
 */
final class CommandCodec {
  private static final int SESSION = 1;
  private static final int GENERATION = 2;
  private static final int IDEMPOTENCY_KEY = 4;
  private static final int RULES_VERSION = 8;
  private static final int CREATOR_ACL = 16;

  private CommandCodec() {}

  static void write(ByteWriter out, Submission submission) {
    Submission.Author author = submission.author();
    Submission.IdempotencyKey key = submission.idempotencyKey();
    boolean anyGeneration = author.generation() == Submission.Author.ANY_GENERATION;
    out.writeByte(
        (author.sessionId() == 0 ? 0 : SESSION)
            | (anyGeneration ? 0 : GENERATION)
            | (key == null ? 0 : IDEMPOTENCY_KEY)
            | (submission.rulesVersion() == 0 ? 0 : RULES_VERSION)
            | (author.defaultAcl() == DefaultAcl.OPEN ? 0 : CREATOR_ACL));
    if (author.sessionId() != 0) {
      out.writeFixed64(author.sessionId());
    }
    if (!anyGeneration) {
      out.writeSigned(author.generation());
    }
    out.writeVarint(author.identities().size());
    for (Identity identity : author.identities()) {
      ValueCodec.write(out, identity);
    }
    if (key != null) {
      write(out, key);
    }
    if (submission.rulesVersion() != 0) {
      out.writeSigned(submission.rulesVersion()).writeVarint(submission.invalidValues().size());
      submission.invalidValues().forEach(out::writeVarint);
    }
    write(out, submission.command());
  }

  static Submission readSubmission(ByteReader in) throws MalformedException {
    int flags = in.readByte();
    if (flags > (SESSION | GENERATION | IDEMPOTENCY_KEY | RULES_VERSION | CREATOR_ACL)) {
      throw new MalformedException("unknown flags " + flags);
    }
    long sessionId = (flags & SESSION) == 0 ? 0 : in.readFixed64();
    long generation =
        (flags & GENERATION) == 0 ? Submission.Author.ANY_GENERATION : in.readSigned();
    int count = in.readCount();
    var identities = new ArrayList<Identity>(count);
    for (int i = 0; i < count; i++) {
      identities.add(ValueCodec.readIdentity(in));
    }
    Submission.IdempotencyKey key = (flags & IDEMPOTENCY_KEY) == 0 ? null : readIdempotencyKey(in);
    long rulesVersion = (flags & RULES_VERSION) == 0 ? 0 : in.readSigned();
    List<Integer> invalidValues = (flags & RULES_VERSION) == 0 ? List.of() : readIndexes(in);
    DefaultAcl defaultAcl = (flags & CREATOR_ACL) == 0 ? DefaultAcl.OPEN : DefaultAcl.CREATOR;
    var author =
        (flags & ~RULES_VERSION) == 0 && count == 0
            ? Submission.Author.ANYONE
            : new Submission.Author(sessionId, generation, identities, defaultAcl);
    return new Submission(author, key, readCommand(in), rulesVersion, invalidValues);
  }

  private static List<Integer> readIndexes(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var indexes = new ArrayList<Integer>(count);
    for (int i = 0; i < count; i++) {
      indexes.add(in.readNonNegativeInt());
    }
    return indexes;
  }

  static void write(ByteWriter out, Submission.IdempotencyKey key) {
    out.writeString(key.scope()).writeString(key.key()).writeString(key.fingerprint());
  }

  static Submission.IdempotencyKey readIdempotencyKey(ByteReader in) throws MalformedException {
    return new Submission.IdempotencyKey(in.readString(), in.readString(), in.readString());
  }

  private static void write(ByteWriter out, Command command) {
    switch (command) {
      case Command.Op op -> write(out, op);
      case Command.Multi multi -> writeAll(out.writeByte(20), multi.ops());
      case Command.Transaction transaction -> {
        writeConditions(out.writeByte(21), transaction.conditions());
        writeAll(out, transaction.then());
        writeAll(out, transaction.otherwise());
      }
      case Command.OpenSession open -> {
        out.writeByte(open.maxTimeoutMs() == 0 ? 30 : 59)
            .writeFixed64(open.id())
            .writeBytes(open.passwordHash())
            .writeSigned(open.timeoutMs())
            .writeSigned(open.member());
        if (open.maxTimeoutMs() != 0) {
          out.writeSigned(open.maxTimeoutMs());
        }
      }
      case Command.AttachSession attach ->
          out.writeByte(31)
              .writeFixed64(attach.id())
              .writeBytes(attach.passwordHash())
              .writeSigned(attach.timeoutMs())
              .writeSigned(attach.member());
      case Command.CloseSession close -> out.writeByte(32).writeFixed64(close.id());
      case Command.ExpireSession expire ->
          out.writeByte(33)
              .writeFixed64(expire.id())
              .writeSigned(expire.generation())
              .writeSigned(expire.term());
      case Command.Reap reap -> ValueCodec.write(out.writeByte(34), reap.path());
      case Command.Configure configure ->
          PreconditionCodec.write(out.writeByte(35), configure.settings());
      case Command.NewTerm term ->
          out.writeByte(36).writeSigned(term.term()).writeSigned(term.leaderId());
      case Command.Fence fence ->
          out.writeByte(37)
              .writeSigned(fence.member())
              .writeSigned(fence.boot())
              .writeSigned(fence.next());
      case Command.RaiseLevel raise -> out.writeByte(39).writeVarint(raise.level());
      case Command.SetPolicy set -> {
        ValueCodec.write(out.writeByte(40), set.grants());
        ValueCodec.write(out, set.path());
      }
      case Command.ChangeGrants change -> {
        ValueCodec.write(out.writeByte(97), change.added());
        ValueCodec.write(out, change.revoked());
        ValueCodec.write(out, change.path());
      }
      case Command.RemovePolicy remove -> ValueCodec.write(out.writeByte(41), remove.path());
      case Command.SetRules set -> {
        writeCondition(out, set);
        RuleCodec.write(out.writeByte(90), set.scope());
        RuleCodec.write(out, set.rules());
      }
      case Command.RemoveRules remove -> {
        writeCondition(out, remove);
        RuleCodec.write(out.writeByte(91), remove.scope());
      }
      case Command.ApplySetup setup -> writeSetup(out.writeByte(110), setup);
      case Command.Promote promote ->
          write(out.writeByte(95).writeSigned(promote.minZxid()), promote.removal());
      case Command.PurgeZnodes purge -> ValueCodec.write(out.writeByte(92), purge.root());
      case Command.PurgeKeys(KeyRange range) ->
          out.writeByte(93).writeBytes(range.from()).writeBytes(range.end().orElse(null));
      case Command.Audit audit -> {
        audit.keyMetadata().ifPresent(digest -> out.writeByte(84).writeFixed64(digest));
        out.writeByte(audit.function() == DigestFunction.FIRST ? 38 : 42)
            .writeSigned(audit.zxid())
            .writeFixed64(audit.digest().high())
            .writeFixed64(audit.digest().low());
      }
      case Command.KeySteps steps -> {
        writeAll(out.writeByte(83), steps.znodes());
        KeyStepCodec.writeAll(out, steps.steps());
      }
      case Command.Joint joint -> {
        write(out.writeByte(63), joint.znodes());
        KeyCodec.write(out, joint.keys());
      }
      case Command.OfKeys keys -> KeyCodec.write(out.writeByte(62), keys.change());
      case Command.Migrate migrate -> MigrationCodec.write(out.writeByte(60), migrate.step());
      case Command.Guarded guarded -> {
        writeConditions(out.writeByte(50), guarded.conditions());
        write(out, guarded.command());
      }
      case Command.Enter enter -> {
        ValueCodec.write(out.writeByte(51), enter.lockPath());
        out.writeByte(tagOf(enter.mode().kind()))
            .writeVarint(enter.mode().limit())
            .writeBytes(enter.data())
            .writeNullableString(enter.contentType())
            .writeByte(enter.waitMode() == Command.WaitMode.WAITS ? 1 : 0);
      }
      case Command.EnterOnce enter -> {
        ValueCodec.write(out.writeByte(61), enter.lockPath());
        out.writeBytes(enter.owner()).writeSigned(enter.periodMs());
      }
      case Command.Leave leave -> ValueCodec.write(out.writeByte(52), leave.lockPath());
      case Command.Meet meet -> {
        ValueCodec.write(out.writeByte(53), meet.lockPath());
        out.writeVarint(meet.parties());
      }
      case Command.AddItem add -> {
        ValueCodec.write(out.writeByte(54), add.queue());
        out.writeBytes(add.data())
            .writeNullableString(add.contentType())
            .writeByte(add.priority())
            .writeSigned(add.delayMs());
      }
      case Command.TakeItems take -> {
        ValueCodec.write(out.writeByte(55), take.queue());
        out.writeVarint(take.count()).writeSigned(take.leaseMs());
      }
      case Command.Lend lend -> {
        ValueCodec.write(out.writeByte(56), lend.queue());
        out.writeString(lend.item()).writeSigned(lend.fencingToken()).writeSigned(lend.leaseMs());
      }
      case Command.ReturnItem item -> {
        ValueCodec.write(out.writeByte(96), item.queue());
        out.writeString(item.item()).writeSigned(item.fencingToken());
      }
      case Command.Requeue requeue -> {
        ValueCodec.write(out.writeByte(98), requeue.queue());
        ValueCodec.write(out, requeue.destination());
        out.writeSigned(requeue.untilZxid()).writeVarint(requeue.items().size());
        requeue.items().forEach(out::writeString);
      }
      case Command.EndLease end -> ValueCodec.write(out.writeByte(57), end.item());
      case Command.SetQueue set -> {
        ValueCodec.write(out.writeByte(58), set.queue());
        out.writeVarint(set.maxAttempts())
            .writeNullableString(
                set.deadLetterQueue() == null ? null : set.deadLetterQueue().toString())
            .writeVarint(set.maxItems());
      }
    }
  }

  private static void writeSetup(ByteWriter out, Command.ApplySetup setup) {
    out.writeVarint(setup.scope().roots().size());
    setup.scope().roots().forEach(root -> ValueCodec.write(out, root));
    for (List<? extends Command> changes :
        List.of(setup.policies(), setup.rules(), setup.folders(), setup.queues())) {
      out.writeVarint(changes.size());
      changes.forEach(change -> write(out, change));
    }
    out.writeVarint(setup.withheld().size());
    setup.withheld().forEach(index -> out.writeSigned(index));
    out.writeFixed64(setup.expectedHash());
    out.writeByte(setup.mode() == Command.SetupMode.REVOKING ? 1 : 0);
  }

  private static void writeCondition(ByteWriter out, Command.OfRules change) {
    if (!change.precondition().equals(Precondition.NONE)) {
      PreconditionCodec.write(out.writeByte(94), change.precondition());
    }
  }

  private static void writeConditions(ByteWriter out, List<Command.Condition> conditions) {
    out.writeVarint(conditions.size());
    for (Command.Condition condition : conditions) {
      ValueCodec.write(out, condition.path());
      PreconditionCodec.write(out, condition.precondition());
    }
  }

  private static int tagOf(LockNode.Kind kind) {
    return switch (kind) {
      case LOCK -> 1;
      case READ -> 2;
      case WRITE -> 3;
      case PERMIT -> 4;
      case LATCH -> 5;
      case MEMBER -> 6;
      case PARTY -> 7;
    };
  }

  private static LockNode.Mode readLockMode(ByteReader in) throws MalformedException {
    int tag = in.readByte();
    int limit = in.readNonNegativeInt();
    for (LockNode.Kind kind : LockNode.Kind.values()) {
      if (tagOf(kind) == tag) {
        try {
          return new LockNode.Mode(kind, limit);
        } catch (IllegalArgumentException e) {
          throw new MalformedException(String.valueOf(e.getMessage()));
        }
      }
    }
    throw new MalformedException("unknown lock node kind " + tag);
  }

  private static void write(ByteWriter out, Command.Op op) {
    switch (op) {
      case Command.Create create -> {
        ValueCodec.write(out.writeByte(1), create.parent());
        out.writeString(create.name())
            .writeByte(create.naming() == Command.Naming.SEQUENTIAL ? 1 : 0)
            .writeBytes(create.data())
            .writeNullableString(create.contentType());
        ValueCodec.writeRequested(out, create.acl());
        ValueCodec.write(out, create.lifetime());
        write(out, create.parents());
      }
      case Command.Put put -> {
        out.writeByte(put.lifetimeScope() == Command.LifetimeScope.NEW_ZNODE ? 2 : 16);
        ValueCodec.write(out, put.path());
        out.writeBytes(put.data()).writeNullableString(put.contentType());
        PreconditionCodec.write(out, put.precondition());
        ValueCodec.writeRequested(out, put.acl());
        ValueCodec.write(out, put.lifetime());
        write(out, put.parents());
      }
      case Command.SetData set -> {
        ValueCodec.write(out.writeByte(3), set.path());
        out.writeBytes(set.data()).writeNullableString(set.contentType());
        PreconditionCodec.write(out, set.precondition());
      }
      case Command.Delete delete -> {
        ValueCodec.write(out.writeByte(4), delete.path());
        PreconditionCodec.write(out, delete.precondition());
      }
      case Command.DeleteTree delete -> {
        ValueCodec.write(out.writeByte(5), delete.path());
        PreconditionCodec.write(out, delete.precondition());
      }
      case Command.SetAcl set -> {
        ValueCodec.write(out.writeByte(set.recursive() ? 111 : 6), set.path());
        ValueCodec.write(out, set.acl());
        PreconditionCodec.write(out, set.precondition());
      }
      case Command.Check check -> {
        ValueCodec.write(out.writeByte(7), check.path());
        out.writeSigned(check.version());
      }
      case Command.Read read -> ValueCodec.write(out.writeByte(8), read.path());
      case Command.SetLifetime set -> {
        ValueCodec.write(out.writeByte(19), set.path());
        ValueCodec.write(out, set.lifetime());
      }
      case Command.Done done -> {
        ValueCodec.write(out.writeByte(12), done.queue());
        out.writeString(done.item()).writeSigned(done.fencingToken());
      }
      case Command.Count count -> {
        ValueCodec.write(out.writeByte(13), count.path());
        out.writeSigned(count.amount()).writeByte(count.mode() == Command.CountMode.SET ? 1 : 0);
      }
      case Command.Advance advance -> {
        ValueCodec.write(out.writeByte(14), advance.path());
        out.writeSigned(advance.creations());
      }
      case Command.Sequence sequence -> {
        ValueCodec.write(out.writeByte(15), sequence.path());
        out.writeSigned(sequence.next());
      }
    }
  }

  private static void write(ByteWriter out, Command.Parents parents) {
    out.writeByte(
        switch (parents) {
          case REQUIRED -> 0;
          case CREATED -> 1;
          case OWNED -> 2;
          case PROTECTIVE -> 3;
          case OPEN -> 4;
        });
  }

  private static void writeAll(ByteWriter out, List<Command.Op> ops) {
    out.writeVarint(ops.size());
    for (Command.Op op : ops) {
      write(out, op);
    }
  }

  private static Command readCommand(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 20 -> new Command.Multi(readOps(in));
      case 21 -> new Command.Transaction(readConditions(in), readOps(in), readOps(in));
      case 30 ->
          new Command.OpenSession(
              in.readFixed64(),
              ValueCodec.readRequiredBytes(in),
              in.readSignedInt(),
              in.readSignedInt());
      case 31 ->
          new Command.AttachSession(
              in.readFixed64(),
              ValueCodec.readRequiredBytes(in),
              in.readSignedInt(),
              in.readSignedInt());
      case 32 -> new Command.CloseSession(in.readFixed64());
      case 33 -> new Command.ExpireSession(in.readFixed64(), in.readSigned(), in.readSigned());
      case 34 -> new Command.Reap(ValueCodec.readPath(in));
      case 35 -> new Command.Configure(PreconditionCodec.readSettings(in));
      case 36 -> new Command.NewTerm(in.readSigned(), in.readSignedInt());
      case 37 -> new Command.Fence(in.readSignedInt(), in.readSigned(), in.readSigned());
      case 38 -> readConsistencyCheck(DigestFunction.FIRST, in);
      case 42 -> readConsistencyCheck(DigestFunction.XXH3, in);
      case 39 -> new Command.RaiseLevel(in.readNonNegativeInt());
      case 50 -> new Command.Guarded(readConditions(in), readCommand(in));
      case 51 ->
          new Command.Enter(
              ValueCodec.readPath(in),
              readLockMode(in),
              in.readBytes(),
              in.readNullableString(),
              in.readBoolean() ? Command.WaitMode.WAITS : Command.WaitMode.NONE);
      case 52 -> new Command.Leave(ValueCodec.readPath(in));
      case 53 -> new Command.Meet(ValueCodec.readPath(in), in.readNonNegativeInt());
      case 54 ->
          new Command.AddItem(
              ValueCodec.readPath(in),
              ValueCodec.readRequiredBytes(in),
              in.readNullableString(),
              in.readByte(),
              in.readSigned());
      case 55 ->
          new Command.TakeItems(ValueCodec.readPath(in), in.readNonNegativeInt(), in.readSigned());
      case 56 ->
          new Command.Lend(
              ValueCodec.readPath(in), in.readString(), in.readSigned(), in.readSigned());
      case 96 -> new Command.ReturnItem(ValueCodec.readPath(in), in.readString(), in.readSigned());
      case 98 -> readRequeue(in);
      case 57 -> new Command.EndLease(ValueCodec.readPath(in));
      case 58 ->
          new Command.SetQueue(
              ValueCodec.readPath(in),
              in.readNonNegativeInt(),
              in.readBoolean() ? ValueCodec.readPath(in) : null,
              in.readNonNegativeInt());
      case 59 ->
          new Command.OpenSession(
              in.readFixed64(),
              ValueCodec.readRequiredBytes(in),
              in.readSignedInt(),
              in.readSignedInt(),
              in.readSignedInt());
      case 60 -> new Command.Migrate(MigrationCodec.readStep(in));
      case 63 -> {
        if (!(readCommand(in) instanceof Command.Transaction znodes)) {
          throw new MalformedException("the znode part of a joint command is not a transaction");
        }
        yield new Command.Joint(znodes, KeyCodec.readTxn(in));
      }
      case 83 -> new Command.KeySteps(readOps(in), KeyStepCodec.readSteps(in));
      case 84 -> {
        OptionalLong keyMetadata = OptionalLong.of(in.readFixed64());
        if (!(readCommand(in) instanceof Command.Audit audit)) {
          throw new MalformedException(
              "a lease and user digest is not followed by a consistency check");
        }
        yield new Command.Audit(audit.zxid(), audit.function(), audit.digest(), keyMetadata);
      }
      case 62 -> new Command.OfKeys(KeyCodec.readCommand(in));
      case 61 -> new Command.EnterOnce(ValueCodec.readPath(in), in.readBytes(), in.readSigned());
      case 40 -> {
        Acl grants =
            ValueCodec.readAcl(in); // never the last field: an empty ACL would look truncated
        yield new Command.SetPolicy(ValueCodec.readPath(in), grants);
      }
      case 97 -> {
        Acl added = ValueCodec.readAcl(in);
        Acl revoked = ValueCodec.readAcl(in);
        yield new Command.ChangeGrants(ValueCodec.readPath(in), added, revoked);
      }
      case 41 -> new Command.RemovePolicy(ValueCodec.readPath(in));
      case 90 -> {
        RuleScope scope = RuleCodec.readScope(in);
        yield new Command.SetRules(scope, RuleCodec.readList(scope, in));
      }
      case 91 -> new Command.RemoveRules(RuleCodec.readScope(in));
      case 94 -> {
        Precondition precondition = PreconditionCodec.readPrecondition(in);
        yield switch (readCommand(in)) {
          case Command.SetRules set -> new Command.SetRules(set.scope(), set.rules(), precondition);
          case Command.RemoveRules remove -> new Command.RemoveRules(remove.scope(), precondition);
          default ->
              throw new MalformedException("a precondition is not followed by a rule change");
        };
      }
      case 110 -> readSetup(in);
      case 95 -> new Command.Promote(in.readSigned(), readCommand(in));
      case 92 -> new Command.PurgeZnodes(ValueCodec.readPath(in));
      case 93 ->
          new Command.PurgeKeys(
              new KeyRange(ValueCodec.readRequiredBytes(in), Optional.ofNullable(in.readBytes())));
      default -> readOp(kind, in);
    };
  }

  private static Command readSetup(ByteReader in) throws MalformedException {
    var roots = new ArrayList<ZPath>();
    for (int left = in.readCount(); left > 0; left--) {
      roots.add(ValueCodec.readPath(in));
    }
    List<Command.OfPolicy> policies = readChanges(in, Command.OfPolicy.class);
    List<Command.OfRules> rules = readChanges(in, Command.OfRules.class);
    List<Command.Create> folders = readChanges(in, Command.Create.class);
    List<Command.SetQueue> queues = readChanges(in, Command.SetQueue.class);
    var withheld = new ArrayList<Integer>();
    for (int left = in.readCount(); left > 0; left--) {
      long index = in.readSigned();
      if (index < 0 || index >= policies.size() + rules.size() + folders.size() + queues.size()) {
        throw new MalformedException("a setup withholds a change that it lacks");
      }
      withheld.add((int) index);
    }
    long hash = in.readFixed64();
    var mode = in.readBoolean() ? Command.SetupMode.REVOKING : Command.SetupMode.STRICT;
    return new Command.ApplySetup(
        new SetupScope(roots), hash, mode, policies, rules, folders, queues, withheld);
  }

  private static <C> List<C> readChanges(ByteReader in, Class<C> kind) throws MalformedException {
    var changes = new ArrayList<C>();
    for (int left = in.readCount(); left > 0; left--) {
      Command change = readCommand(in);
      if (!kind.isInstance(change)) {
        throw new MalformedException("a setup has a change of the wrong kind");
      }
      changes.add(kind.cast(change));
    }
    return changes;
  }

  private static Command.Op readOp(int kind, ByteReader in) throws MalformedException {
    return switch (kind) {
      case 1 ->
          new Command.Create(
              ValueCodec.readPath(in),
              in.readString(),
              in.readBoolean() ? Command.Naming.SEQUENTIAL : Command.Naming.EXACT,
              in.readBytes(),
              in.readNullableString(),
              ValueCodec.readRequestedAcl(in),
              ValueCodec.readLifetime(in),
              readParents(in));
      case 2, 16 ->
          new Command.Put(
              ValueCodec.readPath(in),
              ValueCodec.readRequiredBytes(in),
              in.readNullableString(),
              PreconditionCodec.readPrecondition(in),
              ValueCodec.readRequestedAcl(in),
              ValueCodec.readLifetime(in),
              readParents(in),
              kind == 2 ? Command.LifetimeScope.NEW_ZNODE : Command.LifetimeScope.ANY_ZNODE);
      case 3 ->
          new Command.SetData(
              ValueCodec.readPath(in),
              in.readBytes(),
              in.readNullableString(),
              PreconditionCodec.readPrecondition(in));
      case 4 -> new Command.Delete(ValueCodec.readPath(in), PreconditionCodec.readPrecondition(in));
      case 5 ->
          new Command.DeleteTree(ValueCodec.readPath(in), PreconditionCodec.readPrecondition(in));
      case 6, 111 ->
          new Command.SetAcl(
              ValueCodec.readPath(in),
              ValueCodec.readAcl(in),
              PreconditionCodec.readPrecondition(in),
              kind == 111);
      case 7 -> new Command.Check(ValueCodec.readPath(in), in.readSignedInt());
      case 8 -> new Command.Read(ValueCodec.readPath(in));
      case 12 -> new Command.Done(ValueCodec.readPath(in), in.readString(), in.readSigned());
      case 13 ->
          new Command.Count(
              ValueCodec.readPath(in),
              in.readSigned(),
              in.readBoolean() ? Command.CountMode.SET : Command.CountMode.ADD);
      case 14 -> new Command.Advance(ValueCodec.readPath(in), in.readSignedInt());
      case 15 -> new Command.Sequence(ValueCodec.readPath(in), in.readSignedInt());
      case 19 -> new Command.SetLifetime(ValueCodec.readPath(in), ValueCodec.readLifetime(in));
      default -> throw new MalformedException("unknown command " + kind);
    };
  }

  private static Command.Parents readParents(ByteReader in) throws MalformedException {
    int parents = in.readByte();
    return switch (parents) {
      case 0 -> Command.Parents.REQUIRED;
      case 1 -> Command.Parents.CREATED;
      case 2 -> Command.Parents.OWNED;
      case 3 -> Command.Parents.PROTECTIVE;
      case 4 -> Command.Parents.OPEN;
      default -> throw new MalformedException("unknown parent creation mode " + parents);
    };
  }

  private static List<Command.Op> readOps(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var ops = new ArrayList<Command.Op>(count);
    for (int i = 0; i < count; i++) {
      ops.add(readOp(in.readByte(), in));
    }
    return ops;
  }

  private static Command.Audit readConsistencyCheck(DigestFunction function, ByteReader in)
      throws MalformedException {
    return new Command.Audit(
        in.readSigned(), function, new Digest(in.readFixed64(), in.readFixed64()));
  }

  private static List<Command.Condition> readConditions(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var conditions = new ArrayList<Command.Condition>(count);
    for (int i = 0; i < count; i++) {
      conditions.add(
          new Command.Condition(ValueCodec.readPath(in), PreconditionCodec.readPrecondition(in)));
    }
    return conditions;
  }

  private static Command readRequeue(ByteReader in) throws MalformedException {
    ZPath queue = ValueCodec.readPath(in);
    ZPath destination = ValueCodec.readPath(in);
    long untilZxid = in.readSigned();
    var items = new ArrayList<String>();
    for (int remaining = in.readNonNegativeInt(); remaining > 0; remaining--) {
      String name = in.readString();
      if (!ItemQueue.isItemName(name)) {
        throw new MalformedException("a requeued item has an invalid name");
      }
      items.add(name);
    }
    return new Command.Requeue(queue, destination, items, untilZxid);
  }
}
