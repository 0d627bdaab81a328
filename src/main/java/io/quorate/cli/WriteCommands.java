package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.config.HashedPassword;
import io.quorate.storage.files.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** The commands that write single znodes, ACLs and transactions. */
final class WriteCommands {
  private WriteCommands() {}

  /** Returns the bytes of a value argument, where {@code -} means standard input. */
  static byte[] readValue(@Nullable String argument) {
    if (argument == null) {
      return new byte[0];
    }
    try {
      return argument.equals("-")
          ? System.in.readAllBytes()
          : argument.getBytes(StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Command(name = "set", description = "Set the data of a znode, creating the znode if necessary.")
  static final class Set extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Parameters(
        paramLabel = "VALUE",
        description =
            "Data to store, or - to read standard input. Put -- before a value that begins with a"
                + " dash.")
    String value;

    @Option(
        names = {"-v", "--version"},
        paramLabel = "N",
        description = "Fail unless the znode has this version.")
    @Nullable Integer version;

    @Option(names = "--parents", description = "Create missing parent znodes.")
    boolean parents;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      var options = new ArrayList<String>();
      if (version != null) {
        options.addAll(List.of("version", version.toString()));
      }
      if (parents) {
        options.addAll(List.of("parents", "true"));
      }
      JsonNode written =
          client()
              .send(
                  Request.znode("PUT", path, options.toArray(String[]::new)).body(readValue(value)))
              .json();
      if (cli.isJson()) {
        printer().json(written);
      }
      return Cli.EXIT_OK;
    }
  }

  @Command(name = "create", description = "Create a znode and print its path.")
  static final class Create extends CliCommand {
    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the new znode.")
    String path;

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "VALUE",
        description =
            "Data to store, or - to read standard input. Put -- before a value that begins with a"
                + " dash.")
    @Nullable String value;

    @Option(
        names = "--mode",
        paramLabel = "MODE",
        description = "Znode type: persistent (default) or container.")
    @Nullable String mode;

    @Option(
        names = "--ttl",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description = "Delete the znode once it has not been modified for this long.")
    @Nullable String ttl;

    @Option(
        names = {"-s", "--sequential"},
        description = "Append the parent's next sequence number to the name.")
    boolean sequential;

    @Option(names = "--parents", description = "Create missing parent znodes.")
    boolean parents;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      // With --sequential, /jobs/ names the child /jobs/0000000001.
      RemoteZnode.requirePath(sequential ? RemoteZnode.withoutFinalSlash(path) : path);
      int slash = path.lastIndexOf('/');
      if ("ephemeral".equals(mode)) {
        throw CliException.failed(
            "an ephemeral znode requires a session, which this command does not open; use lock,"
                + " lead or the API");
      }
      var options = new ArrayList<>(List.of("name", path.substring(slash + 1)));
      addOption(options, "mode", mode);
      addOption(options, "ttl", ttl);
      addOption(options, "sequential", sequential ? "true" : null);
      addOption(options, "parents", parents ? "true" : null);
      String parent = slash == 0 ? "/" : path.substring(0, slash);
      JsonNode created =
          client()
              .send(
                  Request.znode("POST", parent, options.toArray(String[]::new))
                      .body(readValue(value)))
              .json();
      print(created, created.path("path").asString(""));
      return Cli.EXIT_OK;
    }

