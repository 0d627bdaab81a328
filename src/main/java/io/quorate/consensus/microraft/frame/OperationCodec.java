package io.quorate.consensus.microraft.frame;

import io.microraft.MembershipChangeMode;
import io.microraft.RaftEndpoint;
import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.microraft.model.impl.groupop.DefaultUpdateRaftGroupMembersOpOrBuilder;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.transport.ReusableArray;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashSet;

/**
 * Serializes log operations, endpoints and membership views. The first byte of an operation
 * identifies its type and version.
 */
public final class OperationCodec {
  private static final int NEW_TERM = 2;
  private static final int MEMBERSHIP_CHANGE = 3;
  private static final int INITIAL_BUFFER_BYTES = 256;

  private OperationCodec() {}

  public interface Writer {
    void write(DataOutput out) throws IOException;
  }

  public static byte[] toBytes(Writer writer) {
    return serialize(new byte[INITIAL_BUFFER_BYTES], writer).toByteArray();
  }

  /**
   * Serializes into a presized buffer.
   *
   * @param payloadBytes the expected size of the large fields; if it is accurate, the buffer is
   *     never copied
   */
  static ByteBuffer toBuffer(ReusableArray array, int payloadBytes, Writer writer) {
    return serialize(array.take(INITIAL_BUFFER_BYTES + payloadBytes), writer).toBuffer();
  }

  private static ExposedByteArrayOutputStream serialize(byte[] array, Writer writer) {
    ExposedByteArrayOutputStream bytes = new ExposedByteArrayOutputStream(array);
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      writer.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes;
  }

  private static final class ExposedByteArrayOutputStream extends ByteArrayOutputStream {
    ExposedByteArrayOutputStream(byte[] array) {
      super(0);
      buf = array;
    }

    ByteBuffer toBuffer() {
      return ByteBuffer.wrap(buf, 0, count);
    }
  }

  public static DataInputStream input(byte[] bytes) {
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }

  /** Encodes an operation. The result must not be modified: an entry returns its backing array. */
  public static byte[] encode(Object operation) {
    return switch (operation) {
      case LogOperation.Entry entry -> entry.encoded();
      case LogOperation.NewTerm term ->
          toBytes(
              out -> {
                out.writeByte(NEW_TERM);
                out.writeByte(term.leaderId());
                out.writeLong(term.timestampMs());
              });
      case UpdateRaftGroupMembersOp members ->
          toBytes(
              out -> {
                out.writeByte(MEMBERSHIP_CHANGE);
                out.writeUTF(members.getMode().name());
                write(out, (PeerEndpoint) members.getEndpoint());
                write(out, members.getMembers());
                write(out, members.getVotingMembers());
              });
      default ->
          throw new IllegalArgumentException("unsupported log operation: " + operation.getClass());
    };
  }

  /** Takes ownership of {@code bytes}. */
  public static Object decode(byte[] bytes) throws IOException {
    DataInputStream in = input(bytes);
    int kind = in.readUnsignedByte();
    return switch (kind) {
      case LogOperation.Entry.KIND -> {
        if (bytes.length < LogOperation.Entry.HEADER_BYTES) {
          throw new IOException("Log entry is shorter than its header: bytes=" + bytes.length);
        }
        yield new LogOperation.Entry(bytes);
      }
      case NEW_TERM -> new LogOperation.NewTerm(in.readUnsignedByte(), in.readLong());
      case MEMBERSHIP_CHANGE ->
          new DefaultUpdateRaftGroupMembersOpOrBuilder()
              .setMode(MembershipChangeMode.valueOf(in.readUTF()))
              .setEndpoint(readEndpoint(in))
              .setMembers(readEndpoints(in))
              .setVotingMembers(readEndpoints(in))
              .build();
      default ->
          throw new IOException(
              "Unknown log entry type "
                  + kind
                  + ": the entry was written by a newer version of Quorate. Start that version.");
    };
  }

  public static void write(DataOutput out, PeerEndpoint endpoint) throws IOException {
    out.writeByte(endpoint.id());
    out.writeLong(endpoint.incarnation());
    out.writeUTF(endpoint.address());
  }

  public static PeerEndpoint readEndpoint(DataInput in) throws IOException {
    return new PeerEndpoint(in.readUnsignedByte(), in.readLong(), in.readUTF());
  }

  static void write(DataOutput out, Collection<RaftEndpoint> endpoints) throws IOException {
    out.writeByte(endpoints.size());
    for (RaftEndpoint endpoint : endpoints) {
      write(out, (PeerEndpoint) endpoint);
    }
  }

  static Collection<RaftEndpoint> readEndpoints(DataInput in) throws IOException {
    int count = in.readUnsignedByte();
    Collection<RaftEndpoint> endpoints = new LinkedHashSet<>();
    for (int i = 0; i < count; i++) {
      endpoints.add(readEndpoint(in));
    }
    return endpoints;
  }

  public static void write(DataOutput out, RaftGroupMembersView view) throws IOException {
    out.writeLong(view.getLogIndex());
    write(out, view.getMembers());
    write(out, view.getVotingMembers());
  }

  public static RaftGroupMembersView readView(DataInput in) throws IOException {
    return new DefaultRaftGroupMembersViewOrBuilder()
        .setLogIndex(in.readLong())
        .setMembers(readEndpoints(in))
        .setVotingMembers(readEndpoints(in))
        .build();
  }
}
