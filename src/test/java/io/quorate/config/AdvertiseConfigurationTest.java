package io.quorate.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AdvertiseConfigurationTest {
  @ParameterizedTest
  @CsvSource({
    ", 127.0.0.1, 127.0.0.3, 127.0.0.1",
    ", ::1, 127.0.0.3, [0:0:0:0:0:0:0:1]",
    ", 127.0.0.3, 127.0.0.3, ''",
    ", 0.0.0.0, 127.0.0.3, ''",
    "q1.example, 127.0.0.1, 127.0.0.3, q1.example"
  })
  void advertisedHostLeadsToTheBoundAddress(
      String configured, String bound, String replicationHost, String expected)
      throws UnknownHostException {
    var advertise = new AdvertiseConfiguration(Optional.ofNullable(configured), List.of());

    assertThat(advertise.hostFor(InetAddress.getByName(bound), replicationHost))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0", "[::]", "q1:2379", "http://q1", "a,b"})
  void unusableHostIsRejected(String host) {
    assertThatThrownBy(() -> AdvertiseConfiguration.HOST_FORMAT.parser().parse("key", host))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            e -> assertThat(e.action()).contains("without a scheme or a port"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"q1:2379", "http://q1", "http://q1:65536", "http://0.0.0.0:2379"})
  void unusableUrlIsRejected(String url) {
    assertThatThrownBy(() -> AdvertiseConfiguration.URLS_FORMAT.parser().parse("key", url))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            e -> assertThat(e.action()).contains("with a port and no path"));
  }
}
