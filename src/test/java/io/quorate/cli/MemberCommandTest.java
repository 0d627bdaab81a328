package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.MockMember.MockResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberCommandTest {
  private static final OfflineCommands UNUSED =
      (OfflineCommands)
          Proxy.newProxyInstance(
              Cli.class.getClassLoader(),
              new Class<?>[] {OfflineCommands.class},
              (proxy, method, arguments) -> {
                throw new AssertionError(method);
              });

  @ParameterizedTest
  @CsvSource({
    "member add 4 localhost:9641 --role observer, POST /cluster/members",
    "member update 3 localhost:9641, PATCH /cluster/members/3",
    "member remove 2, DELETE /cluster/members/2",
    "cluster --finalize-upgrade, POST /cluster/upgrade",
    "member list, ''",
    "member update 3, ''",
    "member remove 2 3, ''",
    "cluster --finalize-upgrade --lead 2, ''"
  })
  void commandSendsItsRequestOrFailsWithoutOne(String command, String request) throws IOException {
    try (var member = new MockMember(received -> MockResponse.of(200, "{}"))) {
      String[] arguments = (command + " --server=" + member.url()).split(" ");

      int status =
          Cli.commandLine(UNUSED, OutputStream.nullOutputStream(), arguments).execute(arguments);

      assertThat(String.join(",", member.requests)).isEqualTo(request);
      assertThat(status).isEqualTo(request.isEmpty() ? 1 : 0);
    }
  }
}
