package io.quorate.state.codec;

import io.quorate.state.EtcdMigration;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Op;
import io.quorate.state.Migration.Step;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the state and the steps of a {@link Migration}. As in {@link CommandCodec}, the type tags
 * are persisted and must never change.
 */
final class MigrationCodec {
  private static final List<Migration.Stage> STAGES =
      List.of(
          Migration.Stage.NONE,
          Migration.Stage.COPYING,
          Migration.Stage.FOLLOWING,
          Migration.Stage.TAKING_OVER,
          Migration.Stage.DONE,
          Migration.Stage.LEAVING,
          Migration.Stage.ABANDONED);
  private static final List<Migration.DigestCheck> PROOFS =
      List.of(
          Migration.DigestCheck.UNKNOWN,
          Migration.DigestCheck.EQUAL,
          Migration.DigestCheck.DIFFERENT);

  private MigrationCodec() {}

  static void write(ByteWriter out, Step step) {
    switch (step) {
      case Step.Start start -> write(out.writeByte(1), start.source());
      case Step.BeginSnapshot copy ->
          out.writeByte(2).writeVarint(copy.attempt()).writeFixed64(copy.zxid());
      case Step.SnapshotPart part -> {
        out.writeByte(3).writeVarint(part.attempt()).writeVarint(part.number());
        write(out, part.sessions());
        out.writeVarint(part.nodes().size());
        var znodes = new ByteWriter(128 * part.nodes().size());
        for (Migration.Node node : part.nodes()) {
          ValueCodec.write(znodes, node.path());
          ValueCodec.write(znodes, node.node());
        }
        out.writeVarint(znodes.size()).writeRaw(znodes.toArray());
      }
      case Step.Replay replay -> {
        out.writeByte(4).writeVarint(replay.attempt()).writeFixed64(replay.previousZxid());
        write(out, replay.txn());
      }
      case Step.InstallSnapshot show ->
          out.writeByte(5).writeVarint(show.attempt()).writeVarint(show.parts());
      case Step.BeginCutover takeOver ->
          out.writeByte(6).writeByte(takeOver.allowUnverified() ? 1 : 0);
      case Step.Finish finish -> {
        out.writeByte(7).writeFixed64(finish.lastZxid()).writeSigned(finish.downtimeMs());
        write(out, finish.sessions());
      }
      case Step.Abandon abandon -> out.writeByte(8);
      case Step.Leave leave -> out.writeByte(9);
      case Step.OfEtcd etcd -> EtcdMigrationCodec.write(out.writeByte(10), etcd.step());
    }
  }

