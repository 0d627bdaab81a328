package io.quorate.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AuthorityTest {
  @ParameterizedTest
  @CsvSource({
    "http://shop_quorate:8080/a, shop_quorate, 8080",
    "http://tasks.shop_quorate, tasks.shop_quorate, -1",
    "http://shop:1/a_b, shop, 1",
    "http://[::1]:2379, [::1], 2379"
  })
  void urlIsSplitIntoHostAndPort(URI url, String host, int port) {
    assertThat(Authority.of(url)).contains(new Authority(host, port));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a_b", "http://me:secret@a_b", "http://a_b:x", "http://a..b", "http:///_"})
  void malformedUrlHasNoAuthority(URI url) {
    assertThat(Authority.of(url)).isEmpty();
  }

  @Test
  void memberWithUnderscoreIsRejectedWithTls() {
    var values =
        new ConfigValues(
            Map.of(
                "quorate.members", "1@shop_one:9641,2@shop_two:9641",
                "quorate.tls.certificates", "member.crt"));

    assertThatThrownBy(() -> ClusterConfiguration.from(values))
        .isInstanceOfSatisfying(
            InvalidConfigurationException.class,
            error -> assertThat(error.action()).contains("shop_one", Authority.TLS_REMEDY));
  }
}
