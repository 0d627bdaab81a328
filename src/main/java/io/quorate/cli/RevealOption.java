package io.quorate.cli;

import io.quorate.cli.client.Secrets;
import picocli.CommandLine.Option;

/** The {@code --reveal} option of the commands that print values. A picocli mixin. */
final class RevealOption {
  @Option(
      names = "--reveal",
      description = "Print values that a rule marks as secret, and record that in the audit log.")
  boolean isSet;

  Secrets secrets() {
    return isSet ? Secrets.REVEALED : Secrets.MASKED;
  }
}
