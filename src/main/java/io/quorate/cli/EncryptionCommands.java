package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.EncryptedLines;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.storage.encryption.KeyFile;
import io.quorate.storage.files.TextFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for encryption at rest: {@code encryption-key} and {@code decrypt}. */
final class EncryptionCommands {
  private EncryptionCommands() {}

  @Command(
      name = "encryption-key",
      description = {
        "Create or change a key file for encryption at rest.",
        "Members load a changed key file within seconds, and rewrite their files under its"
            + " primary key."
      },
      footer = {
        "Examples:",
        "quorate encryption-key /etc/quorate/keys.json",
        "quorate encryption-key /etc/quorate/keys.json --rotate",
        "quorate encryption-key /etc/quorate/keys.json --retire 1804289383"
      })
  static final class Key extends CliCommand {
    @Parameters(paramLabel = "FILE", description = "Key file. Without an option, it is created.")
    Path file;

    @Option(names = "--rotate", description = "Add a new primary key, and keep the old keys.")
    boolean shouldRotate;

    @Option(
        names = "--retire",
        paramLabel = "ID",
        description = "Remove an old key. The previous file is kept as FILE.retired-ID.")
    @Nullable Long retiredId;

    @Option(names = "--list", description = "Print the IDs of the keys.")
    boolean shouldList;

    @Override
    public Integer call() {
      if (Stream.of(shouldRotate, retiredId != null, shouldList).filter(set -> set).count() > 1) {
        throw CliException.failed("--rotate, --retire and --list are mutually exclusive");
      }
      try {
        if (shouldRotate) {
          KeyFile rotated = KeyFile.read(file).rotate();
          rotated.replace(file);
          report(
              rotated,
              "Copy it to every member and to your key backup; \"quorate doctor\" reports when the"
                  + " old keys are unused.");
        } else if (retiredId != null) {
          retire(retiredId);
        } else if (shouldList) {
          report(KeyFile.read(file), "");
        } else {
          create();
        }
        return Cli.EXIT_OK;
      } catch (IOException e) {
        throw CliException.of(e);
      }
    }

    private void create() throws IOException {
      KeyFile keys = KeyFile.generate();
      try {
        keys.create(file);
      } catch (FileAlreadyExistsException e) {
        throw CliException.failed(
            file + " exists and was not changed; use --rotate to add a new primary key to it");
      }
      report(
          keys,
          "Keep a copy in a safe place: encrypted data cannot be recovered without it. Start the"
              + " members with --quorate.encryption.key-file="
              + file.toAbsolutePath());
    }

    private void retire(long id) throws IOException {
      KeyFile keys = KeyFile.read(file);
      if (!keys.ids().contains(id)) {
        throw CliException.failed("%s has no key %d, only %s".formatted(file, id, keys.ids()));
      }
      if (keys.primary().id() == id) {
        throw CliException.failed("key " + id + " is the primary key; run --rotate first");
      }
      Path previous = file.resolveSibling(file.getFileName() + ".retired-" + id);
      try {
        keys.create(previous);
      } catch (FileAlreadyExistsException e) {
        throw CliException.failed(previous + " exists; move it elsewhere. Nothing was changed");
      }
      KeyFile remaining = keys.without(id);
      remaining.replace(file);
      report(
          remaining,
          "Key %d remains in %s; delete that file once no backup needs it."
              .formatted(id, previous));
    }

    private void report(KeyFile keys, String advice) {
      long primary = keys.primary().id();
      List<Long> old = keys.ids().stream().filter(id -> id != primary).toList();
      print(
          Map.of("file", file.toString(), "primary", primary, "old", old),
          "%s: primary key %d%s%s"
              .formatted(
                  file,
                  primary,
                  old.isEmpty() ? "" : ", old keys " + old,
                  advice.isEmpty() ? "" : ". " + advice));
    }
  }

  @Command(
      name = "decrypt",
      description = {
        "Print encrypted audit logs or a backup in plain text.",
        "Lines that are not encrypted are printed unchanged."
      },
      footer = {
        "Examples:",
        "quorate decrypt data/audit/*.jsonl --key-file keys.json",
        "tail -qF data/audit/*.jsonl | quorate decrypt - --key-file keys.json",
        "quorate decrypt quorate.backup --key-file keys.json > plain.backup"
      })
  static final class Decrypt extends CliCommand {
    @Parameters(
        arity = "1..*",
        paramLabel = "FILE",
        description = "Audit log or backup; - for standard input.")
    List<String> files = List.of();

    @Mixin KeyFileOption keyFile = new KeyFileOption();

    private boolean skippedLines;

    @Override
    public Integer call() {
      Encryption encryption = keyFile.load();
      for (String name : files) {
        try (InputStream in = new BufferedInputStream(open(name))) {
          decrypt(in, name.equals("-") ? "standard input" : name, encryption);
        } catch (DecryptionException e) {
          throw CliException.failed(name + " is truncated or corrupt: " + e.getMessage());
        } catch (IOException e) {
          throw CliException.failed(name + " cannot be decrypted: " + CliException.reason(e));
        }
      }
      return skippedLines ? CliException.EXIT_FAILED : Cli.EXIT_OK;
    }

    private static InputStream open(String name) throws IOException {
      return name.equals("-") ? System.in : Files.newInputStream(ProcessArguments.path(name));
    }

    private void decrypt(InputStream in, String name, Encryption encryption) throws IOException {
      in.mark(Long.BYTES);
      boolean isBinary = FileCipher.isEncrypted(in.readNBytes(Long.BYTES));
      in.reset();
      OutputStream out = new BufferedOutputStream(printer().stream());
      if (isBinary) {
        encryption.read(in, name).transferTo(out);
        out.flush();
        return;
      }
      var text = new TextFile(in);
      int number = 0;
      for (String line = text.next(); line != null && !printer().isClosed(); line = text.next()) {
        number++;
        try {
          String plaintext = EncryptedLines.decrypt(line, encryption, name);
          out.write((plaintext + "\n").getBytes(StandardCharsets.UTF_8));
          out.flush();
        } catch (DecryptionException e) {
          skippedLines = true;
          warn("skipped line %d of %s: %s".formatted(number, name, e.getMessage()));
        }
      }
    }
  }
}
