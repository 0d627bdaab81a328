package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExampleMatcherTest {
  private final ExampleMatcher matcher = new ExampleMatcher();

  @Test
  void onlyVaryingAndElidedValuesMayDiffer() {
    String documented = "{\"zxid\":\"0x5\",\n \"version\":1,…}\n";
    assertThat(matcher.matches(documented, "{\"zxid\":\"0x1f\",\"version\":1,\"a\":2}")).isTrue();
    assertThat(matcher.matches(documented, "{\"zxid\":\"0x5\",\"version\":2,\"a\":2}")).isFalse();
    assertThat(matcher.matches(documented, "{\"zxid\":\"none\",\"version\":1,\"a\":2}")).isFalse();
    assertThat(matcher.matches(documented, "")).isFalse();
    assertThat(matcher.matches("", "error")).isFalse();
  }

  @Test
  void ellipsisSpansLinesOnlyOnItsOwnLine() {
    assertThat(matcher.matches("a\n…\nd\n", "a\nb\nc\nd")).isTrue();
    assertThat(matcher.matches("a…\nd\n", "a\nb\nc\nd")).isFalse();
  }

  @Test
  void statusBodyAndShownHeadersMustMatch() {
    String response = "HTTP/1.1 200 OK\r\nA: 1\r\nB: 2\r\nC: 3\r\n\r\nblue";
    assertThat(matcher.matches("HTTP/1.1 200 OK\nC: 3\nA: 1\n\nblue\n", response)).isTrue();
    assertThat(matcher.matches("HTTP/1.1 201 Created\n\nblue\n", response)).isFalse();
    assertThat(matcher.matches("HTTP/1.1 200 OK\nA: 2\n\nblue\n", response)).isFalse();
    assertThat(matcher.matches("HTTP/1.1 200 OK\nD: 1\n\nblue\n", response)).isFalse();
    assertThat(matcher.matches("HTTP/1.1 200 OK\n", response)).isFalse();
  }

  @Test
  void laterCommandsGetRealValues() {
    assertThat(
            matcher.matches(
                "0x5 \"token\":\"ab\" \"revision\":2", "0x9 \"token\":\"cd\" \"revision\":7"))
        .isTrue();
    assertThat(matcher.withRealValues("/a@0x5 0x55 ab ?revision=2&limit=2"))
        .isEqualTo("/a@0x9 0x55 cd ?revision=7&limit=2");
  }
}
