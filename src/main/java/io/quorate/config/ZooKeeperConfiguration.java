package io.quorate.config;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Settings of the ZooKeeper client ports.
 *
 * @param port the plaintext port; 0 for any free port, -1 to disable
 * @param securePort the TLS port; 0 for any free port, -1 to disable
 * @param handshakeTimeout time after which a connection without a session handshake is closed
 */
public record ZooKeeperConfiguration(
    int port,
    int securePort,
    Set<String> fourLetterWords,
    int maxConnectionsPerAddress,
    int maxConnections,
    Duration handshakeTimeout) {

  private static final int DEFAULT_PORT = 2181;
  private static final int DEFAULT_SECURE_PORT = 2281;
  private static final List<String> FOUR_LETTER_WORDS =
      List.of(
          "conf", "cons", "crst", "dirs", "dump", "envi", "isro", "mntr", "ruok", "srst", "srvr",
          "stat", "wchc", "wchp", "wchs");

  static final ValueFormat<Set<String>> FOUR_LETTER_WORDS_FORMAT =
      ValueFormat.ofList(
          "a list from `" + String.join(",", FOUR_LETTER_WORDS) + "`, or `*` for all",
          ZooKeeperConfiguration::parseFourLetterWords);

  static ZooKeeperConfiguration from(ConfigValues values) {
    return new ZooKeeperConfiguration(
        plaintextPort(values),
        securePort(values),
        values.get(ConfigKeys.ZOOKEEPER_FOUR_LETTER_WORDS),
        values.get(ConfigKeys.ZOOKEEPER_MAX_CONNECTIONS_PER_ADDRESS),
        values.get(ConfigKeys.ZOOKEEPER_MAX_CONNECTIONS),
        values.get(ConfigKeys.ZOOKEEPER_HANDSHAKE_TIMEOUT));
  }

  /** With TLS, the plaintext port is enabled by default only while HTTP has one too. */
  private static int plaintextPort(ConfigValues values) {
    boolean servesPlaintextHttp =
        values.isEmpty(ConfigKeys.TLS_CERTIFICATES)
            || values.get(ConfigKeys.TLS_HTTP_PORT).orElse(-1) >= 0;
    return values.get(ConfigKeys.ZOOKEEPER_PORT).orElse(servesPlaintextHttp ? DEFAULT_PORT : -1);
  }

  /** The TLS port is enabled by default if TLS is configured. */
  private static int securePort(ConfigValues values) {
    boolean hasTls = !values.isEmpty(ConfigKeys.TLS_CERTIFICATES);
    Optional<Integer> port = values.get(ConfigKeys.ZOOKEEPER_SECURE_PORT);
    if (port.isPresent() && port.get() >= 0 && !hasTls) {
      throw values.invalid(
          ConfigKeys.ZOOKEEPER_SECURE_PORT,
          "-1, or also set quorate.tls.certificates, .key and .trusted");
    }
    return port.orElse(hasTls ? DEFAULT_SECURE_PORT : -1);
  }

  private static Set<String> parseFourLetterWords(String key, String text) {
    var words = new HashSet<String>();
    for (String part : text.split(",", -1)) {
      String word = part.trim();
      if (word.equals("*")) {
        words.addAll(FOUR_LETTER_WORDS);
      } else if (FOUR_LETTER_WORDS.contains(word)) {
        words.add(word);
      } else if (!word.isEmpty()) {
        throw new InvalidConfigurationException(
            key, text, "\"*\" or a list from " + String.join(",", FOUR_LETTER_WORDS));
      }
    }
    return Set.copyOf(words);
  }
}
