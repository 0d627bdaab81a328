package io.quorate.consensus.microraft.frame;

import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.AppendEntriesRequest;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.transport.ReusableArray;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of {@link PeerFrame}. Each frame starts with the protocol version, the cluster,
 * the sender and the target incarnation, so that a frame addressed to a member that lost its disk
 * is never delivered to its replacement.
 */
public final class PeerFrameCodec {
  private static final int VERSION = 1;

  /** Per-entry overhead on the wire: index, term and length. */
  private static final int ENTRY_HEADER_BYTES = 16;

  private static final RaftModelFactory MODEL = new DefaultRaftModelFactory();

  private PeerFrameCodec() {}

  /**
   * The header that precedes every frame.
   *
   * @param cluster identifies the sender's cluster; 0 until it has one
   * @param toIncarnation the target incarnation; 0 matches any
   */
  public record Header(long cluster, int from, long fromIncarnation, long toIncarnation) {}

  public record Decoded(Header header, PeerFrame frame) {}

  public static ByteBuffer encode(Header header, PeerFrame frame) {
    return encode(header, frame, new ReusableArray());
  }

  /** Encodes a frame that is valid until the next use of {@code array}. */
  public static ByteBuffer encode(Header header, PeerFrame frame, ReusableArray array) {
    return OperationCodec.toBuffer(
        array,
        payloadBytes(frame),
        out -> {
          out.writeByte(VERSION);
          out.writeLong(header.cluster());
          out.writeByte(header.from());
          out.writeLong(header.fromIncarnation());
          out.writeLong(header.toIncarnation());
          write(out, frame);
        });
  }

  /** Returns the size of the frame's large fields, used to presize the buffer. */
  private static int payloadBytes(PeerFrame frame) {
    return switch (frame) {
      case PeerFrame.ProposeRequest propose -> propose.entry().length;
      case PeerFrame.SnapshotData chunk -> chunk.bytes().length;
      case PeerFrame.Raft raft when raft.message() instanceof AppendEntriesRequest append ->
          sizeOf(append.getLogEntries());
      case PeerFrame.Feed feed -> sizeOf(feed.entries());
      default -> 0;
    };
  }

  public static int sizeOf(List<LogEntry> entries) {
    int bytes = 0;
    for (LogEntry entry : entries) {
      bytes += ENTRY_HEADER_BYTES;
      if (entry.getOperation() instanceof LogOperation.Entry dataEntry) {
        bytes += dataEntry.size();
      }
    }
    return bytes;
  }

  /**
   * Decodes a frame and its header.
   *
   * @param groupId the Raft group ID to set on MicroRaft messages
   */
  public static Decoded decode(byte[] bytes, Object groupId) throws IOException {
    return decode(ByteBuffer.wrap(bytes), groupId);
  }

  /** Decodes a buffer that is backed by an array. The result does not reference it. */
  public static Decoded decode(ByteBuffer bytes, Object groupId) throws IOException {
    int from = bytes.arrayOffset() + bytes.position();
    var in = new DataInputStream(new ByteArrayInputStream(bytes.array(), from, bytes.remaining()));
    int version = in.readUnsignedByte();
    if (version != VERSION) {
      throw new IOException("peer uses unsupported replication protocol version " + version);
    }
    Header header = new Header(in.readLong(), in.readUnsignedByte(), in.readLong(), in.readLong());
    return new Decoded(header, read(in, groupId));
  }

