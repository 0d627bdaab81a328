package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests, in simulated time, the return of member 3, which has missed membership changes. */
class RejoinTest {
  private final AddressedCluster cluster = new AddressedCluster();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.quorate.consensus");
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void start() throws IOException {
    log.start();
    logger.addAppender(log);
    cluster.start("abc", 1, 2, 3);
    assertThat(cluster.writable()).hasSize(3);
  }

  @AfterEach
  void checkFailures() {
    logger.detachAppender(log);
    assertThat(cluster.failures).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberRejoinsUnderLeaderAddedMeanwhile(boolean checksCertificates) throws IOException {
    cluster.checksCertificates = checksCertificates;
    cluster.stop(3);
    add("abcd", 4);
    complete(cluster.member(4).transferLeadership(4));

    cluster.start("abc", 3);

    assertThat(cluster.writable()).containsExactly(1, 2, 3, 4);
    assertThat(cluster.member(3).leadership().leaderId()).isEqualTo(4);
    assertThat(warnings()).noneMatch(warning -> warning.contains("receives nothing"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberRejoinsUnderLeaderAddedAndMovedMeanwhile(boolean checksCertificates)
      throws IOException {
    cluster.checksCertificates = checksCertificates;
    cluster.stop(3);
    add("abcd", 4);
    complete(cluster.member(4).updateAddress(4, "x:1"));
    cluster.start("abcx", 4);
    cluster.runSeconds(10);
    complete(cluster.member(4).transferLeadership(4));

    cluster.start("abc", 3);

    assertThat(cluster.writable()).containsExactly(1, 2, 3, 4);
  }

  @Test
  void memberRejoinsUnderLeaderThatReusesAnIdAtAnotherAddress() throws IOException {
    add("abcd", 4);
    cluster.stop(3);
    remove(4);
    cluster.wipe(4);
    add("abcx", 4);
    complete(cluster.member(4).transferLeadership(4));

    cluster.start("abc", 3);

    assertThat(cluster.writable()).containsExactly(1, 2, 3, 4);
  }

  @Test
  void memberVotesForCandidateAddedMeanwhile() throws IOException {
    replaceAllPeers();
    cluster.stop(5);
    cluster.runSeconds(5);

    cluster.start("abc", 3);

    assertThat(cluster.writable()).containsExactly(3, 4);
  }

  @Test
  void memberWithoutKnownPeersWarnsWithMtlsAndRejoinsWithTheNewList() throws IOException {
    cluster.checksCertificates = true;
    replaceAllPeers();
    log.list.clear();

    cluster.start("abc", 3);
    assertThat(cluster.writable()).containsExactly(4, 5);
    assertThat(warnings()).anyMatch(warning -> warning.contains("update its quorate.members"));

    cluster.start("--cde", 3);
    assertThat(cluster.writable()).containsExactly(3, 4, 5);
  }

  @Test
  void memberWithWrongAddressOfTheLeaderWarns() throws IOException {
    complete(cluster.member(1).transferLeadership(1));

    cluster.start("xbc", 3);

    assertThat(cluster.writable()).containsExactly(1, 2);
    assertThat(warnings())
        .filteredOn(warning -> warning.contains("receives nothing"))
        .singleElement()
        .asString()
        .contains("leader=1, dialledAddress=x:1, advertisedAddress=a:1", "correct quorate.members");
  }

  @Test
  void memberWithWrongAddressOfAnAddedLeaderWarns() throws IOException {
    cluster.stop(3);
    add("abcd", 4);
    complete(cluster.member(4).transferLeadership(4));

    cluster.start("abcx", 3);

    assertThat(cluster.writable()).containsExactly(1, 2, 4);
    assertThat(warnings())
        .filteredOn(warning -> warning.contains("receives nothing"))
        .singleElement()
        .asString()
        .contains("leader=4, dialledAddress=x:1, advertisedAddress=d:1");
  }

  @Test
  void removedMemberAndLaggingPeerDoNotRestoreItsRoute() throws IOException {
    add("abcd", 4);
    cluster.isolated.add(4);
    add("abcde", 5);
    cluster.stop(3);
    cluster.runSeconds(5);
    complete(cluster.member(1).removeMember(4));
    cluster.stop(2, 5);
    cluster.runSeconds(5);

    cluster.isolated.clear();
    cluster.start("abc", 1, 3);

    assertThat(cluster.writable()).isEmpty();
    assertThat(cluster.node(3).routes).containsKey(4);
    assertThat(cluster.node(1).routes).containsOnlyKeys(2, 3, 5);
  }

  @Test
  void removedMemberDoesNotRejoin() throws IOException {
    add("abcd", 4);
    cluster.stop(4);
    cluster.runSeconds(5);
    complete(cluster.member(2).removeMember(4));
    cluster.stop(2, 3);

    cluster.start("abcd", 4);
    assertThat(cluster.writable()).isEmpty();
    cluster.start("abc", 2, 3);

    assertThat(cluster.writable()).containsExactly(1, 2, 3);
    assertThat(cluster.node(1).routes).doesNotContainKey(4);
  }

  @Test
  void memberOfAnotherClusterGetsNoRoute() throws IOException {
    cluster.start("---de", 4, 5);
    cluster.runSeconds(15);
    for (int i = 0; i < 10; i++) {
      cluster.member(4).propose(new byte[1]);
    }
    cluster.runSeconds(1);

    cluster.start("abcde", 4, 5);
    cluster.runSeconds(15);

    assertThat(warnings()).anyMatch(warning -> warning.contains("Cluster ID mismatch"));
    assertThat(cluster.node(3).routes).containsOnlyKeys(1, 2);
  }

  private void replaceAllPeers() throws IOException {
    cluster.stop(3);
    add("abcd", 4);
    remove(1);
    add("-bcde", 5);
    remove(2);
  }

  private void add(String hosts, int id) throws IOException {
    cluster.runSeconds(5);
    cluster.start(hosts, id);
    complete(cluster.member(2).addMember(new Member(id, hosts.charAt(id - 1) + ":1", Role.VOTER)));
  }

  private void remove(int id) {
    int successor = id == 4 ? 2 : 4;
    cluster.runSeconds(5);
    complete(cluster.member(successor).transferLeadership(successor));
    complete(cluster.member(successor).removeMember(id));
    cluster.stop(id);
  }

  private void complete(CompletionStage<?> request) {
    cluster.runSeconds(5);
    assertThat(request).isCompleted();
  }

  private List<String> warnings() {
    return log.list.stream()
        .filter(event -> event.getLevel() == Level.WARN)
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }
}
