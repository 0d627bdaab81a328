package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.etcd.EtcdSettings;
import io.quorate.cli.etcd.EtcdSettingsFile;
import io.quorate.cli.etcd.EtcdSettingsReader;
import io.quorate.cli.etcd.EtcdTranslator;
import io.quorate.cli.etcd.Translation;
import io.quorate.config.EtcdFlags;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code etcd-config} command: prints the configuration that replaces an etcd member's. */
@Command(
    name = "etcd-config",
    description = {
      "Translate an etcd member's settings into application.yaml.",
      "Settings that are changed or not translated are listed as comments and on standard error."
          + " The command fails if the result would accept certificates that etcd rejects."
          + " QUORATE_MEMBERS_SECRET, if set, becomes the members' shared secret."
    },
    footer = "Example: quorate etcd-config manifests/etcd.yaml > application.yaml")
final class EtcdConfigCommand extends CliCommand {
  @Parameters(
      arity = "1..*",
      paramLabel = "FILE",
      description =
          "A flag list, env file, systemd unit, etcd YAML file or Kubernetes manifest; - for"
              + " standard input. Pass a unit with its drop-ins and environment files, in any order."
              + " Otherwise later files override earlier ones.")
  List<Path> files = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "FLAG=VALUE",
      description = "Override an etcd setting; an empty value removes it. Repeatable.")
  Map<String, String> overrides = new LinkedHashMap<>();

  @Override
  public Integer call() {
    EtcdSettings settings =
        EtcdSettingsReader.read(files.stream().map(EtcdConfigCommand::read).toList());
    overrides.forEach(
        (name, value) -> {
          if (!EtcdFlags.isKnown(name) && !settings.has(name)) {
            throw CliException.failed(
                "--set expects an etcd flag without dashes, such as data-dir, not " + name);
          }
          settings.set(name, value);
        });
    Translation translation =
        EtcdTranslator.translate(
            settings,
            Optional.ofNullable(System.getenv("QUORATE_MEMBERS_SECRET"))
                .filter(secret -> !secret.isBlank())
                .map(secret -> ProcessArguments.requireDecoded("QUORATE_MEMBERS_SECRET", secret)));
    var document = new LinkedHashMap<String, Object>();
    document.put("configuration", translation.keys());
    document.put("notes", translation.notes());
    print(document, translation.toYaml().stripTrailing());
    if (!printer().isStdoutTerminal()) {
      translation.notes().forEach(this::warn);
    }
    return Cli.EXIT_OK;
  }

  private static EtcdSettingsFile read(Path file) {
    try (InputStream in = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
      return EtcdSettingsFile.read(file.toString(), in);
    } catch (FileSystemException e) {
      throw CliException.of(e);
    } catch (IOException e) {
      throw CliException.failed("cannot read " + file + ": " + e.getMessage());
    }
  }
}
