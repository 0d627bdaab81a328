package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.DirectoryUpdate;
import io.quorate.cli.subtree.FileStager;
import io.quorate.cli.subtree.PullManifest;
import io.quorate.cli.subtree.SubtreeFollower;
import io.quorate.cli.subtree.SubtreeSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code pull} command. */
@Command(
    name = "pull",
    description = {
      "Write a subtree to a directory, one file per znode.",
      "Files are replaced atomically, and keep their permissions unless the value is a secret"
          + " or not everyone may read it. Only files that pull wrote are deleted."
    },
    footer = "Example: quorate pull /config/nginx conf.d --watch --exec 'nginx -s reload'")
final class PullCommand extends CliCommand {
  @Parameters(index = "0", paramLabel = "PATH", description = "Root of the subtree.")
  String path;

  @Parameters(index = "1", paramLabel = "DIRECTORY", description = "Created if it is missing.")
  Path directory;

  @Option(names = "--watch", description = "Keep the files up to date until interrupted.")
  boolean watches;

  @Option(
      names = "--exec",
      paramLabel = "CMD",
      description = "Shell command to run after files have changed.")
  @Nullable String exec;

  @Option(
      names = "--exec-timeout",
      defaultValue = "60s",
      paramLabel = "DURATION",
      converter = TimeOption.class,
      description = "Kill CMD after this time (default: 60s).")
  String execTimeout;

  @Mixin SplayOption splay = new SplayOption();
  @Mixin SecretModeOption secretMode = new SecretModeOption();

  private Optional<ShellCommand> reload = Optional.empty();
  private boolean hasPrinted;

  @Override
  public Integer call() throws InterruptedException {
    String root = RemoteZnode.requirePath(path);
    long timeoutMs = TimeOption.positiveMillis("--exec-timeout", execTimeout);
    reload = Optional.ofNullable(exec).map(line -> new ShellCommand("--exec", line, timeoutMs));
    var follower =
        new SubtreeFollower(client(), root, splay.delays("--watch", watches), this::warn);
    var stager = new FileStager(directory, secretMode.permissions(), this::warnOnce);
    SubtreeSnapshot only = watches ? null : SubtreeSnapshot.read(client(), root);
    try (var manifest = new PullManifest(directory, root);
        var onSignal = new ShutdownAction(() -> reload.ifPresent(ShellCommand::cancel))) {
      if (only != null) {
        update(manifest, stager, only);
      } else {
        follower.follow(snapshot -> update(manifest, stager, snapshot));
      }
    } catch (IOException e) {
      throw CliException.of(e);
    }
    return Cli.EXIT_OK;
  }

  private void update(PullManifest manifest, FileStager stager, SubtreeSnapshot snapshot) {
    try {
      DirectoryUpdate.Result result = DirectoryUpdate.apply(manifest, stager, snapshot);
      if (!hasPrinted || result.written() + result.deleted() > 0) {
        hasPrinted = true;
        print(result, "%d written, %d deleted".formatted(result.written(), result.deleted()));
      }
      if (manifest.isReloadPending()) {
        reload.ifPresent(command -> command.run(ProcessBuilder.Redirect.INHERIT));
        manifest.finishReload();
      }
    } catch (IOException e) {
      throw CliException.of(e);
    }
  }
}
