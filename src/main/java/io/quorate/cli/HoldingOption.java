package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --holding} option. A picocli mixin, which {@link CliCommand#client} applies to every
 * write of the command.
 */
final class HoldingOption {
  @Option(
      names = "--holding",
      paramLabel = "PATH@FENCE",
      description = "Write only while this fencing token holds the lock, as in QUORATE_HOLDING.")
  @Nullable String value;

  Map<String, String> headers() {
    if (value == null) {
      return Map.of();
    }
    if (!value.matches("/.+@(0x\\p{XDigit}+|\\d+)")) {
      throw CliException.failed(
          "--holding must be a lock path and a fencing token, such as /report@0x2a, not \"%s\""
              .formatted(value));
    }
    int at = value.lastIndexOf('@');
    // QUORATE_HOLDING is percent-encoded already, and a typed path is not.
    String path =
        CliClient.target("", value.substring(0, at)).replaceAll("%25(\\p{XDigit}{2})", "%$1");
    return Map.of("Quorate-Holding", path + value.substring(at));
  }
}
