package io.quorate.cli;

import picocli.CommandLine.Mixin;

/** Base class of the commands that can create a data directory, which take a key file. */
abstract class DataDirectoryCommand extends CliCommand {
  @Mixin KeyFileOption keyFile = new KeyFileOption();

  /** Returns the offline commands, with the keys of the key file option. */
  OfflineCommands offline() {
    return cli.offline.withEncryption(keyFile.load());
  }
}