    private static void addOption(List<String> options, String name, @Nullable String value) {
      if (value != null) {
        options.addAll(List.of(name, value));
      }
    }
  }

  @Command(name = "delete", description = "Delete a znode.")
  static final class Delete extends CliCommand {
    @Parameters(paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Option(
        names = {"-r", "--recursive"},
        description = "Delete the whole subtree; atomically, unless it needs --in-batches.")
    boolean recursive;

    @Option(
        names = {"-v", "--version"},
        paramLabel = "N",
        description = "Fail unless the znode has this version.")
    @Nullable Integer version;

    @Mixin InBatchesOption inBatches = new InBatchesOption();

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      if (inBatches.isSet && !recursive) {
        throw CliException.failed("--in-batches requires --recursive");
      }
      var options = new ArrayList<String>();
      if (recursive) {
        options.addAll(List.of("recursive", "true"));
      }
      if (version != null) {
        options.addAll(List.of("version", version.toString()));
      }
      Request delete = Request.znode("DELETE", path, options.toArray(String[]::new));
      if (recursive) {
        new SubtreeDelete(this, path, version, inBatches).run(delete);
      } else {
        client().send(delete);
      }
      return Cli.EXIT_OK;
    }
  }

  @Command(
      name = "txn",
      description = {
        "Apply a transaction atomically and print its results.",
        "The exit status is 1 if a condition is false and there is no else branch."
      },
      footer = "Example: {\"then\":[{\"set\":\"/a\",\"data\":\"1\"},{\"delete\":\"/b\"}]}")
  static final class Txn extends CliCommand {
    @Parameters(
        paramLabel = "JSON",
        description = "Request body for POST /txn, or - to read standard input.")
    String document;

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      byte[] body = document.equals("-") ? readStdinAsUtf8() : readValue(document);
      Request request =
          Request.of("POST", widerAccess.ifSet("/txn"))
              .header("Content-Type", "application/json")
              .body(body);
      JsonNode result = client().send(request).json();
      printer().json(result);
      boolean isConditionFalse = !result.path("succeeded").asBoolean(false);
      if (isConditionFalse && !CliJson.MAPPER.readTree(body).hasNonNull("else")) {
        throw CliException.failed(
            "a condition is false, so nothing was changed; add \"else\":[] if that is no error");
      }
      return Cli.EXIT_OK;
    }

    /** Reads standard input as a {@link TextFile}, and returns it in UTF-8. */
    private static byte[] readStdinAsUtf8() {
      try {
        return TextFile.read(System.in).getBytes(StandardCharsets.UTF_8);
      } catch (IOException e) {
        throw CliException.failed("standard input cannot be read: " + CliException.reason(e));
      }
    }
  }

  @Command(
      name = "acl",
      description = "Print or replace the ACL of a znode.",
      footer = "Example: quorate acl /app world:anyone:r auth::cdrwa")
  static final class AclCommand extends CliCommand {
    static final String PERMISSIONS_HELP =
        "Entries to set. PERMISSIONS is a comma-separated list of create, delete, read, write,"
            + " admin or all (read,write), or letters from cdrwa (rw).";

    static final String LOCKOUT_HELP = "Allow a change that removes your own admin permission.";

    /** Permission letters, in the order that ZooKeeper's CLI uses. */
    private static final String PERMISSION_LETTERS = "cdrwa";

    private static final List<String> PERMISSION_NAMES =
        List.of("create", "delete", "read", "write", "admin");

    @Parameters(index = "0", paramLabel = "PATH", description = "Path of the znode.")
    String path;

    @Parameters(
        index = "1..*",
        arity = "0..*",
        paramLabel = "SCHEME:ID:PERMISSIONS",
        description = AclCommand.PERMISSIONS_HELP)
    List<String> entries = List.of();

    @Option(names = "--allow-lockout", description = AclCommand.LOCKOUT_HELP)
    boolean allowsLockout;

    @Option(
        names = "--recursive",
        negatable = true,
        description =
            "Also take from each znode below what the entries do not grant, or change only this"
                + " znode. One of the two is needed if a removed client would keep access below.")
    @Nullable Boolean isRecursive;

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      if (!entries.isEmpty()) {
        List<Map<String, Object>> acl = entries.stream().map(AclCommand::parseEntry).toList();
        String target =
            CliClient.target("/znodes", path, "view", "acl")
                + (isRecursive == null ? "" : "&recursive=" + isRecursive)
                + (allowsLockout ? "&allow-lockout=true" : "");
        client().send(Request.of("PUT", widerAccess.ifSet(target)).json(acl));
        return Cli.EXIT_OK;
      }
      JsonNode acl = client().send(Request.znode("GET", path, "view", "acl")).json();
      if (cli.isJson()) {
        printer().json(acl);
        return Cli.EXIT_OK;
      }
      for (JsonNode entry : acl.path("acl")) {
        var letters = new StringBuilder();
        for (int i = 0; i < PERMISSION_NAMES.size(); i++) {
          boolean isGranted =
              entry.path("perms").toString().contains('"' + PERMISSION_NAMES.get(i) + '"');
          letters.append(isGranted ? PERMISSION_LETTERS.substring(i, i + 1) : "");
        }
        printer()
            .line(
                entry.path("scheme").asString("")
                    + ":"
                    + ControlCharacters.escapeLine(entry.path("id").asString(""))
                    + ":"
                    + letters);
      }
      return Cli.EXIT_OK;
    }

    static Map<String, Object> parseEntry(String text) {
      int first = text.indexOf(':');
      int last = text.lastIndexOf(':');
      if (first < 1 || last <= first) {
        throw CliException.failed(
            "expected scheme:id:permissions, such as world:anyone:r, not " + text);
      }
      String scheme = text.substring(0, first);
      String id = text.substring(first + 1, last);
      if (scheme.equals("digest") && !HashedPassword.isWellFormed(id)) {
        // Like ZooKeeper, the server would accept the entry, and no client would ever match it.
        throw CliException.failed(
            "a digest entry takes a hash, not a password: digest:user:hash:permissions. Compute the"
                + " hash with: "
                + HashedPassword.HASH_COMMAND);
      }
      var names = new LinkedHashSet<String>();
      for (String word : text.substring(last + 1).split(",")) {
        names.addAll(parsePermissions(word));
      }
      var entry = new LinkedHashMap<String, Object>();
      entry.put("scheme", scheme);
      entry.put("id", id);
      entry.put("perms", names);
      return entry;
    }

    /** Parses a permission name, {@code all}, or a string of permission letters. */
    private static List<String> parsePermissions(String word) {
      if (word.equals("all")) {
        return PERMISSION_NAMES;
      }
      if (PERMISSION_NAMES.contains(word)) {
        return List.of(word);
      }
      var names = new ArrayList<String>();
      for (char letter : word.toCharArray()) {
        int index = PERMISSION_LETTERS.indexOf(letter);
        if (index < 0) {
          throw CliException.failed(
              "permissions must be create, delete, read, write, admin, all or letters from cdrwa,"
                  + " not "
                  + word);
        }
        names.add(PERMISSION_NAMES.get(index));
      }
      return names;
    }
  }
}
