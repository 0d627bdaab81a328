package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ProtectiveAcl;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/**
 * Each release wrote an archive, and then a backup. The archive's log has the commands that the
 * next format level decides differently, and must replay to the state of the backup.
 */
class ReleasedLogReplayTest {
  /** Takeovers with version conditions, a lifetime for a folder, and items in an imported queue. */
  @Test
  void takeoversOfLevelSevenReplayUnchanged() throws IOException {
    State replayed = replay("5c19e24a", 7);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(15);
    assertThat(znode(replayed, "/app/job").version()).isZero();
  }

  /** Every recipe, on paths that also have values, ACLs and other recipes. */
  @Test
  void recipesOfLevelEightReplayUnchanged() throws IOException {
    State replayed = replay("04f29699", 8);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(100);
    assertThat(znode(replayed, "/log/held/value").lifetime()).isEqualTo(Lifetime.CONTAINER);
    assertThat(znode(replayed, "/log/held/acl").lifetime()).isEqualTo(Lifetime.CONTAINER);
    assertThat(replayed.find(ZPath.of("/log/released"))).as("reaped with its value").isNull();
    assertThat(znode(replayed, "/log/mail-dead/ready").numChildren()).isEqualTo(2);
    assertThat(replayed.find(ZPath.of("/log/orphan-dead"))).as("deleted dead letters").isNull();
    assertThat(znode(replayed, "/log/private/ready").acl())
        .isNotEqualTo(znode(replayed, "/log/private").acl());
    assertThat(znode(replayed, "/log/hits").dataLength()).as("parent of a counter").isZero();
  }

  /** Cached results and lock grants, and sequenced keys that are applied like any other key. */
  @Test
  void idempotencyKeysOfLevelNineReplayUnchanged() throws IOException {
    State replayed = replay("9cb5cd70", 9);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(30);
    assertThat(znode(replayed, "/log/orders").numChildren()).isEqualTo(1);
    assertThat(znode(replayed, "/log/sequenced").data())
        .as("an acknowledged number and a repeated one were applied, but no repeated key")
        .contains(Bytes.utf8("5"));
    assertThat(znode(replayed, "/log/released").numChildren()).as("its next holder").isEqualTo(1);
    assertThat(znode(replayed, "/log/held").lifetime()).isEqualTo(Lifetime.PERSISTENT);
  }

  /**
   * Sequenced keys, claimed containers, and dead letters that are open although their queue is not.
   */
  @Test
  void writesOfLevelTenReplayUnchanged() throws IOException {
    State replayed = replay("6df058be", 10);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(60);
    assertThat(znode(replayed, "/log/sequenced").data()).contains(Bytes.utf8("3"));
    assertThat(znode(replayed, "/log/claimed").acl()).isNotEqualTo(Acl.OPEN);
    assertThat(znode(replayed, "/log/mail").acl()).isNotEqualTo(Acl.OPEN);
    assertThat(znode(replayed, "/log/mail-dead/ready").acl()).isEqualTo(Acl.OPEN);
    assertThat(znode(replayed, "/log/mail-dead/ready").numChildren()).isEqualTo(2);
  }

  /**
   * Protective parents, checked ACLs, private queues, a path that is too long, and a znode that is
   * open although its folder is not.
   */
  @Test
  void writesOfLevelElevenReplayUnchanged() throws IOException {
    State replayed = replay("8ac48094", 11);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(80);
    Acl alice = znode(replayed, "/log/private").acl();
    assertThat(znode(replayed, "/log/vault").acl())
        .isEqualTo(ProtectiveAcl.of(alice.entries(), List.of()));
    assertThat(znode(replayed, "/log/vault/password").data()).contains(Bytes.utf8("second"));
    assertThat(znode(replayed, "/log/payroll").acl()).isEqualTo(alice);
    assertThat(znode(replayed, "/log/mail-dead/ready").acl()).isEqualTo(alice);
    assertThat(znode(replayed, "/log/mail-dead/ready").numChildren()).isEqualTo(2);
    assertThat(replayed.find(ZPath.of("/log/" + "%".repeat(5_500)))).isNull();
    assertThat(znode(replayed, "/log/inbox").acl()).isNotEqualTo(Acl.OPEN);
    assertThat(znode(replayed, "/log/inbox/note").acl()).isEqualTo(Acl.OPEN);
  }

  /**
   * Inherited ACLs beside an open lock, a lock in a full quota, kept versions beyond that quota, a
   * requeued item, and a rejected lock request that has consumed its key.
   */
  @Test
  void writesOfLevelTwelveReplayUnchanged() throws IOException {
    State replayed = replay("70d4f9f8a", 12);

    assertThat(replayed.history().size()).as("replayed writes").isGreaterThan(100);
    Acl folder = znode(replayed, "/log/inbox").acl();
    assertThat(List.of("note", "drafts", "drafts/letter", "unread"))
        .allSatisfy(
            name -> assertThat(znode(replayed, "/log/inbox/" + name).acl()).isEqualTo(folder));
    assertThat(znode(replayed, "/log/inbox/sorting").acl()).isEqualTo(Acl.OPEN);
    assertThat(znode(replayed, "/log/hits").contentType()).contains(RecipeZnodes.COUNTER_MARKER);
    assertThat(znode(replayed, "/log/team/leader").numChildren()).isEqualTo(1);
    assertThat(replayed.find(ZPath.of("/log/team/excess"))).isNull();
    assertThat(znode(replayed, "/log/retried/ready").numChildren()).isEqualTo(2);
    assertThat(znode(replayed, "/log/released").numChildren()).isZero();
    assertThat(replayed.policies().at(ZPath.of("/log/checked"))).isNotNull();
    assertThat(replayed.kept().purges()).hasSize(2);
    assertThat(replayed.kept().znodes().keptBytes(KeptVersions.rangesOf(ZPath.of("/log/team"))))
        .as("more than the quota")
        .isGreaterThan(1_500);
  }

  private static State replay(String release, int level) throws IOException {
    Path fixture = Releases.fixture(release);
    State expected;
    try (var file = Files.newInputStream(fixture.resolve("quorate.backup"))) {
      expected = BackupFile.read(file).state();
    }

    State replayed =
        ArchiveReader.recover(
                fixture.resolve("archive").toString(),
                ArchiveReader.RecoveryTarget.NEWEST,
                Assertions::fail)
            .state();

    assertThat(replayed.level()).isEqualTo(level);
    assertThat(replayed.zxid()).isEqualTo(expected.zxid());
    assertThat(replayed.digest()).isEqualTo(expected.digest());
    assertThat(replayed.metadataDigest()).isEqualTo(expected.metadataDigest());
    assertThat(replayed.idempotencyCache().results().weightBytes())
        .isEqualTo(expected.idempotencyCache().results().weightBytes());
    return replayed;
  }

  private static Znode znode(State state, String path) {
    return Objects.requireNonNull(state.find(ZPath.of(path)), path);
  }
}
