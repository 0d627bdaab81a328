package io.quorate.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Settings for cluster membership, peer authentication and zones.
 *
 * @param voters the voting members of the initial cluster; empty for a single-member cluster
 * @param bootstrap whether voters without data may form a new cluster
 * @param listen the bind address for peer traffic, if it differs from the advertised address
 * @param zone this member's zone; empty for none
 * @param leaderZones preferred zones for the leader; empty for no preference
 * @param followFrom where an observer replicates the log from
 * @param electionTimeout maximum time without a message from the leader before an election
 * @param secret the shared secret with which members authenticate each other
 * @param peerAuthRequired whether peers with neither TLS nor the secret are rejected
 */
public record ClusterConfiguration(
    List<MemberAddress> voters,
    List<MemberAddress> observers,
    boolean bootstrap,
    Optional<InetSocketAddress> listen,
    String zone,
    Set<String> leaderZones,
    FollowFrom followFrom,
    Duration electionTimeout,
    Optional<String> secret,
    boolean peerAuthRequired,
    Finalization finalization) {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterConfiguration.class);
  private static final Duration DEFAULT_ELECTION_TIMEOUT = Duration.ofSeconds(1);
  private static final int MIN_SAFE_SECRET_LENGTH = 16;
  private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final String EXPECTED_ZONES =
      "names of up to 64 letters, digits, dots, dashes and underscores, such as eu-west";

  static final ValueFormat<String> ZONE_FORMAT =
      ValueFormats.matching(ZONE, "a name of 1 to 64 characters", EXPECTED_ZONES);
  static final ValueFormat<List<String>> ZONES_FORMAT =
      ValueFormats.list(ZONE, "a list of zone names", EXPECTED_ZONES);

  /** The replication source of an observer. */
  public enum FollowFrom {
    /** A member in the observer's own zone, if there is one. */
    ZONE,
    LEADER
  }

  /** When the format level rises after an upgrade. */
  public enum Finalization {
    /** As soon as every member supports the new level. */
    AUTO,
    /** At an operator's request. */
    MANUAL
  }

  static ClusterConfiguration from(ConfigValues values) {
    List<MemberAddress> voters = values.get(ConfigKeys.MEMBERS);
    List<MemberAddress> observers = values.get(ConfigKeys.OBSERVERS);
    List<MemberAddress> all = Stream.concat(voters.stream(), observers.stream()).toList();
    validateMembers(values, all);
    validateHosts(values, ConfigKeys.MEMBERS, all);
    validateHosts(values, ConfigKeys.OBSERVERS, all);
    return new ClusterConfiguration(
        voters,
        observers,
        values.get(ConfigKeys.BOOTSTRAP),
        values.get(ConfigKeys.MEMBERS_LISTEN),
        values.get(ConfigKeys.ZONE).orElse(""),
        Set.copyOf(values.get(ConfigKeys.LEADER_ZONES)),
        values.get(ConfigKeys.FOLLOW_FROM),
        electionTimeout(values),
        secret(values, all),
        values.get(ConfigKeys.TLS_REQUIRED),
        values.get(ConfigKeys.UPGRADE_FINALIZE));
  }

  private static void validateMembers(ConfigValues values, List<MemberAddress> all) {
    if (values.isEmpty(ConfigKeys.MEMBERS)) {
      validateSingleMember(values);
      return;
    }
    var seen = new HashSet<String>();
    for (MemberAddress member : all) {
      if (!seen.add("number " + member.id()) || !seen.add("address " + member.address())) {
        throw new InvalidConfigurationException(
            "quorate.members and quorate.observers",
            values.rawValue(ConfigKeys.MEMBERS) + " and " + values.rawValue(ConfigKeys.OBSERVERS),
            "members with unique IDs and addresses");
      }
    }
    int id = values.get(ConfigKeys.ID);
    if (all.stream().noneMatch(member -> member.id() == id)) {
      throw values.invalid(
          ConfigKeys.MEMBERS, "a list that includes this member (quorate.id " + id + ")");
    }
  }

  /** Rejects the hosts of one list that peers cannot connect to. */
  private static void validateHosts(
      ConfigValues values, ConfigKey<List<MemberAddress>> key, List<MemberAddress> all) {
    boolean isOnOneHost = all.stream().allMatch(MemberAddress::isWildcard);
    boolean dialsWithTls = all.size() > 1 && !values.isEmpty(ConfigKeys.TLS_CERTIFICATES);
    for (MemberAddress member : values.get(key)) {
      if (member.isWildcard() && !isOnOneHost) {
        throw values.invalid(
            key,
            ("the same list on all members, with the host at which the others reach member %d"
                    + " instead of %s. To listen on all interfaces, also set"
                    + " quorate.members-listen=%s")
                .formatted(member.id(), member.host(), member.address()));
      }
      if (dialsWithTls && member.host().contains("_")) {
        throw values.invalid(key, "a list without " + member.host() + ": " + Authority.TLS_REMEDY);
      }
    }
  }

  private static void validateSingleMember(ConfigValues values) {
    if (!values.isEmpty(ConfigKeys.OBSERVERS)) {
      throw values.invalid(
          ConfigKeys.OBSERVERS,
          "an empty value, or also set quorate.members: a single-member cluster cannot have"
              + " observers");
    }
    if (!values.isEmpty(ConfigKeys.MEMBERS_LISTEN)) {
      throw values.invalid(
          ConfigKeys.MEMBERS_LISTEN,
          "an empty value, or also set quorate.members: a single-member cluster has no replication"
              + " port");
    }
  }

  private static Duration electionTimeout(ConfigValues values) {
    Duration tick = values.get(ConfigKeys.TICK_TIME);
    Duration election =
        values
            .get(ConfigKeys.ELECTION_TIMEOUT)
            .orElse(Collections.min(List.of(tick, DEFAULT_ELECTION_TIMEOUT)));
    if (election.compareTo(tick) > 0) {
      throw values.invalid(
          ConfigKeys.ELECTION_TIMEOUT,
          "at most quorate.tick-time, which is " + values.rawValue(ConfigKeys.TICK_TIME));
    }
    return election;
  }

  private static Optional<String> secret(ConfigValues values, List<MemberAddress> members) {
    Optional<String> secret = values.get(ConfigKeys.MEMBERS_SECRET);
    if (secret.isEmpty() && values.isEmpty(ConfigKeys.TLS_CERTIFICATES)) {
      Stream<String> advertised =
          members.stream().filter(member -> !isLoopback(member)).map(MemberAddress::address);
      Stream<String> bound =
          values.get(ConfigKeys.MEMBERS_LISTEN).stream()
              .filter(listen -> !listen.getAddress().isLoopbackAddress())
              .map(listen -> values.rawValue(ConfigKeys.MEMBERS_LISTEN));
      Optional<String> remoteAddress = Stream.concat(advertised, bound).findFirst();
      if (remoteAddress.isPresent()) {
        throw values.invalid(ConfigKeys.MEMBERS_SECRET, expectedSecret(remoteAddress.get()));
      }
    }
    if (secret.isPresent() && secret.get().length() < MIN_SAFE_SECRET_LENGTH) {
      LOG.warn("quorate.members-secret is short enough to be guessed. Use 32 random bytes");
    }
    if (!members.isEmpty() && !values.get(ConfigKeys.TLS_REQUIRED)) {
      LOG.warn(
          "The replication port accepts unauthenticated peers. Remove quorate.tls.required=false"
              + " once all members have the secret or certificates");
    }
    return secret;
  }

  /** Whether the member's address is a loopback address. An unresolvable name counts as remote. */
  private static boolean isLoopback(MemberAddress member) {
    try {
      return InetAddress.getByName(member.host()).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static String expectedSecret(String remoteAddress) {
    return "the same long random string on all members, for example from \"openssl rand -base64"
        + " 32\", or set quorate.tls.certificates, .key and .trusted. The address "
        + remoteAddress
        + " is reachable from other hosts, so anyone could impersonate a member. During a rolling"
        + " restart that adds the secret or certificates to a running cluster, also set"
        + " quorate.tls.required=false";
  }

  /** The voters and observers of the initial cluster; empty for a single-member cluster. */
  public List<MemberAddress> all() {
    return Stream.concat(voters.stream(), observers.stream()).toList();
  }
}