  private static void write(DataOutput out, PeerFrame frame) throws IOException {
    switch (frame) {
      case PeerFrame.Hello hello -> {
        out.writeByte(1);
        OperationCodec.write(out, hello.self());
        out.writeUTF(hello.voters());
        out.writeUTF(hello.clusterId());
        RaftGroupMembersView initial = hello.initialMembers();
        out.writeBoolean(initial != null);
        if (initial != null) {
          OperationCodec.write(out, initial);
        }
        out.writeByte(hello.members().size());
        for (PeerEndpoint member : hello.members()) {
          OperationCodec.write(out, member);
        }
        out.writeBoolean(hello.responseRequested());
        out.writeLong(hello.echo().sentNanos());
        out.writeLong(hello.echo().echoedNanos());
        out.writeLong(hello.echo().delayNanos());
        out.writeUTF(hello.zone());
        out.writeByte(hello.participation().ordinal());
        AddressChange.writeAll(out, hello.addressChanges());
        out.writeInt(hello.logPosition().term());
        out.writeLong(hello.logPosition().index());
        out.writeBoolean(hello.mayBeVoter());
      }
      case PeerFrame.Raft raft -> {
        out.writeByte(2);
        RaftMessageCodec.write(out, raft.message());
        out.writeLong(raft.rejectHint());
      }
      case PeerFrame.ProposeRequest request -> {
        out.writeByte(3);
        out.writeLong(request.requestId());
        write(out, request.entry());
      }
      case PeerFrame.ProposeResponse response -> {
        out.writeByte(4);
        out.writeLong(response.requestId());
        write(out, response.result());
      }
      case PeerFrame.ReadIndexRequest request -> {
        out.writeByte(5);
        out.writeLong(request.requestId());
        out.writeInt(request.term());
      }
      case PeerFrame.ReadIndexResponse response -> {
        out.writeByte(6);
        out.writeLong(response.requestId());
        out.writeLong(response.index());
        out.writeUTF(response.reason());
      }
      case PeerFrame.SnapshotData chunk -> {
        out.writeByte(7);
        out.writeLong(chunk.index());
        out.writeLong(chunk.totalBytes());
        out.writeLong(chunk.offset());
        write(out, chunk.bytes());
      }
      case PeerFrame.SnapshotAck ack -> {
        out.writeByte(8);
        out.writeLong(ack.index());
        out.writeLong(ack.offset());
      }
      case PeerFrame.ChangeRequest request -> {
        out.writeByte(9);
        out.writeLong(request.requestId());
        out.writeUTF(request.type().name());
        out.writeByte(request.id());
        out.writeUTF(request.address());
      }
      case PeerFrame.ChangeResponse response -> {
        out.writeByte(10);
        out.writeLong(response.requestId());
        out.writeUTF(response.status().name());
        out.writeUTF(response.reason());
      }
      case PeerFrame.RpcRequest request -> {
        out.writeByte(11);
        out.writeLong(request.requestId());
        write(out, request.payload());
      }
      case PeerFrame.RpcResponse response -> {
        out.writeByte(12);
        out.writeLong(response.requestId());
        write(out, response.payload());
      }
      case PeerFrame.FeedRequest request -> {
        out.writeByte(13);
        out.writeLong(request.afterIndex());
        out.writeBoolean(request.resend());
      }
      case PeerFrame.Feed feed -> {
        out.writeByte(14);
        out.writeLong(feed.afterIndex());
        out.writeInt(feed.term());
        out.writeByte(feed.leaderId());
        writeEntries(out, feed.entries());
      }
      case PeerFrame.SnapshotComplete complete -> {
        out.writeByte(15);
        out.writeLong(complete.index());
        write(out, complete.meta().encode());
      }
    }
  }

  private static PeerFrame.Participation readParticipation(DataInput in) throws IOException {
    int ordinal = in.readUnsignedByte();
    PeerFrame.Participation[] values = PeerFrame.Participation.values();
    return ordinal < values.length ? values[ordinal] : PeerFrame.Participation.MEMBER;
  }

  static void writeEntries(DataOutput out, List<LogEntry> entries) throws IOException {
    out.writeInt(entries.size());
    for (LogEntry entry : entries) {
      out.writeLong(entry.getIndex());
      out.writeInt(entry.getTerm());
      write(out, OperationCodec.encode(entry.getOperation()));
    }
  }

