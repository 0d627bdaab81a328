package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HttpDateTest {
  @Test
  void cachedDateIsUsedOnlyWithinItsSecond() {
    assertThat(HttpDate.format(1_999)).isEqualTo("Thu, 01 Jan 1970 00:00:01 GMT");
    assertThat(HttpDate.format(2_000)).isEqualTo("Thu, 01 Jan 1970 00:00:02 GMT");
    assertThat(HttpDate.format(1_000)).isEqualTo("Thu, 01 Jan 1970 00:00:01 GMT");
  }
}
