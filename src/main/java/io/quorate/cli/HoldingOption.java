package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --holding} option. A picocli mixin, which {@link CliCommand#client} applies to every
 * write of the command.
 */
final class HoldingOption {
  private static final String HEADER = "Quorate-Holding";
  private static final String NONE = "none";

  @Option(
      names = "--holding",
      paramLabel = "PATH@FENCE",
      description =
          "Write only while this fencing token holds the lock, or none to write unfenced (default:"
              + " the locks of the quorate lock or lead around this command).")
  @Nullable String value;

  /** The locks that fence the writes by default, and not by the option. */
  private List<String> inherited = List.of();

  /**
   * @param clusterId requests the ID of the cluster that the command writes to
   */
  Map<String, String> headers(Supplier<String> clusterId) {
    if (value == null) {
      EnclosingLocks locks = EnclosingLocks.ofThisProcess();
      inherited = locks.entries().isEmpty() ? List.of() : locks.holdingsIn(clusterId.get());
      return inherited.isEmpty() ? Map.of() : Map.of(HEADER, String.join(", ", inherited));
    }
    if (value.equals(NONE)) {
      return Map.of();
    }
    if (!value.matches("/.+@(0x\\p{XDigit}+|\\d+)")) {
      throw CliException.failed(
          "--holding must be a lock path and a fencing token, such as /report@0x2a, or none, not \"%s\""
              .formatted(value));
    }
    int at = value.lastIndexOf('@');
    // QUORATE_HOLDING is percent-encoded already, and a typed path is not.
    String path =
        CliClient.target("", value.substring(0, at)).replaceAll("%25(\\p{XDigit}{2})", "%$1");
    return Map.of(HEADER, path + value.substring(at));
  }

  boolean namesLock() {
    return value != null && !value.equals(NONE);
  }

  /** Adds the remedy to the error of a write that a lock around this command has rejected. */
  String withRemedy(String error) {
    if (!inherited.isEmpty() && error.contains("stale fencing token")) {
      return error
          + ". The quorate lock or lead around this command no longer holds its lock; a process"
          + " that may outlive it needs --holding none";
    }
    if (inherited.stream().anyMatch(holding -> deniesLock(error, holding))) {
      return error
          + ". The quorate lock or lead around this command fences its writes; grant this identity"
          + " read on that lock, or add --holding none";
    }
    return error;
  }

  private static boolean deniesLock(String error, String holding) {
    String path = URLDecoder.decode(holding.replaceFirst("@[^@]*$", ""), StandardCharsets.UTF_8);
    return Pattern.compile("not allowed to read " + Pattern.quote(path) + "[ ;:,]")
        .matcher(error)
        .find();
  }
}
