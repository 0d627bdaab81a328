package io.quorate.protocol.etcd.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.etcd.api.SnapshotRequest;
import io.quorate.protocol.etcd.api.SnapshotResponse;
import io.quorate.protocol.etcd.rpc.ActiveCall;
import io.quorate.protocol.etcd.rpc.CallMemory;
import io.quorate.protocol.etcd.rpc.ConnectionMemory;
import io.quorate.protocol.etcd.rpc.RecordingResponseStream;
import io.quorate.protocol.etcd.rpc.RpcMethod;
import io.quorate.protocol.etcd.rpc.TestCallers;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.testing.ClientMemories;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class SnapshotStreamTest {
  private final RecordingResponseStream<SnapshotResponse> responses =
      new RecordingResponseStream<>();
  private int closeCount;

  @Test
  void readErrorFailsCallAndClosesBackup() {
    streamUnreadableBackup(() -> {});

    assertThat(responses.isClosed()).isTrue();
    assertThat(closeCount).isOne();
  }

  @Test
  void readErrorAfterDisconnectClosesBackup() {
    streamUnreadableBackup(responses::onDisconnect);

    assertThat(closeCount).isOne();
  }

  @Test
  void backupCompletesIfMemoryFillsDuringARead() {
    var budget = ClientMemories.largeBudget();
    var stream =
        new RecordingResponseStream<SnapshotResponse>(
            new CallMemory(new ConnectionMemory(budget, "operator", () -> {}), 1));
    var content =
        new ByteArrayInputStream(new byte[100_000]) {
          @Override
          public int readNBytes(byte[] bytes, int offset, int length) {
            budget.open("other", Kind.REQUESTS).charge(budget.memory().heapBytes());
            return super.readNBytes(bytes, offset, length);
          }
        };
    BackupSource source = reader -> new BackupSource.BackupStream(content, 100_000);

    new SnapshotStream(source, List.of(), stream, Runnable::run).onReady();

    assertThat(stream.run()).extracting(sent -> sent.getBlob().size()).containsExactly(100_352, 32);
  }

  private void streamUnreadableBackup(Runnable duringRead) {
    var content =
        new InputStream() {
          @Override
          public int read() throws IOException {
            duringRead.run();
            throw new IOException("injected fault");
          }

          @Override
          public void close() {
            closeCount++;
          }
        };
    BackupSource source = reader -> new BackupSource.BackupStream(content, 1_000);
    ActiveCall<SnapshotRequest> call =
        RpcMethod.<SnapshotRequest, SnapshotResponse>serverStreaming(
                (request, client, stream) ->
                    new SnapshotStream(source, List.of(), stream, Runnable::run))
            .open(TestCallers.operator(), responses);
    responses.attach(call, response -> {}, error -> {});
    call.onRequest(SnapshotRequest.getDefaultInstance());
    responses.run();
  }
}
