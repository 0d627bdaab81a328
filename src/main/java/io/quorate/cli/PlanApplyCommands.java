package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.FileTree;
import io.quorate.cli.subtree.SubtreeRecords;
import io.quorate.cli.subtree.TransactionBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;

/**
 * The {@code plan} and {@code apply} commands, which synchronize a subtree with a directory of
 * files read by {@link FileTree}. {@link SetupCommands} implements their {@code --setup} form.
 */
final class PlanApplyCommands {
  private static final int MAX_LISTED_FILES = 5;
  private static final int EXIT_DIFFERENCES = 3;

  private PlanApplyCommands() {}

  /** Base class of {@code plan} and {@code apply}. */
  abstract static class DirectoryCommand extends CliCommand {
    @Parameters(
        index = "0",
        arity = "0..1",
        paramLabel = "DIRECTORY",
        description = "Directory with the desired state, one file per znode.")
    @Nullable Path directory;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "PATH",
        description = "Root of the subtree.")
    String path = "";

    @Option(
        names = "--setup",
        paramLabel = "FILE",
        description =
            "YAML file with grants, rules and queues, in place of DIRECTORY. PATH defaults to /.")
    @Nullable Path setupFile;

    @Option(
        names = "--delete",
        description =
            "Delete znodes that have no corresponding file, and the values of folders."
                + " With --setup, remove the policies and rules at or below the file's paths that it lacks,"
                + " report the others below PATH, and allow dropping kept versions.")
    boolean delete;

    @Option(
        names = "--hidden",
        description =
            "Include hidden files and znodes such as .env, except .git*, .quorate and ..*.")
    boolean includesHidden;

    @Mixin InBatchesOption inBatches = new InBatchesOption();

    @Mixin RevealOption reveal = new RevealOption();

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    /**
     * Acts on the printed plan, and returns the exit status.
     *
     * @param changes empty if there are no differences
     */
    abstract int finish(List<TransactionBuilder> changes);

    /** Runs the {@code --setup} form, and returns the exit status. */
    abstract int callSetup(SetupCommands setup);

    @Override
    public Integer call() {
      if (setupFile != null) {
        return callSetup(new SetupCommands(this, setupFile, setupRoot(), delete, widerAccess));
      }
      if (directory == null || !spec.commandLine().getParseResult().hasMatchedPositional(1)) {
        throw new ParameterException(
            spec.commandLine(), spec.name() + " requires DIRECTORY and PATH, or --setup FILE");
      }
      return compareAndFinish(directory, Set.of());
    }

    /** Returns the PATH of the {@code --setup} form, in which it is the first parameter. */
    private String setupRoot() {
      ParseResult arguments = spec.commandLine().getParseResult();
      if (arguments.hasMatchedPositional(1)
          || includesHidden
          || inBatches.isSet
          || arguments.hasMatchedOption("--reveal")) {
        throw new ParameterException(
            spec.commandLine(), "--setup takes no DIRECTORY, --hidden, --in-batches or --reveal");
      }
      String root =
          directory == null
              ? "/"
              : arguments.matchedPositional(0).originalStringValues().getFirst();
      return root;
    }

    /**
     * @param spellings the existing paths whose Unicode form is preserved. Few subtrees have any,
     *     so they are known only after a first plan
     */
    private int compareAndFinish(Path source, Set<String> spellings) {
      String root = RemoteZnode.requirePath(path);
      Set<String> unnormalized;
      try (var records = new SubtreeRecords()) {
        FileTree files = FileTree.read(source, root, spellings, includesHidden, records);
        Map<String, Object> options =
            Map.of("mode", "apply", "delete", delete, "hidden", files.hiddenNames());
        SubtreePlan plan = SubtreePlan.request(this, root, records, options, reveal.secrets());
        unnormalized = plan.unnormalized();
        if (unnormalized.isEmpty() || !spellings.isEmpty()) {
          files.requireExistingTwins(unnormalized);
          print(plan, files);
          return finish(plan.transactions(widerAccess, inBatches.isSet, znode -> znode));
        }
      } catch (IOException e) {
        throw CliException.failed(directory + " cannot be read: " + CliException.reason(e));
      }
      return compareAndFinish(source, unnormalized);
    }

