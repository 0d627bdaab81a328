package io.quorate.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase;
import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** Runs the setup commands with {@code --delete}, as a client that has only its IP address. */
record SetupRunner(WebServer server, Path dir) {
  /** In the order of their bits. */
  private static final List<String> PERMISSIONS =
      List.of("read", "write", "create", "delete", "admin");

  static List<String> names(int mask) {
    return IntStream.range(0, PERMISSIONS.size())
        .filter(bit -> (mask & (1 << bit)) != 0)
        .mapToObj(PERMISSIONS::get)
        .toList();
  }

  /** A random file may remove any policy, and other tests have policies outside its paths. */
  Result run(String command, String option, String yaml) throws IOException {
    Path file = Files.writeString(dir.resolve("setup.yaml"), yaml);
    return run(command, option, "--delete", "--allow-wider-access", "--setup=" + file, "/unused");
  }

  Result run(String... arguments) {
    return CliTestBase.runAt("http://127.0.0.1:" + server.port, arguments);
  }

  /** Asserts that one run applies the whole file. */
  void apply(String yaml, String context) throws IOException {
    Result applied = run("apply", "--yes", yaml);
    assertThat(applied.status()).as("%s%s", applied.err(), context).isZero();
    assertNoDifference(yaml, context);
  }

  void apply(String yaml) throws IOException {
    apply(yaml, yaml);
  }

  void assertNoDifference(String yaml, String context) throws IOException {
    Result plan = run("plan", "--exit-code", yaml);
    assertThat(plan.out()).as("%s%s", plan.err(), context).isEqualTo("no changes\n");
    assertThat(plan.status()).as("%s%s", plan.err(), context).isZero();
  }

  /** Returns the permissions that the policies give {@code who} at a path, as a bit mask. */
  int permissions(String who, String path) {
    State state = server.member.coordinator().state();
    String[] parts = who.split(":", 2);
    List<Identity> identities = List.of(new Identity(parts[0], parts[1]));
    int mask = 0;
    for (int permission = Acl.READ; permission <= Acl.ADMIN; permission <<= 1) {
      mask |= state.isAllowedAt(permission, identities, ZPath.of(path)) ? permission : 0;
    }
    return mask;
  }
}