  static Step readStep(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> new Step.Start(readSource(in));
      case 2 -> new Step.BeginSnapshot(in.readNonNegativeInt(), in.readFixed64());
      case 3 ->
          new Step.SnapshotPart(
              in.readNonNegativeInt(), in.readNonNegativeInt(), readSessions(in), readNodes(in));
      case 4 -> new Step.Replay(in.readNonNegativeInt(), in.readFixed64(), readTxn(in));
      case 5 -> new Step.InstallSnapshot(in.readNonNegativeInt(), in.readNonNegativeInt());
      case 6 -> new Step.BeginCutover(in.readBoolean());
      case 7 -> new Step.Finish(in.readFixed64(), in.readSigned(), readSessions(in));
      case 8 -> new Step.Abandon();
      case 9 -> new Step.Leave();
      case 10 -> new Step.OfEtcd(EtcdMigrationCodec.readStep(in));
      default -> throw new MalformedException("unknown migration step " + kind);
    };
  }

  private static List<Migration.Node> readNodes(ByteReader in) throws MalformedException {
    int count = in.readNonNegativeInt();
    ByteReader bytes = in.readSlice();
    var znodes = new ValueCodec.ZnodeReader();
    var nodes = new ArrayList<Migration.Node>();
    for (int i = 0; i < count; i++) {
      nodes.add(new Migration.Node(ValueCodec.readPath(bytes), znodes.read(bytes)));
    }
    bytes.expectEnd();
    return nodes;
  }

  static void write(ByteWriter out, Migration.Source source) {
    out.writeString(source.clients())
        .writeString(source.quorum())
        .writeByte(source.tls() ? 1 : 0)
        .writeString(source.user())
        .writeString(source.password());
  }

  static Migration.Source readSource(ByteReader in) throws MalformedException {
    return new Migration.Source(
        in.readString(), in.readString(), in.readBoolean(), in.readString(), in.readString());
  }

  private static void write(ByteWriter out, List<Session> sessions) {
    out.writeVarint(sessions.size());
    for (Session session : sessions) {
      out.writeFixed64(session.id());
      CheckpointCodec.write(out, session);
    }
  }

  private static List<Session> readSessions(ByteReader in) throws MalformedException {
    int count = in.readCount();
    var sessions = new ArrayList<Session>(count);
    for (int i = 0; i < count; i++) {
      sessions.add(CheckpointCodec.readSession(in.readFixed64(), in));
    }
    return sessions;
  }

  private static void write(ByteWriter out, Migration.Txn txn) {
    out.writeFixed64(txn.zxid())
        .writeSigned(txn.timeMs())
        .writeFixed64(txn.sessionId())
        .writeSigned(txn.cxid());
    Long digest = txn.digest();
    out.writeByte(digest == null ? 0 : 1);
    if (digest != null) {
      out.writeFixed64(digest);
    }
    out.writeVarint(txn.ops().size());
    for (Op op : txn.ops()) {
      write(out, op);
    }
  }

  private static Migration.Txn readTxn(ByteReader in) throws MalformedException {
    long zxid = in.readFixed64();
    long timeMs = in.readSigned();
    long sessionId = in.readFixed64();
    int cxid = in.readSignedInt();
    Long digest = in.readBoolean() ? in.readFixed64() : null;
    int count = in.readCount();
    var ops = new ArrayList<Op>(count);
    for (int i = 0; i < count; i++) {
      ops.add(readOp(in));
    }
    return new Migration.Txn(zxid, timeMs, sessionId, cxid, ops, digest);
  }

  private static void write(ByteWriter out, Op op) {
    switch (op) {
      case Op.Create create -> {
        ValueCodec.write(out.writeByte(1), create.acl());
        ValueCodec.write(out, create.path());
        out.writeBytes(create.data());
        ValueCodec.write(out, create.lifetime());
        out.writeSigned(create.parentCreations());
      }
      case Op.Delete delete -> ValueCodec.write(out.writeByte(2), delete.path());
      case Op.SetData set -> {
        ValueCodec.write(out.writeByte(3), set.path());
        out.writeBytes(set.data()).writeSigned(set.version());
      }
      case Op.SetAcl set -> {
        ValueCodec.write(out.writeByte(4), set.acl());
        ValueCodec.write(out, set.path());
        out.writeSigned(set.aversion());
      }
      case Op.OpenSession open ->
          out.writeByte(5).writeBytes(open.passwordHash()).writeSigned(open.timeoutMs());
      case Op.CloseSession close -> out.writeByte(6);
      case Op.Checked checked -> out.writeByte(7);
      case Op.Failed failed -> out.writeByte(8).writeSigned(failed.error());
    }
  }

  private static Op readOp(ByteReader in) throws MalformedException {
    int kind = in.readByte();
    return switch (kind) {
      case 1 -> {
        Acl acl = ValueCodec.readAcl(in);
        yield new Op.Create(
            ValueCodec.readPath(in),
            in.readBytes(),
            acl,
            ValueCodec.readLifetime(in),
            in.readSignedInt());
      }
      case 2 -> new Op.Delete(ValueCodec.readPath(in));
      case 3 -> new Op.SetData(ValueCodec.readPath(in), in.readBytes(), in.readSignedInt());
      case 4 -> {
        Acl acl = ValueCodec.readAcl(in);
        yield new Op.SetAcl(ValueCodec.readPath(in), acl, in.readSignedInt());
      }
      case 5 -> new Op.OpenSession(ValueCodec.readRequiredBytes(in), in.readSignedInt());
      case 6 -> new Op.CloseSession();
      case 7 -> new Op.Checked();
      case 8 -> new Op.Failed(in.readSignedInt());
      default -> throw new MalformedException("unknown ZooKeeper transaction operation " + kind);
    };
  }

  /**
   * Writes the migration state without the znodes and sessions of the incoming snapshot, which a
   * checkpoint stores in its maps.
   */
  static void write(ByteWriter out, Migration migration) {
    out.writeByte(STAGES.indexOf(migration.stage()));
    write(out, migration.source());
    out.writeVarint(migration.attempt())
        .writeVarint(migration.parts())
        .writeVarint(migration.replacements())
        .writeFixed64(migration.digest())
        .writeByte(PROOFS.indexOf(migration.digestCheck()))
        .writeSigned(migration.downtimeMs());
    State copy = migration.pendingSnapshot();
    out.writeByte(copy == null ? 0 : 1);
    if (copy != null) {
      Digest digest = copy.tree().digest();
      out.writeFixed64(copy.zxid())
          .writeFixed64(copy.migration().digest())
          .writeByte(PROOFS.indexOf(copy.migration().digestCheck()))
          .writeFixed64(digest.high())
          .writeFixed64(digest.low())
          .writeVarint(copy.sessions().size());
    }
    EtcdMigration etcd = migration.etcd();
    if (etcd != null) { // only at format level 5 and above
      EtcdMigrationCodec.write(out, etcd);
    }
  }

  static Migration readMigration(
      ByteReader in, ZnodeTree migrationTree, ZooVector<Long, Session> migrationSessions, int level)
      throws MalformedException {
    Migration.Stage stage = readEnum(STAGES, in);
    Migration.Source source = readSource(in);
    int attempt = in.readNonNegativeInt();
    int parts = in.readNonNegativeInt();
    int replacements = in.readNonNegativeInt();
    long digest = in.readFixed64();
    Migration.DigestCheck proof = readEnum(PROOFS, in);
    long tookMs = in.readSigned();
    State copy = null;
    if (in.readBoolean()) {
      copy =
          State.ofEnsembleSnapshot(
              in.readFixed64(),
              level,
              migrationTree,
              migrationSessions,
              in.readFixed64(),
              readEnum(PROOFS, in));
      var expected = new Digest(in.readFixed64(), in.readFixed64());
      if (!migrationTree.digest().equals(expected)
          || migrationSessions.size() != in.readNonNegativeInt()) {
        throw new MalformedException(
            "the ZooKeeper snapshot of the migration does not match its digest or session count");
      }
    } else if (migrationTree.size() + migrationSessions.size() > 0) {
      throw new MalformedException(
          "found ZooKeeper snapshot entries, but the migration is not receiving a snapshot");
    }
    EtcdMigration etcd = in.isAtEnd() ? null : EtcdMigrationCodec.read(in);
    return new Migration(
        stage, source, attempt, parts, copy, replacements, digest, proof, tookMs, etcd);
  }

  private static <T> T readEnum(List<T> constants, ByteReader in) throws MalformedException {
    int code = in.readByte();
    if (code >= constants.size()) {
      throw new MalformedException("unknown enum code " + code);
    }
    return constants.get(code);
  }
}
