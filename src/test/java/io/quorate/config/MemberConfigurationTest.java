package io.quorate.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemberConfigurationTest {
  private static MemberConfiguration configure(String... keysAndValues) {
    Map<String, String> properties = new HashMap<>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      properties.put(keysAndValues[i], keysAndValues[i + 1]);
    }
    return MemberConfiguration.from(new ConfigValues(properties));
  }

  @ParameterizedTest
  @CsvSource({
    "'1@0.0.0.0:9641,2@127.0.0.1:9642', '', 0.0.0.0:9641",
    "'1@[::]:9641,2@127.0.0.1:9642', '', [::]:9641",
    "2@127.0.0.1:9642, 1@0.0.0.0:9641, 0.0.0.0:9641"
  })
  void memberThatListsItselfAsAWildcardIsRejected(String voters, String observers, String listen) {
    assertThatThrownBy(() -> configure("quorate.members", voters, "quorate.observers", observers))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("quorate.members-listen=" + listen));
    assertThat(MemberAddress.isValid(listen)).isFalse();
  }

  @Test
  void membersOnOneHostMayAllBeWildcards() {
    MemberConfiguration configuration =
        configure(
            "quorate.members",
            "1@0.0.0.0:9641,2@0.0.0.0:9642",
            "quorate.members-secret",
            "a text that both members share");

    assertThat(configuration.cluster().voters()).hasSize(2);
  }

  @Test
  void defaultsDescribeSingleMemberCluster() {
    MemberConfiguration configuration = configure();

    assertThat(configuration.id()).isEqualTo(1);
    assertThat(configuration.cluster().voters()).isEmpty();
    assertThat(configuration.zookeeper().port()).isEqualTo(2181);
    assertThat(configuration.containerDelay()).isEqualTo(Duration.ofMinutes(1));
    assertThat(configuration.shared().maxDataBytes()).isEqualTo(1 << 20);
    assertThat(configuration.shared().history().count()).isEqualTo(100_000);
    assertThat(configuration.shared().history().bytes()).isEqualTo(64L << 20);
    assertThat(configuration.shared().tickTime()).isEqualTo(Duration.ofSeconds(2));
  }

  @ParameterizedTest
  @CsvSource({"'', '', -1", "'', -1, -1", "'', 8081, 2181", "2182, '', 2182", "-1, 8081, -1"})
  void tlsClosesThePlaintextZooKeeperPortUnlessOneIsRequested(
      String zooKeeperPort, String httpPort, int expected) {
    Map<String, String> keys =
        Map.of(
            "quorate.tls.certificates", "pom.xml",
            "quorate.tls.key", "pom.xml",
            "quorate.tls.trusted", "pom.xml",
            "quorate.tls.http-port", httpPort,
            "quorate.zookeeper.port", zooKeeperPort);

    MemberConfiguration configuration = MemberConfiguration.from(new ConfigValues(keys));

    assertThat(configuration.zookeeper().port()).isEqualTo(expected);
    assertThat(configuration.zookeeper().securePort()).isEqualTo(2281);
  }

  @Test
  void keyInsteadOfItsFileNameIsNotRepeated() {
    var keys =
        Map.of(
            "quorate.tls.certificates",
            "pom.xml",
            "quorate.tls.key",
            "-----BEGIN PRIVATE KEY-----\nsecret",
            "quorate.tls.trusted",
            "pom.xml");

    assertThatThrownBy(() -> MemberConfiguration.from(new ConfigValues(keys)))
        .hasMessageContaining("quorate.tls.key")
        .hasMessageNotContaining("secret");
  }

  @Test
  void fourLetterWordsAcceptWildcardOrList() {
    String commands = "ruok,srst,crst,dirs,wchc,wchp,wchs";

    assertThat(configure("quorate.zookeeper.four-letter-words", "*").zookeeper().fourLetterWords())
        .hasSize(15)
        .containsAll(List.of(commands.split(",")));
    assertThat(
            configure("quorate.zookeeper.four-letter-words", commands)
                .zookeeper()
                .fourLetterWords())
        .hasSize(7);
  }

  /**
   * Each value would silently create a directory under the working directory, outside the volume.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/data # the volume | put the comment on its own line",
        "/data\t# the volume | put the comment on its own line",
        "/data; | a single path, without a trailing \";\"",
        "/data, | a single path, without a trailing \",\"",
        "file:/var/lib/quorate | a path without \"file:\"",
        "file:///var/lib/quorate | a path without \"file:\"",
        "C:/Program Files/Git/data | MSYS_NO_PATHCONV=1",
        "C:\\quorate\\data | a Unix path",
      })
  void malformedDataDirIsRejected(String text, String remedy) {
    assertThatThrownBy(() -> configure("quorate.data-dir", text))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains(remedy));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/srv/a#1", "/srv/16:9", "./data", "/srv/my data"})
  void unusualButValidDataDirIsAccepted(String text) {
    assertThat(configure("quorate.data-dir", text).dataDir())
        .isEqualTo(Path.of(text).toAbsolutePath().normalize());
  }

  @Test
  void membersAreParsedAsIdsAndAddresses() {
    MemberConfiguration configuration =
        configure(
            "quorate.id",
            "2",
            "quorate.members",
            "1@a:9641, 2@b:9642,3@[::1]:9643",
            "quorate.members-secret",
            "shared by all three");

    assertThat(configuration.cluster().voters()).hasSize(3);
    assertThat(configuration.cluster().voters().get(2).address()).isEqualTo("[::1]:9643");
  }

  @Test
  void rangeInErrorMessageUsesAcceptedSyntax() {
    assertThatThrownBy(
            () -> configure("quorate.archive.directory", "/backups", "quorate.archive.keep", "30"))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("with a unit, from 1h to 3660d"));
    assertThatThrownBy(() -> configure("quorate.log.segment-size", "1"))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("with a unit, from 64KB to 1GB"));
    assertThat(
            configure("quorate.archive.directory", "/backups", "quorate.archive.keep", "3660d")
                .archive())
        .isPresent();
  }

  @Test
  void remoteMembersRequireSecretOrCertificates() {
    assertThatThrownBy(() -> configure("quorate.members", "1@127.0.0.1:9641,2@192.0.2.7:9641"))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error ->
                assertThat(error.action())
                    .contains("Set quorate.members-secret", "192.0.2.7:9641", "quorate.tls"));
    assertThat(
            configure("quorate.members", "1@127.0.0.1:9641,2@[::1]:9642,3@localhost:9643")
                .cluster()
                .voters())
        .hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"192.0.2.1:9641", "127.0.0.1", "9641", "127.0.0.1:0", "127.0.0.1:65536"})
  void membersListenRequiresLocalAddressAndPort(String text) {
    String members = "1@127.0.0.1:9641,2@127.0.0.1:9642";

    assertThat(
            configure("quorate.members", members, "quorate.members-listen", "127.0.0.1:19641")
                .cluster()
                .listen())
        .contains(new InetSocketAddress("127.0.0.1", 19641));
    assertThatThrownBy(() -> configure("quorate.members", members, "quorate.members-listen", text))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("127.0.0.1:9641"));
  }

  @Test
  void nonLoopbackMembersListenRequiresSecret() {
    String members = "1@127.0.0.1:9641,2@127.0.0.1:9642";

    assertThatThrownBy(
            () -> configure("quorate.members", members, "quorate.members-listen", "0.0.0.0:9641"))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("0.0.0.0:9641 is reachable"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "quorate.id | 0",
        "quorate.id | 255",
        "quorate.id | one",
        "quorate.tick-time | banana",
        "quorate.tick-time | 1ms",
        "quorate.election-timeout | 3s",
        "quorate.max-http-session | 2000h",
        "quorate.max-data-size | 1 elephant",
        "quorate.max-data-size | 65GB",
        "quorate.history.retention | 64MB",
        "quorate.zookeeper.port | 65536",
        "quorate.zookeeper.port | -2",
        "quorate.zookeeper.four-letter-words | ruok,kill",
        "quorate.zookeeper.handshake-timeout | 1ms",
        "quorate.zookeeper.enforce-quota | perhaps",
        "quorate.members | 1@a",
        "quorate.members | 2@a:9641,3@b:9641",
        "quorate.members | 1@a:9641,1@b:9641",
        "quorate.members | 1@a:9641,2@a:9641",
        "quorate.observers | 2@a:9641",
        "quorate.members-listen | 127.0.0.1:9641",
        "quorate.zone | eu west",
        "quorate.follow-from | anybody",
        "quorate.leader-zones | eu-west,",
        "quorate.super-digest | super",
        "quorate.super-digest | super:c2VjcmV0",
        "quorate.allowed-origins | console.example",
        "quorate.allowed-origins | https://console.example/",
        "quorate.allowed-hosts | quorate.example:8080",
        "quorate.allowed-hosts | https://quorate.example",
        "quorate.listen | 192.0.2.1",
        "quorate.listen | [no:such:host]",
        "quorate.log.segment-size | 1B",
        "quorate.tls.key | /nowhere/key.pem",
      })
  void invalidValueErrorNamesKeyAndRemedy(String key, String value) {
    assertThatThrownBy(() -> configure(key, value))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> {
              assertThat(error).hasMessageContaining(key.replaceFirst("tls.key$", "tls"));
              assertThat(error.action()).contains("Set quorate.");
            });
  }

  @Test
  void shortTickTimeLowersDefaultElectionTimeout() {
    assertThat(configure("quorate.tick-time", "500ms").cluster().electionTimeout())
        .isEqualTo(Duration.ofMillis(500));
    assertThat(configure().cluster().electionTimeout()).isEqualTo(Duration.ofSeconds(1));
  }

  @ParameterizedTest
  @CsvSource({
    "quorate.super-digest, super:hush",
    "quorate.operators, digest:super:hush",
  })
  void plaintextPasswordIsRejectedWithoutEchoingIt(String key, String value) {
    assertThatThrownBy(() -> configure(key, value))
        .isInstanceOf(InvalidConfigurationException.class)
        .hasMessageNotContaining("hush");
  }

  @ParameterizedTest
  @CsvSource({
    "60s, 60000",
    "30 s, 30000",
    "0.5h, 1800000",
    "1h30m, 5400000",
    "1 h 30 min, 5400000",
    "2 Minutes, 120000",
    "PT1M, 60000",
    "0, 0",
    "250ms, 250",
    "2000, 2000",
  })
  void durationAcceptsCommonNotations(String text, long ms) {
    assertThat(configure("quorate.container-delay", text).containerDelay())
        .isEqualTo(Duration.ofMillis(ms));
  }

  /** A bare 60 would mean 60 ms, although the operator probably means 60 s. */
  @Test
  void smallDurationRequiresUnit() {
    assertThatThrownBy(() -> configure("quorate.container-delay", "60"))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error ->
                assertThat(error.action())
                    .contains("from 0ms to 1d", "60s for seconds or 60ms for milliseconds"));
  }

  @ParameterizedTest
  @CsvSource({
    "1MB, 1048576",
    "1 MiB, 1048576",
    "1m, 1048576",
    "1Mi, 1048576",
    "64Ki, 65536",
    "10M, 10485760",
    "1.5 MB, 1572864",
    "64kb, 65536",
    "1048576, 1048576",
    "1_048_576, 1048576",
    "2048B, 2048",
  })
  void sizeAcceptsCommonNotations(String text, int bytes) {
    assertThat(configure("quorate.max-data-size", text).shared().maxDataBytes()).isEqualTo(bytes);
  }

  /** Otherwise the data would be stored in a directory named "~" under the working directory. */
  @ParameterizedTest
  @CsvSource({"~/quorate", "$HOME/quorate", "%APPDATA%/quorate"})
  void pathThatNeedsShellExpansionIsRejected(String path) {
    assertThatThrownBy(() -> configure("quorate.data-dir", path))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("a literal path"));
  }

  @Test
  void booleanAndRetentionAcceptAlternativeNotations() {
    assertThat(configure("quorate.tls.required", "No").cluster().peerAuthRequired()).isFalse();
    assertThat(configure("quorate.tls.required", "on").cluster().peerAuthRequired()).isTrue();
    assertThat(configure("quorate.audit-keep", "30d, 2 GiB").audit().days()).isEqualTo(30);
    assertThat(configure("quorate.audit-keep", "90 days, 1GB").audit().isDefaultRetention())
        .isFalse();
    assertThat(configure("quorate.audit", "all").audit().isDefaultRetention()).isTrue();
  }
}