    private void print(SubtreePlan plan, FileTree files) {
      if (files.fileCount() == 0 && plan.discardsData()) {
        // Probably an unmounted volume or a failed checkout.
        throw CliException.failed(
            "%s has no files, so everything under %s would be deleted; use quorate delete --recursive if that is intended"
                .formatted(directory, path));
      }
      plan.print();
      List<String> keptHidden = plan.skipped("hidden");
      if (!keptHidden.isEmpty()) {
        warn("--delete keeps hidden znodes: " + String.join(", ", keptHidden));
      }
      warnAboutKept(plan.skipped("in-use"));

      if (!files.ephemeral().isEmpty()) {
        warn(
            "skipped the files that pull wrote for ephemeral znodes: "
                + firstOf(files.ephemeral()));
      }
      List<String> ignored = files.ignored();
      if (!ignored.isEmpty()) {
        warn(
            "ignored %d editor and OS files: %s%s"
                .formatted(
                    ignored.size(),
                    firstOf(ignored),
                    ignored.size() > MAX_LISTED_FILES ? " …" : ""));
      }
      List<String> hidden = files.hidden(Set.copyOf(plan.skipped("excluded")));
      if (!hidden.isEmpty()) {
        warn(
            "skipped hidden files: "
                + String.join(", ", hidden)
                + (includesHidden ? "" : "; --hidden includes them, except .git*"));
      }
    }

    /** Names the topmost of the znodes that stay although they have no file. */
    private void warnAboutKept(List<String> roots) {
      if (!roots.isEmpty()) {
        int unlisted = roots.size() - MAX_LISTED_FILES;
        warn(
            "--delete keeps the queues, locks, barriers and ephemeral znodes at or below "
                + firstOf(roots)
                + (unlisted > 0 ? " and " + unlisted + " more" : "")
                + "; to remove them, use quorate delete --recursive");
      }
    }

    private static String firstOf(List<String> paths) {
      return paths.stream().limit(MAX_LISTED_FILES).collect(Collectors.joining(", "));
    }
  }

  @Command(
      name = "plan",
      description = "Show the changes that apply would make to a subtree or a setup.")
  static final class Plan extends DirectoryCommand {
    @Option(names = "--exit-code", description = "Exit with 3 if there are differences.")
    boolean reportsDifferences;

    @Override
    int finish(List<TransactionBuilder> changes) {
      // A pipeline may plan with read-only credentials, and apply with others.
      PlanValidation.dryRun(this, changes)
          .ifPresent(denial -> warn("apply needs other credentials: " + denial.getMessage()));
      return reportsDifferences && !changes.isEmpty() ? EXIT_DIFFERENCES : Cli.EXIT_OK;
    }

    @Override
    int callSetup(SetupCommands setup) {
      boolean differs = setup.plan();
      return reportsDifferences && differs ? EXIT_DIFFERENCES : Cli.EXIT_OK;
    }
  }

  @Command(
      name = "apply",
      description = {
        "Update a subtree to match a directory, in one transaction.",
        "With --setup, update grants, rules and queues to match a file, also in one transaction."
      })
  static final class Apply extends DirectoryCommand {
    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    boolean yes;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    int callSetup(SetupCommands setup) {
      setup.apply(yes);
      return Cli.EXIT_OK;
    }

    @Override
    int finish(List<TransactionBuilder> changes) {
      if (changes.isEmpty()) {
        return Cli.EXIT_OK;
      }
      PlanValidation.requireApplicable(this, changes);
      confirm("Apply?", yes);
      new BatchProgress(this).commitWithUndo(changes, inBatches.isSet, "applied", path, "");
      return Cli.EXIT_OK;
    }
  }
}
