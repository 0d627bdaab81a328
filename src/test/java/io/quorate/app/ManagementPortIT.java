package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the bind address of {@code management.server.port}. 127.0.0.2 represents any other
 * interface.
 */
@Requires(Prerequisite.LINUX)
class ManagementPortIT {
  @ParameterizedTest
  @CsvSource({
    "--quorate.listen=127.0.0.1, 127.0.0.1, 127.0.0.2",
    "--management.server.address=127.0.0.2, 127.0.0.2, 127.0.0.1"
  })
  void managementPortBindsOnlyConfiguredAddress(
      String option, String open, String closed, @TempDir Path dir) throws Exception {
    int port = MemberProcess.freePort();
    List<String> options = List.of("--management.server.port=" + port, option);
    try (var member = MemberProcess.start(dir.resolve("data"), MemberProcess.freePort(), options)) {
      await().atMost(Duration.ofMinutes(3)).until(() -> accepts(open, port));

      assertThat(accepts(closed, port)).as(member.output()).isFalse();
    }
  }

  private static boolean accepts(String address, int port) {
    try (var socket = new Socket(address, port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
