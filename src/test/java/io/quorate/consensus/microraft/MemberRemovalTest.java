package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberRemovalTest {
  private final AddressedCluster cluster = new AddressedCluster();

  /** One of the 2 running members is the leader. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void removalThatWouldLoseTheQuorumIsRejected(int running) throws IOException {
    cluster.start("abc", 1, 2, 3);
    assertThat(cluster.writable()).hasSize(3);
    cluster.stop(2);
    cluster.runSeconds(10);

    var removal = cluster.member(1).removeMember(running).toCompletableFuture();

    assertThat(cluster.writable()).containsExactly(1, 3);
    assertThat(removal.exceptionNow())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("unreachable voters [2]");

    for (int id : new int[] {2, 3}) {
      var accepted = cluster.member(1).removeMember(id);
      cluster.runSeconds(10);
      assertThat(accepted).isCompleted();
    }
    assertThat(cluster.writable()).containsExactly(1);
  }
}
