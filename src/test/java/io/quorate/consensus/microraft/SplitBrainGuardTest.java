package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The recovery procedures, with steps repeated, omitted and run on every member. */
class SplitBrainGuardTest {
  private final AddressedCluster cluster = new AddressedCluster();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void emptyMembersJoinTheRestoredOne(int id) throws IOException {
    cluster.restore(id);

    cluster.start("abc", 1, 2, 3);

    assertAllHaveTheDataOf(id);
  }

  @ParameterizedTest
  @CsvSource({"1,2,3", "3,2,1", "2,1,3"})
  void restoreOnEveryMemberLeavesOneServing(int first, int second, int third) throws IOException {
    cluster.restore(1, 2, 3);
    for (int id : List.of(first, second, third)) {
      cluster.start("abc", id);
      assertThat(cluster.writable()).isSubsetOf(1);
    }
    assertThat(cluster.writable()).containsExactly(1);

    cluster.wipe(2, 3);
    cluster.start("abc", 2, 3);

    assertAllHaveTheDataOf(1);
  }

  @Test
  void partitionedRestoredMembersLeaveOneServing() throws IOException {
    cluster.restore(1, 2, 3);
    cluster.isolated.addAll(List.of(1, 2, 3));

    cluster.start("abc", 1, 2, 3);

    assertThat(cluster.writable()).containsExactly(1);
  }

  @Test
  void restoredMemberAwaitsOnlyListedPeers() throws IOException {
    cluster.restore(2);

    cluster.start("-bc", 2, 3);

    assertThat(cluster.writable()).containsExactly(2, 3);
  }

  @Test
  void recoveryOnEveryMemberLeavesOneServing() throws IOException {
    cluster.bootstrapAlone(1, 2, 3);

    cluster.start("abc", 3, 2, 1);

    assertThat(cluster.writable()).containsExactly(1);
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void strayPeerNeitherStopsNorReplacesASoleVoter() throws IOException {
    cluster.bootstrapAlone(2);
    cluster.restore(1);
    cluster.start("abc", 2);
    assertThat(cluster.writable()).containsExactly(2);

    cluster.start("abc", 1);
    assertThat(cluster.writable()).containsExactly(2);

    cluster.stop(2);
    cluster.start("abc", 1);
    assertThat(cluster.writable()).isEmpty();

    cluster.start("abc", 2);
    assertThat(cluster.writable()).containsExactly(2);
  }

  @Test
  void restoredMemberWaitsUntilTheOldClusterIsEmptied() throws IOException {
    emptyMembersJoinTheRestoredOne(2);

    cluster.restore(1);
    cluster.start("abc", 1);
    assertThat(cluster.writable()).containsExactly(2, 3);

    cluster.wipe(2, 3);
    cluster.start("abc", 2, 3);
    assertAllHaveTheDataOf(1);
  }

  @Test
  void recoveredMemberYieldsOnlyToAQuorumOfTheOldCluster() throws IOException {
    cluster.start("abc", 1, 2, 3);
    assertThat(cluster.writable()).hasSize(3);
    cluster.stop(3);
    cluster.bootstrapAlone(1);
    cluster.start("abc", 1);
    assertThat(cluster.writable()).containsExactly(1);

    cluster.start("abc", 3);

    assertThat(cluster.writable()).containsExactly(2, 3);
    assertThat(cluster.failures).singleElement().asString().contains("peers=[2, 3]");
  }

  @Test
  void twoOfFiveVotersYieldToTheOldMajority() throws IOException {
    cluster.start("abcde", 1, 2, 3, 4, 5);
    assertThat(cluster.writable()).hasSize(5);
    cluster.stop(3, 4, 5);
    cluster.wipe(2);
    cluster.restore(1);
    cluster.start("abcde", 1, 2);
    assertThat(cluster.writable()).containsExactly(1, 2);

    cluster.start("abcde", 3, 4, 5);

    assertThat(cluster.writable()).containsExactly(3, 4, 5);
  }

  @Test
  void oneOfTwoRecoveredMembersStopsWhenTheirPartitionHeals() throws IOException {
    cluster.bootstrapAlone(1, 2);
    cluster.isolated.add(1);
    cluster.start("abc", 1, 2);
    cluster.runSeconds(10);

    cluster.isolated.clear();

    assertThat(cluster.writable()).containsExactly(1);
  }

  @Test
  void rebuildingAMajorityAtOnceStartsNoSecondCluster() throws IOException {
    emptyMembersJoinTheRestoredOne(3);

    cluster.wipe(1, 2);
    cluster.start("abc", 1, 2);

    assertThat(cluster.writable()).isEmpty();
  }

  private void assertAllHaveTheDataOf(int source) {
    assertThat(cluster.writable()).containsExactly(1, 2, 3);
    for (int id = 1; id <= 3; id++) {
      assertThat(cluster.node(id).log.state()).startsWith("data of " + source);
    }
    assertThat(cluster.failures).isEmpty();
  }
}
