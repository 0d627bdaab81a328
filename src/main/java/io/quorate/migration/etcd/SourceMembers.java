package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.state.EtcdMigration.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Finds the members of the source cluster. A member is identified by the ID in its responses, never
 * by its address: several URLs may lead to one member, and an advertised one may lead nowhere. Not
 * thread-safe.
 */
final class SourceMembers {
  private final EtcdCluster cluster;
  private final List<String> configuredUrls;

  /**
   * URLs that lead to several members. A load balancer or Kubernetes Service refuses connections
   * once the frozen members fail their health checks, so it says nothing about whether one runs.
   */
  private final Set<String> sharedUrls = new HashSet<>();

  SourceMembers(EtcdCluster cluster, List<String> configuredUrls) {
    this.cluster = cluster;
    this.configuredUrls = configuredUrls;
  }

  /**
   * Returns the first endpoint that has a quorum.
   *
   * @param rotation varies the order, so that a retry does not use the same faulty member
   */
  EtcdEndpoint connect(List<Member> known, int rotation) throws IOException {
    List<String> urls =
        Stream.concat(configuredUrls.stream(), known.stream().map(Member::url))
            .filter(url -> !url.isEmpty())
            .distinct()
            .toList();
    var reasons = new ArrayList<String>();
    for (int i = 0; i < urls.size(); i++) {
      EtcdEndpoint endpoint = cluster.endpoint(urls.get(Math.floorMod(rotation + i, urls.size())));
      try {
        endpoint.revision();
        return endpoint;
      } catch (IOException e) {
        reasons.add(String.valueOf(e.getMessage()));
      }
    }
    throw new IOException(
        "no member of etcd serves a read: "
            + String.join("; ", reasons.stream().sorted().toList()));
  }

  /**
   * Lists the members, each with a URL of its own at which it responds now or has responded before.
   * Advertised URLs are preferred, because a configured one may be a load balancer.
   */
  List<Member> discover(EtcdEndpoint source, List<Member> known) throws IOException {
    List<EtcdEndpoint.Member> listed = source.members();
    Map<String, CompletableFuture<Optional<Long>>> responders = new LinkedHashMap<>();
    Stream.concat(listed.stream().flatMap(this::advertisedUrls), configuredUrls.stream())
        .distinct()
        .forEach(
            url ->
                responders.put(
                    url,
                    CompletableFuture.supplyAsync(
                        () -> responderAt(url), Thread::startVirtualThread)));
    var reachedAt = new LinkedHashMap<EtcdEndpoint.Member, List<String>>();
    for (EtcdEndpoint.Member member : listed) {
      Stream<String> responding =
          responders.entrySet().stream()
              .filter(entry -> entry.getValue().join().equals(Optional.of(member.id())))
              .map(Map.Entry::getKey);
      Stream<String> earlier =
          known.stream().filter(old -> old.id() == member.id()).map(Member::url);
      reachedAt.put(member, Stream.concat(responding, earlier).toList());
    }
    var seen = new HashSet<String>();
    reachedAt.forEach(
        (member, urls) ->
            Stream.concat(advertisedUrls(member), urls.stream())
                .distinct()
                .filter(url -> !seen.add(url))
                .forEach(sharedUrls::add));
    var members = new ArrayList<Member>();
    reachedAt.forEach(
        (member, urls) -> {
          String own =
              urls.stream().filter(url -> !sharedUrls.contains(url)).findFirst().orElse("");
          members.add(new Member(member.id(), member.name(), own));
        });
    members.sort(Comparator.comparing(Member::name).thenComparingLong(Member::id));
    return members;
  }

  /** Omits plaintext URLs of a source that is followed over TLS, which would expose the token. */
  private Stream<String> advertisedUrls(EtcdEndpoint.Member member) {
    return member.clientUrls().stream()
        .flatMap(url -> ClientUrls.parse(url, "http").stream())
        .filter(url -> ClientUrls.isTls(url) == ClientUrls.isTls(configuredUrls.getFirst()));
  }

  private Optional<Long> responderAt(String url) {
    try {
      return Optional.of(cluster.endpoint(url).identify().memberId());
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
