package io.quorate.cli;

import picocli.CommandLine.Option;

/** The {@code --in-batches} option, as a picocli mixin. See {@link BatchProgress}. */
final class InBatchesOption {
  /** Ends the error of a change that exceeds one transaction. */
  static final String REMEDY = "pass --in-batches to use several transactions";

  @Option(
      names = "--in-batches",
      description =
          "Allow several transactions for a large change, which is then not atomic. After an"
              + " interruption, run the command again; for a copy, delete its destination first.")
  boolean isSet;
}
