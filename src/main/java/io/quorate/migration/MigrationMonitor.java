package io.quorate.migration;

import io.quorate.server.Coordinator;
import io.quorate.server.LeaderRpc;
import io.quorate.server.QuorateServer;
import io.quorate.state.State;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/**
 * Reports the progress of a migration on any member. Only the leader follows the source, so the
 * others request it by {@link LeaderRpc#MIGRATION_STATUS}. Thread-safe and non-blocking.
 */
public final class MigrationMonitor {
  private final Coordinator coordinator;
  private final List<Follower> followers = new CopyOnWriteArrayList<>();

  /** Replicates one kind of source. It reports no lag and no problems while it is idle. */
  public interface Follower {
    long lagTransactions();

    List<String> problems();

    /** Returns what the operator must know before the cutover, although it does not block it. */
    default List<String> warnings() {
      return List.of();
    }

    /** Records an operator's confirmation that a server of the source has stopped permanently. */
    void confirmStopped(long id);
  }

  /**
   * The status of a migration.
   *
   * @param state this member's state
   * @param lagTransactions the source's transactions or revisions that the leader has not applied
   * @param problems messages for the operator
   * @param warnings see {@link Follower#warnings}
   */
  public record Status(
      State state, long lagTransactions, List<String> problems, List<String> warnings) {}

  /** Creates the monitor and registers its RPC handler. */
  public MigrationMonitor(QuorateServer server) {
    coordinator = server.coordinator();
    server.registerRpcHandler(LeaderRpc.MIGRATION_STATUS, this::handleRpc);
  }

  public void register(Follower follower) {
    followers.add(follower);
  }

  /** Returns this member's replication lag; 0 unless it is the leader. */
  public long lagTransactions() {
    return followers.stream().mapToLong(Follower::lagTransactions).sum();
  }

  public CompletableFuture<Status> status() {
    return confirmStopped(List.of());
  }

  /**
   * Confirms that servers of the source have stopped permanently, for when probing cannot tell. Has
   * no effect on a server that is running.
   *
   * @param stopped ZooKeeper's server IDs or etcd's member IDs
   */
  public CompletableFuture<Status> confirmStopped(List<Long> stopped) {
    ByteBuffer request =
        ByteBuffer.allocate(1 + Long.BYTES * stopped.size()).put(LeaderRpc.MIGRATION_STATUS.id());
    stopped.forEach(request::putLong);
    return coordinator
        .replicator()
        .callLeader(request.array())
        .toCompletableFuture()
        .handle(
            (response, failure) ->
                failure == null
                    ? status(response)
                    : new Status(
                        coordinator.state(), 0, List.of("this cluster has no leader"), List.of()));
  }

  private Status status(byte[] response) {
    State state = coordinator.state();
    if (response.length == 0) { // the leader has not registered its handler
      return new Status(state, 0, List.of(), List.of());
    }
    try (var in = new DataInputStream(new ByteArrayInputStream(response))) {
      long lagTransactions = in.readLong();
      List<String> problems = readMessages(in);
      return new Status(state, lagTransactions, problems, readMessages(in));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot decode the leader's response", e);
    }
  }

  private byte[] handleRpc(byte[] request) {
    ByteBuffer stopped = ByteBuffer.wrap(request, 1, request.length - 1);
    while (stopped.remaining() >= Long.BYTES) {
      long id = stopped.getLong();
      followers.forEach(follower -> follower.confirmStopped(id));
    }
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeLong(lagTransactions());
      writeMessages(out, Follower::problems);
      writeMessages(out, Follower::warnings);
    } catch (IOException e) {
      throw new UncheckedIOException("in-memory write failed", e);
    }
    return bytes.toByteArray();
  }

  private void writeMessages(DataOutputStream out, Function<Follower, List<String>> kind)
      throws IOException {
    List<String> messages = followers.stream().map(kind).flatMap(List::stream).toList();
    out.writeByte(messages.size());
    for (String message : messages) {
      out.writeUTF(message);
    }
  }

  private static List<String> readMessages(DataInputStream in) throws IOException {
    var messages = new ArrayList<String>();
    for (int i = in.readUnsignedByte(); i > 0; i--) {
      messages.add(in.readUTF());
    }
    return messages;
  }
}