  static List<LogEntry> readEntries(DataInputStream in) throws IOException {
    int count = in.readInt();
    List<LogEntry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      entries.add(
          MODEL
              .createLogEntryBuilder()
              .setIndex(in.readLong())
              .setTerm(in.readInt())
              .setOperation(OperationCodec.decode(readBytes(in)))
              .build());
    }
    return entries;
  }

  private static PeerFrame read(DataInputStream in, Object groupId) throws IOException {
    int kind = in.readUnsignedByte();
    return switch (kind) {
      case 1 -> {
        PeerEndpoint self = OperationCodec.readEndpoint(in);
        String voters = in.readUTF();
        String clusterId = in.readUTF();
        @Nullable RaftGroupMembersView initial =
            in.readBoolean() ? OperationCodec.readView(in) : null;
        int count = in.readUnsignedByte();
        List<PeerEndpoint> members = new ArrayList<>();
        for (int i = 0; i < count; i++) {
          members.add(OperationCodec.readEndpoint(in));
        }
        boolean responseRequested = in.readBoolean();
        yield new PeerFrame.Hello(
            self,
            voters,
            clusterId,
            initial,
            members,
            responseRequested,
            new PeerFrame.Echo(in.readLong(), in.readLong(), in.readLong()),
            in.readUTF(),
            readParticipation(in),
            AddressChange.readAll(in),
            new LogPosition(in.readInt(), in.readLong()),
            in.readBoolean());
      }
      case 2 -> new PeerFrame.Raft(RaftMessageCodec.read(in, groupId), in.readLong());
      case 3 -> new PeerFrame.ProposeRequest(in.readLong(), readBytes(in));
      case 4 -> new PeerFrame.ProposeResponse(in.readLong(), readProposalResult(in));
      case 5 -> new PeerFrame.ReadIndexRequest(in.readLong(), in.readInt());
      case 6 -> new PeerFrame.ReadIndexResponse(in.readLong(), in.readLong(), in.readUTF());
      case 7 ->
          new PeerFrame.SnapshotData(in.readLong(), in.readLong(), in.readLong(), readBytes(in));
      case 8 -> new PeerFrame.SnapshotAck(in.readLong(), in.readLong());
      case 9 ->
          new PeerFrame.ChangeRequest(
              in.readLong(),
              PeerFrame.ChangeType.valueOf(in.readUTF()),
              in.readUnsignedByte(),
              in.readUTF());
      case 10 ->
          new PeerFrame.ChangeResponse(
              in.readLong(), PeerFrame.ChangeStatus.valueOf(in.readUTF()), in.readUTF());
      case 11 -> new PeerFrame.RpcRequest(in.readLong(), readBytes(in));
      case 12 -> new PeerFrame.RpcResponse(in.readLong(), readBytes(in));
      case 13 -> new PeerFrame.FeedRequest(in.readLong(), in.readBoolean());
      case 14 ->
          new PeerFrame.Feed(in.readLong(), in.readInt(), in.readUnsignedByte(), readEntries(in));
      case 15 ->
          new PeerFrame.SnapshotComplete(in.readLong(), SnapshotMetadata.decode(readBytes(in)));
      default -> throw new IOException("unknown frame type " + kind);
    };
  }

  private static void write(DataOutput out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /**
   * Reads a length-prefixed field, validating the length against the remaining bytes before
   * allocating.
   */
  private static byte[] readBytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0 || length > in.available()) {
      throw new IOException(
          "invalid field length: length=" + length + ", available=" + in.available());
    }
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return bytes;
  }

  private static void write(DataOutput out, ProposalResult result) throws IOException {
    switch (result) {
      case ProposalResult.Committed committed -> {
        out.writeByte(0);
        out.writeLong(committed.index());
      }
      case ProposalResult.Rejected rejected -> {
        out.writeByte(1);
        out.writeUTF(rejected.reason());
      }
      case ProposalResult.Unknown unknown -> {
        out.writeByte(2);
        out.writeUTF(unknown.reason());
      }
    }
  }

  private static ProposalResult readProposalResult(DataInput in) throws IOException {
    return switch (in.readUnsignedByte()) {
      case 0 -> new ProposalResult.Committed(in.readLong());
      case 1 -> new ProposalResult.Rejected(in.readUTF());
      default -> new ProposalResult.Unknown(in.readUTF());
    };
  }
}
