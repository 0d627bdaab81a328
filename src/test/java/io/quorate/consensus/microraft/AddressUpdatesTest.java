package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.UnknownOutcomeException;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class AddressUpdatesTest {
  private final AddressedCluster cluster = new AddressedCluster();

  @BeforeEach
  void start() throws IOException {
    cluster.start("abc", 1, 2, 3);
    assertAllWritableAt("abc");
  }

  @AfterEach
  void checkFailures() {
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void addressOutlivesARestartWithTheOldConfiguration() throws IOException {
    cluster.start("abx", 3);
    assertThat(cluster.writable()).containsExactly(1, 2);

    move(3, "x:1");
    move(3, "x:1");
    assertAllWritableAt("abx");

    cluster.start("abc", 1, 2, 3);
    assertAllWritableAt("abx");
  }

  @Test
  void allMembersMoveInOneRollingRestart() throws IOException {
    move(1, "x:1");
    move(2, "y:1");
    move(3, "z:1");

    for (int id = 1; id <= 3; id++) {
      assertThat(cluster.writable()).hasSize(3);
      cluster.start("abc", id);
    }

    assertAllWritableAt("xyz");
  }

  @Test
  void memberThatMissedTheChangeLearnsItFromTheMovedOne() throws IOException {
    cluster.stop(2);
    cluster.runSeconds(5);
    move(3, "x:1");
    cluster.stop(1);

    cluster.start("abc", 2, 3);

    assertThat(cluster.writable()).containsExactly(2, 3);
  }

  @Test
  void memberThatAdvertisesItsOldAddressIsFoundAtTheNewOne() throws IOException {
    cluster.start("abc", 3);
    cluster.node(3).boundAddress = "x:1";
    cluster.runSeconds(5);

    move(3, "x:1");

    assertAllWritableAt("abx");
  }

  @Test
  void configurationAloneStillMovesAMember() throws IOException {
    move(3, "x:1");

    cluster.start("aby", 1, 2, 3);
    assertAllWritableAt("aby");

    move(3, "c:1");
    cluster.start("aby", 3);
    assertAllWritableAt("abc");
  }

  @Test
  void rebuiltMemberWithTheOldConfigurationFindsTheMovedOnes() throws IOException {
    move(2, "y:1");
    move(3, "z:1");
    cluster.wipe(1);

    cluster.start("abc", 1, 2, 3);

    assertAllWritableAt("ayz");
  }

  @Test
  void newMemberDoesNotInheritTheAddressOfARemovedOne() throws IOException {
    move(3, "x:1");
    cluster.member(1).removeMember(3);
    cluster.runSeconds(5);
    cluster.wipe(3);

    cluster.start("abc", 3);

    assertAllWritableAt("abc");
  }

  @Test
  void changeWithoutAMajorityIsUnknownAndLosesToALaterOne() throws IOException {
    cluster.member(2).transferLeadership(2);
    cluster.runSeconds(3);
    cluster.isolated.add(2);
    assertThat(failureOf(cluster.member(2).updateAddress(3, "y:1")))
        .isInstanceOf(UnknownOutcomeException.class);

    move(3, "x:1");
    cluster.isolated.clear();
    cluster.start("abc", 3);

    assertAllWritableAt("abx");
  }

  @Test
  void conflictingRequestsChangeNothing() {
    assertThat(failureOf(cluster.member(1).addMember(new Member(3, "x:1", Role.VOTER))))
        .hasMessageContaining("PATCH /cluster/members/3");
    assertThat(failureOf(cluster.member(1).updateAddress(3, "b:1")))
        .hasMessageContaining("member 2 has the address");
    assertThat(failureOf(cluster.member(1).updateAddress(4, "x:1")))
        .hasMessageContaining("no member 4");
    assertAllWritableAt("abc");
  }

  private void move(int id, String address) {
    CompletionStage<Void> moved = cluster.member(1).updateAddress(id, address);
    cluster.runSeconds(1);
    assertThat(moved).isCompleted();
  }

  private Throwable failureOf(CompletionStage<?> request) {
    cluster.runSeconds(11);
    return request.toCompletableFuture().exceptionNow();
  }

  private void assertAllWritableAt(String hosts) {
    assertThat(cluster.writable()).containsExactly(1, 2, 3);
    for (int id = 1; id <= 3; id++) {
      var member = new Member(id, hosts.charAt(id - 1) + ":1", Role.VOTER);
      assertThat(cluster.node(id).boundAddress).isEqualTo(member.address());
      for (int viewer = 1; viewer <= 3; viewer++) {
        assertThat(cluster.member(viewer).membership().progress())
            .anyMatch(progress -> progress.member().equals(member));
      }
    }
  }
}
