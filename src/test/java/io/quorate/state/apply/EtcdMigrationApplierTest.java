package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.EtcdMigration;
import io.quorate.state.FormatLevel;
import io.quorate.state.Migration;
import io.quorate.state.Submission;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeyCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class EtcdMigrationApplierTest {
  @Test
  void abandonedMigrationGivesARestartedMemberTheSameState() throws IOException {
    var running = new StateMachineFixture();
    apply(running, new Command.RaiseLevel(FormatLevel.UNUSED_KEYS_TAKE_NO_ZXID));
    apply(running, new Command.OfKeys(new KeyCommand.Grant(7, 60)));
    apply(running, new Command.OfKeys(new KeyCommand.Revoke(7)));
    var saved = new ByteArrayOutputStream();
    SnapshotCodec.write(running.state, saved);
    var restarted = new StateMachineFixture();
    restarted.state = SnapshotCodec.read(new ByteArrayInputStream(saved.toByteArray()));
    restarted.nowMs = running.nowMs;
    var start =
        new EtcdMigration.Step.Start(
            new Migration.Source("http://etcd:2379", "", false, "", ""),
            new EtcdMigration.TlsPaths("", "", ""),
            1,
            List.of());

    for (StateMachineFixture member : List.of(running, restarted)) {
      apply(member, new Command.Migrate(new Migration.Step.OfEtcd(start)));
      apply(
          member, new Command.Migrate(new Migration.Step.OfEtcd(new EtcdMigration.Step.Abandon())));
    }

    assertThat(States.describe(restarted.state)).isEqualTo(States.describe(running.state));
  }

  private static void apply(StateMachineFixture member, Command command) {
    assertThat(member.apply(Submission.of(Submission.Author.CLUSTER, command)).isRejection())
        .isFalse();
  }
}
