package io.quorate.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EtcdPasswordsTest {
  @Test
  void bcryptHashAcceptsLongerPasswordAsEtcdDoes() {
    String first72Bytes = "é".repeat(36);
    var hash = EtcdPasswords.hash(first72Bytes);

    assertThat(EtcdPasswords.matches(hash, first72Bytes + "12345678")).isTrue();
    assertThat(EtcdPasswords.matches(hash, "é".repeat(35) + "è12345678")).isFalse();
  }

  @Test
  void emptyPasswordNeverMatches() {
    var hash = EtcdPasswords.hash("");

    assertThat(EtcdPasswords.matches(hash, "")).isFalse();
    assertThat(EtcdPasswords.matches(hash, "\0")).isFalse();
    assertThat(EtcdPasswords.matches(hash, "\0".repeat(72) + "x")).isFalse();
  }

  @Test
  void shortPasswordAcceptsNoSuffix() {
    assertThat(EtcdPasswords.matches(EtcdPasswords.hash("pw"), "pw" + "x".repeat(80))).isFalse();
  }
}
