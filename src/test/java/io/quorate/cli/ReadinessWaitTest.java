package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.testing.FreePorts;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ReadinessWaitTest {
  @Test
  void waitEndsOnceOneMemberIsReady() throws IOException {
    var probes = new AtomicInteger();
    try (var member =
        new MockMember(
            request -> MockResponse.of(probes.incrementAndGet() < 2 ? 503 : 200, "{}"))) {
      String servers = "http://127.0.0.1:" + FreePorts.take() + "," + member.url();

      Result result = CliTestBase.runAt(servers, "cluster", "--wait", "1m");

      assertThat(result.status()).as(result.err()).isZero();
      assertThat(probes).hasValue(2);
    }
  }

  @Test
  void waitFailsWithTheReasonIfNoMemberIsReady() throws IOException {
    try (var member = new MockMember(request -> MockResponse.of(503, "{}"))) {
      Result result = CliTestBase.runAt(member.url(), "cluster", "--wait", "0");

      assertThat(result.status()).isOne();
      assertThat(result.err()).contains(member.url() + "=HTTP status 503");
    }
  }
}
