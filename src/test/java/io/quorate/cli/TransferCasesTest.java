package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.quorate.testing.TransferCase;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the cases of apply, import and export that the CLI shares with the console. */
class TransferCasesTest extends CliTestBase {
  @ParameterizedTest
  @MethodSource("io.quorate.testing.TransferCase#all")
  void cliFollowsTheSharedRules(TransferCase test, @TempDir Path directory) throws Exception {
    test.verify(
        URI.create(url()),
        directory,
        (root, local) -> {
          if (test.has("incomplete")) {
            return exportToStandardOutput(root, local);
          }
          Result result = transfer(test, root, local.toString());
          return new TransferCase.Outcome(result.status() == 0, result.err());
        });
  }

  private static TransferCase.Outcome exportToStandardOutput(String root, Path local) {
    Result result = run("export", root, "-");
    assertThat(result.status()).isOne();
    assertThatNoException().isThrownBy(() -> Files.writeString(local, result.out()));
    return new TransferCase.Outcome(true, result.err());
  }

  private static Result transfer(TransferCase test, String root, String local) {
    if (test.has("apply")) {
      return run("apply", local, root, "--yes", "--delete=" + test.has("delete"));
    }
    return test.has("import")
        ? run("import", local, root, "--keep=" + test.has("keep"))
        : run("export", root, local);
  }
}
