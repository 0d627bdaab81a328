package io.quorate.consensus.microraft.frame;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.AppendEntriesRequest;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.Simulation;
import io.quorate.consensus.transport.ReusableArray;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Malformed frames must be rejected without side effects such as large allocations. */
class PeerFrameCodecTest {
  private static final PeerFrameCodec.Header HEADER = new PeerFrameCodec.Header(7, 2, 3, 4);
  private static final PeerEndpoint PEER = new PeerEndpoint(2, 3, "host2:9641");
  private static final RaftModelFactory MODEL = new DefaultRaftModelFactory();

  private static final RaftGroupMembersView MEMBERS =
      MODEL
          .createRaftGroupMembersViewBuilder()
          .setLogIndex(3)
          .setMembers(List.of(PEER))
          .setVotingMembers(List.of(PEER))
          .build();

  private static final List<PeerFrame> FRAMES =
      List.of(
          new PeerFrame.Hello(
              PEER,
              "1@a:1,2@b:1",
              "",
              null,
              List.of(PEER),
              true,
              new PeerFrame.Echo(7, 8, 9),
              "west",
              PeerFrame.Participation.FOLLOWING,
              List.of(),
              new LogPosition(3, 1L << 40),
              false),
          new PeerFrame.Raft(append(), 3),
          new PeerFrame.ProposeRequest(1, new byte[100]),
          new PeerFrame.ProposeResponse(1, new ProposalResult.Rejected("no")),
          new PeerFrame.ReadIndexRequest(1, 2),
          new PeerFrame.ReadIndexResponse(1, 5, ""),
          new PeerFrame.SnapshotData(1, 100, 0, new byte[100]),
          new PeerFrame.SnapshotAck(1, 100),
          new PeerFrame.ChangeRequest(1, PeerFrame.ChangeType.ADD_VOTER, 4, "host4:9641"),
          new PeerFrame.ChangeResponse(1, PeerFrame.ChangeStatus.REFUSED, "no"),
          new PeerFrame.RpcRequest(1, new byte[10]),
          new PeerFrame.RpcResponse(1, new byte[10]),
          new PeerFrame.FeedRequest(7, true),
          new PeerFrame.Feed(10, 5, 2, append().getLogEntries()),
          new PeerFrame.SnapshotComplete(7, new SnapshotMetadata(5, MEMBERS)));

  private static AppendEntriesRequest append() {
    return MODEL
        .createAppendEntriesRequestBuilder()
        .setGroupId("")
        .setSender(PEER)
        .setTerm(5)
        .setPreviousLogTerm(5)
        .setPreviousLogIndex(10)
        .setCommitIndex(9)
        .setQuerySequenceNumber(0)
        .setFlowControlSequenceNumber(0)
        .setLogEntries(
            List.of(
                MODEL
                    .createLogEntryBuilder()
                    .setIndex(11)
                    .setTerm(5)
                    .setOperation(new LogOperation.Entry(1, new byte[50]))
                    .build()))
        .build();
  }

  private static byte[] encode(PeerFrame frame) {
    return Simulation.bytes(PeerFrameCodec.encode(HEADER, frame));
  }

  @Test
  void decodedFrameSurvivesReuseOfItsArray() throws IOException {
    var array = new ReusableArray();
    byte[] entry = new byte[20_000];
    Arrays.fill(entry, (byte) 7);
    var shorter = new PeerFrame.ProposeRequest(2, new byte[10_000]);
    ByteBuffer first = PeerFrameCodec.encode(HEADER, new PeerFrame.ProposeRequest(1, entry), array);
    var decoded = (PeerFrame.ProposeRequest) PeerFrameCodec.decode(first, "").frame();

    ByteBuffer second = PeerFrameCodec.encode(HEADER, shorter, array);

    assertThat(second.array()).isSameAs(first.array());
    assertThat(second).isEqualTo(PeerFrameCodec.encode(HEADER, shorter));
    assertThat(decoded.entry()).isEqualTo(entry);
  }

  @Test
  void rejectsOversizedFieldLengthWithoutAllocating() {
    byte[] request = encode(new PeerFrame.RpcRequest(1, new byte[10]));
    ByteBuffer.wrap(request).putInt(request.length - 14, Integer.MAX_VALUE);

    assertThatThrownBy(() -> PeerFrameCodec.decode(request, "")).isInstanceOf(IOException.class);
  }

  @Test
  void rejectsTruncatedFrames() {
    for (PeerFrame frame : FRAMES) {
      byte[] encoded = encode(frame);
      for (int length = 0; length < encoded.length; length++) {
        byte[] truncated = Arrays.copyOf(encoded, length);
        assertThatThrownBy(() -> PeerFrameCodec.decode(truncated, ""))
            .isInstanceOf(IOException.class);
      }
    }
  }

  /**
   * A corrupt frame decodes as a different frame or throws an exception, never an {@link Error}.
   */
  @Test
  void corruptFramesAreDecodedOrRejected() {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    Random random = new Random(seed);
    int rejected = 0;
    int rounds = 50_000;
    for (int i = 0; i < rounds; i++) {
      byte[] frame = encode(FRAMES.get(random.nextInt(FRAMES.size())));
      for (int flips = 1 + random.nextInt(4); flips > 0; flips--) {
        frame[26 + random.nextInt(frame.length - 26)] = (byte) random.nextInt();
      }
      try {
        PeerFrameCodec.decode(frame, "");
      } catch (IOException | RuntimeException e) {
        rejected++;
      } catch (Throwable t) {
        throw new AssertionError("seed " + seed, t);
      }
    }
    assertThat(rejected).as("seed " + seed).isBetween(1, rounds);
  }
}
