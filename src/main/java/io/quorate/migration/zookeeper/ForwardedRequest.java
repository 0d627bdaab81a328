package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.CreateFlags;
import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.state.Command;
import io.quorate.state.Migration;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.AclInheritance;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A write in the format in which ZooKeeper's learners forward it to their leader.
 *
 * @param sessionId the requesting session; 0 if none
 * @param timeoutMs that session's timeout
 * @param cxid correlates the resulting transaction with this request
 * @param body the request in ZooKeeper's encoding
 */
record ForwardedRequest(
    long sessionId, int timeoutMs, int cxid, int type, byte[] body, List<Identity> identities) {

  /**
   * The session used for writes that have none, since the ensemble requires a session for every
   * write.
   */
  static final long SERVICE_SESSION = 0x00fe_0000_0000_0001L;

  static final int SERVICE_TIMEOUT_MS = 30_000;

  /**
   * Identity schemes that are forwarded. The ensemble's leader does not verify identities, so only
   * authenticated schemes are included, and never {@code super}.
   */
  private static final Set<String> FORWARDED_SCHEMES = Set.of("ip", "digest", "x509", "sasl");

  ForwardedRequest {
    identities = List.copyOf(identities);
  }

  /**
   * Returns a request that opens or reopens {@link #SERVICE_SESSION}. Its transaction changes no
   * znode.
   */
  static ForwardedRequest openServiceSession() {
    byte[] timeout = ByteBuffer.allocate(Integer.BYTES).putInt(SERVICE_TIMEOUT_MS).array();
    return new ForwardedRequest(
        SERVICE_SESSION, SERVICE_TIMEOUT_MS, 0, OpCode.CREATE_SESSION, timeout, List.of());
  }

  /**
   * Translates a submission into the equivalent ZooKeeper request.
   *
   * @return null if ZooKeeper has no equivalent
   */
  static @Nullable ForwardedRequest of(Submission submission, int cxid, State state) {
    if (submission.idempotencyKey() != null) {
      return null;
    }
    long sessionId = submission.author().sessionId();
    List<Identity> identities =
        submission.author().identities().stream()
            .filter(identity -> FORWARDED_SCHEMES.contains(identity.scheme()))
            .toList();
    int type;
    Consumer<JuteWriter> content;
    switch (submission.command()) {
      case Command.OpenSession open -> {
        sessionId = open.id();
        int timeoutMs =
            Math.clamp(
                open.timeoutMs(),
                state.settings().minSessionTimeoutMs(),
                state.settings().maxSessionTimeoutMs());
        type = OpCode.CREATE_SESSION;
        content = out -> out.writeInt(timeoutMs);
      }
      case Command.CloseSession close -> {
        sessionId = close.id();
        type = OpCode.CLOSE_SESSION;
        content = out -> {};
      }
      case Command.Multi multi -> {
        var parts = new ArrayList<Part>();
        for (Command.Op op : multi.ops()) {
          Part part = toPart(op, state, identities);
          if (part == null) {
            return null;
          }
          parts.add(part);
        }
        type = OpCode.MULTI;
        content = out -> writeMulti(out, parts);
      }
      case Command.Op op -> {
        Part part = toPart(op, state, identities);
        if (part == null) {
          return null;
        }
        type = part.type;
        content = part.content;
      }
      default -> {
        return null;
      }
    }
    int timeoutMs = state.session(sessionId).map(session -> session.timeoutMs()).orElse(0);
    return new ForwardedRequest(
        sessionId, timeoutMs, cxid, type, JuteWriter.toBytes(content), identities);
  }

  private record Part(int type, Consumer<JuteWriter> content) {}

  private static void writeMulti(JuteWriter out, List<Part> parts) {
    for (Part part : parts) {
      part.content.accept(out.writeMultiHeader(part.type, false, -1));
    }
    out.writeMultiHeader(OpCode.ERROR, true, -1);
  }

  private static @Nullable Part toPart(Command.Op op, State state, List<Identity> identities) {
    return switch (op) {
      case Command.Create create -> create(create, state, identities);
      case Command.Put put -> put(put, state, identities);
      case Command.SetData set -> {
        Integer version = expectedVersion(set.path(), set.precondition(), state);
        yield version == null ? null : setData(set.path(), set.data(), version);
      }
      case Command.SetAcl set -> {
        Integer version =
            set.recursive() || set.precondition() instanceof Precondition.OneOf
                ? null
                : expectedVersion(set.path(), set.precondition(), state);
        yield version == null
            ? null
            : new Part(
                OpCode.SET_ACL,
                out ->
                    out.writeString(set.path().toString()).writeAcl(set.acl()).writeInt(version));
      }
      case Command.Delete delete -> {
        Integer version = expectedVersion(delete.path(), delete.precondition(), state);
        yield version == null
            ? null
            : new Part(
                OpCode.DELETE, out -> out.writeString(delete.path().toString()).writeInt(version));
      }
      case Command.Check check ->
          new Part(
              OpCode.CHECK,
              out -> out.writeString(check.path().toString()).writeInt(check.version()));
      default -> null;
    };
  }

  /**
   * Returns the expected version for the ensemble to check; null if ZooKeeper cannot express the
   * precondition.
   */
  private static @Nullable Integer expectedVersion(
      ZPath path, Precondition condition, State state) {
    return switch (condition) {
      case Precondition.None none -> -1;
      case Precondition.Present present -> -1;
      case Precondition.Version version -> version.version();
      case Precondition.OneOf oneOf -> {
        Znode node = state.find(path);
        yield node != null && Precondition.Etags.anyMatches(oneOf.etags(), node, state.level())
            ? node.version()
            : null;
      }
      case Precondition.Absent absent -> null;
      case Precondition.Holding holding -> null;
      case Precondition.CheckedAcl checked -> null;
      case Precondition.CheckedPolicy checked -> null;
    };
  }

  private static Part setData(ZPath path, @Nullable Bytes data, int version) {
    return new Part(
        OpCode.SET_DATA, out -> out.writeString(path.toString()).writeData(data).writeInt(version));
  }

  private static @Nullable Part put(Command.Put put, State state, List<Identity> identities) {
    Znode node = state.find(put.path());
    if (node == null) {
      return put.path().isRoot()
              || !(put.precondition() instanceof Precondition.None
                  || put.precondition() instanceof Precondition.Absent)
          ? null
          : create(put.creation(), state, identities);
    }
    Integer version = expectedVersion(put.path(), put.precondition(), state);
    // ZooKeeper has no operation that changes a lifetime.
    return version == null || put.changesLifetimeOf(node)
        ? null
        : setData(put.path(), put.data(), version);
  }

  private static @Nullable Part create(
      Command.Create create, State state, List<Identity> identities) {
    if (create.parents() != Command.Parents.REQUIRED && state.find(create.parent()) == null) {
      return null;
    }
    boolean sequential = create.naming() == Command.Naming.SEQUENTIAL;
    int sequentialFlag = sequential ? CreateFlags.SEQUENTIAL : 0;
    String path = (create.parent().isRoot() ? "" : create.parent()) + "/" + create.name();
    Bytes data = create.data();
    Acl acl =
        create.acl().isUnspecified()
            ? AclInheritance.predict(state, identities, create.parent())
            : create.acl();
    return switch (create.lifetime()) {
      case Lifetime.Persistent p ->
          new Part(
              OpCode.CREATE,
              out -> out.writeString(path).writeData(data).writeAcl(acl).writeInt(sequentialFlag));
      case Lifetime.Ephemeral e ->
          new Part(
              OpCode.CREATE,
              out ->
                  out.writeString(path)
                      .writeData(data)
                      .writeAcl(acl)
                      .writeInt(sequentialFlag | CreateFlags.EPHEMERAL));
      case Lifetime.Container c ->
          sequential
              ? null
              : new Part(
                  OpCode.CREATE_CONTAINER,
                  out ->
                      out.writeString(path)
                          .writeData(data)
                          .writeAcl(acl)
                          .writeInt(CreateFlags.CONTAINER));
      case Lifetime.Ttl t ->
          new Part(
              OpCode.CREATE_TTL,
              out ->
                  out.writeString(path)
                      .writeData(data)
                      .writeAcl(acl)
                      .writeInt(sequential ? CreateFlags.TTL_SEQUENTIAL : CreateFlags.TTL)
                      .writeLong(t.ttlMs()));
    };
  }

  /** Whether {@code txn}, which has the same cxid, resulted from this request. */
  boolean matches(Migration.Txn txn) {
    return txn.sessionId() == (sessionId == 0 ? SERVICE_SESSION : sessionId);
  }

  // Encoding of the RPC from a member to this cluster's leader

  byte[] toRpc(byte kind, long connectionId) {
    return JuteWriter.toBytes(
        out -> {
          out.writeRaw(new byte[] {kind}).writeLong(connectionId);
          out.writeLong(sessionId)
              .writeInt(timeoutMs)
              .writeInt(cxid)
              .writeInt(type)
              .writeBuffer(body);
          out.writeInt(identities.size());
          for (Identity identity : identities) {
            out.writeString(identity.scheme()).writeString(identity.id());
          }
        });
  }

  /**
   * Decodes a request from an RPC.
   *
   * @param in positioned after the connection ID
   */
  static ForwardedRequest read(JuteReader in) throws IOException {
    long sessionId = in.readLong();
    int timeoutMs = in.readInt();
    int cxid = in.readInt();
    int type = in.readInt();
    byte[] body = in.readBuffer();
    var identities = new ArrayList<Identity>();
    for (int i = in.readCount(); i > 0; i--) {
      identities.add(new Identity(in.readString(), in.readString()));
    }
    return new ForwardedRequest(
        sessionId, timeoutMs, cxid, type, body == null ? new byte[0] : body, identities);
  }
}
