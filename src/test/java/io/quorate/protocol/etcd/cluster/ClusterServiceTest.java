package io.quorate.protocol.etcd.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.quorate.protocol.etcd.api.Member;
import io.quorate.protocol.etcd.api.MemberAddRequest;
import io.quorate.protocol.etcd.api.MemberAddResponse;
import io.quorate.protocol.etcd.api.MemberListRequest;
import io.quorate.protocol.etcd.api.MemberPromoteRequest;
import io.quorate.protocol.etcd.api.MemberRemoveRequest;
import io.quorate.protocol.etcd.api.MemberUpdateRequest;
import io.quorate.protocol.etcd.auth.EtcdAuthenticator;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.InMemoryKvStore;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.protocol.etcd.rpc.TestCallers;
import io.quorate.security.auth.Authenticator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClusterServiceTest {
  private static final EtcdCaller OPERATOR = TestCallers.operator();

  private final InMemoryKvStore keys = new InMemoryKvStore();
  private final InMemoryClusterView cluster = new InMemoryClusterView(() -> 2379);
  private final ClusterService service =
      new ClusterService(
          cluster,
          new EtcdAuthenticator(keys, new Authenticator(Optional.empty()), false),
          new ResponseHeaders(() -> new MemberRaftStatus(7, 1, 3, 1), keys),
          "http");

  private MemberAddResponse add(String url, boolean learner) {
    var request = MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(learner);
    return service.add(request.build(), OPERATOR).join();
  }

  private List<Member> members() {
    return service.list(MemberListRequest.getDefaultInstance(), OPERATOR).join().getMembersList();
  }

  @Test
  void addedMemberIsListedAsUnstartedUntilItStarts() {
    MemberAddResponse added = add("http://b:2380", false);

    assertThat(added.getMember().getID()).isEqualTo(2);
    assertThat(added.getMembersList()).isEqualTo(members());
    assertThat(members())
        .extracting(Member::getID, Member::getName, Member::getClientURLsCount)
        .containsExactly(tuple(1L, "1", 1), tuple(2L, "", 0));

    cluster.start(2);

    assertThat(members())
        .extracting(Member::getName, Member::getClientURLsCount)
        .containsExactly(tuple("1", 1), tuple("2", 1));
  }

  @Test
  void pendingMembersHaveUniqueIdsAndPeerUrls() {
    add("http://b:2380", false);

    assertThat(add("http://c:2380", true).getMember().getID()).isEqualTo(3);
    assertThatThrownBy(() -> add("http://b:2380", false))
        .hasMessageContaining("etcdserver: Peer URLs already exists");
  }

  @Test
  void pendingMemberCanBeUpdatedAndRemovedButNotPromoted() {
    add("http://b:2380", true);

    service
        .update(
            MemberUpdateRequest.newBuilder().setID(2).addPeerURLs("http://c:2380").build(),
            OPERATOR)
        .join();
    assertThat(members()).last().matches(member -> member.getPeerURLs(0).equals("http://c:2380"));
    assertThatThrownBy(
            () -> service.promote(MemberPromoteRequest.newBuilder().setID(2).build(), OPERATOR))
        .hasMessageContaining("can only promote a learner member which is in sync with leader");

    var removed =
        service.remove(MemberRemoveRequest.newBuilder().setID(2).build(), OPERATOR).join();
    assertThat(removed.getMembersList()).extracting(Member::getID).containsExactly(1L);
  }

  @Test
  void startedMemberMovesToAnUnusedPeerUrl() {
    add("http://b:2380", false);
    add("http://c:2380", false);
    cluster.start(2);
    var request = MemberUpdateRequest.newBuilder().setID(2).addPeerURLs("http://d:2380");

    assertThat(service.update(request.build(), OPERATOR).join().getMembers(1).getPeerURLsList())
        .containsExactly("http://d:2380");
    assertThatThrownBy(
            () -> service.update(request.setPeerURLs(0, "http://c:2380").build(), OPERATOR).join())
        .hasMessageContaining("etcdserver: Peer URLs already exists");
  }

  @Test
  void onlyStartedVoterCannotBeRemoved() {
    add("http://b:2380", false);

    assertThatThrownBy(
            () ->
                service.remove(MemberRemoveRequest.newBuilder().setID(1).build(), OPERATOR).join())
        .hasMessageContaining(
            "etcdserver: re-configuration failed due to not enough started members");
  }
}
