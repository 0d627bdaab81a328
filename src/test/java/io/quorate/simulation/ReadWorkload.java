package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.backup.BackupFile;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.history.KeptKeys;
import io.quorate.server.history.KeptTrees;
import io.quorate.state.State;
import io.quorate.state.tree.ZnodeTree;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads the present at every consistency level, the past as a restore does, and backups. */
final class ReadWorkload implements Workload {
  private final Requests requests;
  private final Registers znodes;
  private final Registers keys;
  private final Map<Integer, Long> servedZxidByMember = new HashMap<>();
  private final TreeMap<Long, Long> zxidByTimeMs = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

  ReadWorkload(Requests requests, Registers znodes, Registers keys) {
    this.requests = requests;
    this.znodes = znodes;
    this.keys = keys;
  }

  @Override
  public void act(Node node) {
    switch (requests.random.nextInt(7)) {
      case 0 -> {
        long zxid = znodes.randomPosition();
        read(node, new Consistency.Session(zxid), zxid);
      }
      case 1 -> read(node, Consistency.LOCAL, servedZxidByMember.getOrDefault(node.id(), 0L));
      case 2, 3 -> readPastZnodes(node);
      case 4 -> readPastKeys(node.server().coordinator().state());
      default -> readLinearizably(node);
    }
  }

  void readLinearizably(Node node) {
    read(node, Consistency.LINEARIZABLE, znodes.position());
  }

  private void read(Node node, Consistency consistency, long minZxid) {
    Coordinator coordinator = node.server().coordinator();
    requests.call(
        node,
        "read " + consistency,
        coordinator.read(consistency),
        state -> {
          assertThat(state.zxid())
              .as("zxid of a read at %s", consistency)
              .isGreaterThanOrEqualTo(minZxid);
          servedZxidByMember.merge(node.id(), state.zxid(), Math::max);
          coordinator
              .stalenessMs(state.zxid())
              .ifPresent(
                  stalenessMs -> {
                    long asOfMs =
                        requests.trace.nowMs() - stalenessMs - Clients.maxClockErrorMs(stalenessMs);
                    assertThat(state.zxid())
                        .as("zxid at a staleness of %d ms", stalenessMs)
                        .isGreaterThanOrEqualTo(zxidByTimeMs.floorEntry(asOfMs).getValue());
                  });
          State read = requests.oneIn(20) ? backUpAndRestore(state) : state;
          assertThat(ZnodeWorkload.valuesOf(read.tree()))
              .as("znodes read")
              .isEqualTo(znodes.at(state.zxid()));
          assertThat(KvWorkload.valuesOf(read))
              .as("keys read")
              .isEqualTo(keys.at(state.keys().revision()));
        });
  }

  private static State backUpAndRestore(State state) {
    var file = new ByteArrayOutputStream();
    try {
      BackupFile.write(state, "simulated", file);
      return BackupFile.read(new ByteArrayInputStream(file.toByteArray())).state();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readPastZnodes(Node node) {
    State state = node.server().coordinator().state();
    long zxid = Math.min(state.zxid(), znodes.randomPosition());
    requests.trace.add("member " + node.id() + " reads zxid " + zxid + " at " + state.zxid());
    node.server()
        .pinnedStates()
        .at(zxid, CallerView.of(state, List.of()))
        .ifPresentOrElse(
            view -> checkPast(view.unfilteredTree(), zxid, state),
            () -> requests.trace.count(RareBranch.PAST_GONE));
    if (KeptTrees.subtreeAt(state, ZnodeWorkload.ROOT, zxid)
        instanceof KeptTrees.Found(ZnodeTree tree)) {
      requests.trace.count(RareBranch.RESTORED_FROM_KEPT_VERSIONS);
      checkPast(tree, zxid, state);
    }
  }

  private void checkPast(ZnodeTree tree, long zxid, State state) {
    Map<String, String> values = ZnodeWorkload.valuesOf(tree);
    znodes.checkPast(
        values,
        zxid,
        state,
        name ->
            zxid < state.kept().lastPurgeZxid() && ZnodeWorkload.PURGED.equals(values.get(name)));
  }

  private void readPastKeys(State state) {
    long revision = Math.min(state.keys().revision(), keys.randomPosition());
    if (KeptKeys.changedSince(state, KvWorkload.PREFIX, revision) instanceof KeptKeys.Found found) {
      Map<String, String> values = KvWorkload.valuesOf(state);
      found
          .values()
          .forEach(
              (key, past) ->
                  values.compute(
                      Registers.text(key),
                      (name, current) ->
                          past.map(old -> Registers.text(old.value())).orElse(null)));
      keys.checkPast(values, revision, state, name -> name.startsWith(KvWorkload.LEASED));
    }
  }

  @Override
  public void onEntry(State after) {
    zxidByTimeMs.put(requests.trace.nowMs(), after.zxid());
  }
}
