package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.client.CliException;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.ChildJvm;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Runs CLI commands against the real web stack and checks their output and exit status. */
public class CliTest extends CliTestBase {
  private static Result runWithOutput(OutputStream out, String... arguments) {
    var err = new StringWriter();
    CommandLine line =
        Cli.commandLine(new UnsupportedOfflineCommands(), out).setErr(new PrintWriter(err, true));
    var allArguments = new ArrayList<>(List.of(arguments));
    allArguments.add(1, "--server=" + url());
    return new Result(line.execute(allArguments.toArray(String[]::new)), "", err.toString());
  }

  /** Simulates standard output on a full disk or a closed pipe. */
  private static final class FailingOutputStream extends OutputStream {
    private final String reason;

    FailingOutputStream(String reason) {
      this.reason = reason;
    }

    @Override
    public void write(int data) throws IOException {
      throw new IOException(reason);
    }
  }

  @Test
  void valueIsSetReadAndDeleted() {
    runOk("set", "/shop/colour", "blue", "--parents");

    assertThat(runOk("get", "/shop/colour")).isEqualTo("blue");
    assertThat(runOk("ls", "/shop")).isEqualTo("colour\n");
    assertThat(runOk("stat", "/shop/colour")).contains("dataLength      4\n");
    assertThat(runOk("tree", "/shop")).isEqualTo("/shop\n└── colour = blue\n");

    runOk("delete", "/shop", "--recursive");
    Result missing = run("get", "/shop/colour");
    assertThat(missing.status()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(missing.err()).isEqualTo("quorate: there is no /shop/colour (NONODE)\n");
  }

  @Test
  void valueWithAtSignIsNotExpandedAsArgumentFile(@TempDir Path dir) throws IOException {
    String value = "@" + Files.writeString(dir.resolve("home"), "--parents");

    runOk("create", "/shop", value);

    assertThat(runOk("get", "/shop")).isEqualTo(value);
  }

  @Test
  void outputWriteFailureIsReported() {
    runOk("set", "/shop/colour", "blue", "--parents");

    for (String command : List.of("get", "export")) {
      String[] arguments = {command, "/shop/colour", "-"};
      Result full =
          runWithOutput(
              new FailingOutputStream("No space left on device"),
              Arrays.copyOf(arguments, command.equals("get") ? 2 : 3));
      assertThat(full.status()).as(command).isEqualTo(CliException.EXIT_OUTCOME_UNKNOWN);
      assertThat(full.err())
          .isEqualTo("quorate: cannot write the output: No space left on device\n");
    }
  }

  @Test
  void watchExitsOnBrokenPipeOrAfterCount() {
    runOk("set", "/shop/colour", "blue", "--parents");
    String created = runOk("history", "/shop/colour", "-o", "raw").split("\t", 2)[0];
    String from = "0x" + Long.toHexString(Long.decode(created) - 1);

    Result closed =
        runWithOutput(new FailingOutputStream("Broken pipe"), "watch", "/shop", "--since=" + from);
    String counted = runOk("watch", "/shop", "--data", "--count=2", "--since=" + from);

    assertThat(closed.err()).isEmpty();
    assertThat(closed.status()).isZero();
    assertThat(counted.lines()).hasSize(2);
    assertThat(counted).endsWith("created  /shop/colour blue\n");
  }

  @Test
  void watchResumesAfterMemberRestart() throws IOException {
    var queries = new ArrayList<String>();
    HttpServer restarted = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    restarted.createContext(
        "/znodes",
        exchange -> {
          exchange.getResponseHeaders().set("Quorate-Zxid", "0x5");
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    restarted.createContext(
        "/watch",
        exchange -> {
          queries.add(exchange.getRequestURI().getQuery());
          boolean isDown = queries.size() > 1 && queries.size() < 6;
          String event =
              "id: 0x6.0\nevent: created\ndata: {\"event\":\"created\",\"zxid\":\"0x6\","
                  + "\"pos\":\"0x6.0\",\"path\":\"/shop\",\"version\":0}\n\n";
          exchange.sendResponseHeaders(isDown ? 503 : 200, 0);
          try (OutputStream out = exchange.getResponseBody()) {
            out.write((queries.size() == 1 ? ": 0x5\n\n" : event).getBytes(StandardCharsets.UTF_8));
          }
        });
    restarted.start();

    Result result =
        runAt(
            "http://127.0.0.1:" + restarted.getAddress().getPort(), "watch", "/shop", "--count=1");
    restarted.stop(0);

    assertThat(result).isEqualTo(new Result(0, "0x6 created  /shop\n", ""));
    assertThat(queries).hasSize(6).last().asString().endsWith("&since=0x5");
  }

  @Test
  void invalidWatchReportsReason() {
    Result depth = run("watch", "/shop", "--depth=2");
    Result future = run("watch", "/shop", "--since=0x7fffffff");

    assertThat(depth)
        .isEqualTo(new Result(1, "", "quorate: --depth must be 0, 1 or *, not \"2\"\n"));
    assertThat(future.status()).isOne();
    assertThat(future.err()).startsWith("quorate: ").endsWith("(GONE)\n");
  }

  @Test
  void queueItemIsPutTakenAndAcknowledged() {
    String name = runOk("put", "/mail", "hello").strip();

    List<String> taken = runOk("take", "/mail", "--lease=1m", "--wait=5s").lines().toList();
    Result none = run("take", "/mail");

    assertThat(taken).hasSize(2).last().isEqualTo("hello");
    assertThat(taken.getFirst()).matches(name + " 0x[0-9a-f]+");
    assertThat(none).isEqualTo(new Result(1, "", "quorate: /mail has no item to take\n"));
    runOk("done", "/mail", name, taken.getFirst().split(" ")[1]);
  }

  @Test
  void fileErrorsNameTheCause(@TempDir Path dir) throws IOException {
    runOk("set", "/shop", "");
    Path binary = Files.write(dir.resolve("binary"), new byte[] {(byte) 0xff, (byte) 0xfd});

    assertThat(run("plan", dir + "/none", "/shop").err())
        .isEqualTo("quorate: " + dir + "/none cannot be read: no such file or directory\n");
    assertThat(run("export", "/shop", dir + "/none/x").err())
        .endsWith("/none/x cannot be written: no such file or directory\n");
    assertThat(run("backup", dir + "/none/x").err())
        .isEqualTo("quorate: the backup is incomplete: no such file or directory\n");
    assertThat(run("import", binary.toString(), "/shop").err())
        .endsWith("line 1 is not valid UTF-8 text; save the file as UTF-8\n");
  }

  @Test
  void versionMismatchIsRejected() {
    runOk("create", "/shop", "1");

    Result rejected = run("set", "/shop", "2", "--version=7");

    assertThat(rejected.status()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(rejected.err()).contains("has version 0, not 7");
    assertThat(runOk("get", "/shop")).isEqualTo("1");
  }

  @Test
  void queryPrintsTableJsonOrCsv() {
    runOk("set", "/shop/a", "10", "--parents");
    String sql = "SELECT name, text FROM znodes WHERE parent = ?";

    assertThat(runOk("query", sql, "/shop")).isEqualTo("NAME  TEXT\na     10\n");
    assertThat(runOk("query", sql, "/shop", "-o", "json"))
        .isEqualTo("{\"name\":\"a\",\"text\":\"10\"}\n");
    assertThat(runOk("query", sql, "/shop", "-o", "raw")).isEqualTo("name,text\r\na,10\r\n");
    assertThat(run("query", "SELECT nothing").err()).contains("unknown column nothing");
  }

  @Test
  void rawQueryOutputHasTheStoredValuesAndCsvEscapesFormulas() {
    String sql =
        "SELECT ? AS a, ? AS b, '' AS c, NULL AS d, -1.5 AS e, json FROM znodes WHERE path = '/shop'";
    runOk("set", "/shop", "{\"é\": [1.10, null]}");
    String rest = ",\"\",,-1.5,\"{\"\"é\"\": [1.10, null]}\"\r\n";

    assertThat(runOk("query", "-o", "raw", "--", sql, "-Xmx2g", "'=é"))
        .isEqualTo("a,b,c,d,e,json\r\n-Xmx2g,\"'=é\"" + rest);
    assertThat(runOk("query", "-o", "csv", "--", sql, "-Xmx2g", "'=é"))
        .isEqualTo("a,b,c,d,e,json\r\n\"'-Xmx2g\",\"'=é\"" + rest);
    assertThat(runFailing("ls", "-o", "csv")).contains("only query prints csv");
  }

  @Test
  void sequentialNamesArePrinted() {
    runOk("create", "/shop");

    assertThat(runOk("create", "/shop/order-", "a pen", "--sequential"))
        .isEqualTo("/shop/order-0000000000\n");
    assertThat(runOk("ls", "/shop", "-o", "json")).isEqualTo("\"order-0000000000\"\n");
  }

  @Test
  void unknownCommandIsReported() {
    Result gte = run("gte", "/shop");

    assertThat(gte.status()).isEqualTo(1);
    assertThat(gte.err())
        .isEqualToIgnoringNewLines(
            "quorate: unknown command gte; quorate --help lists all commands");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "deleteall /shop | unknown command deleteall; did you mean delete --recursive? ",
        "getAcl /shop | unknown command getAcl; did you mean acl? ",
        "cat /shop | unknown command cat; did you mean get? ",
        "snapshot save x | unknown command snapshot; did you mean backup? ",
        "ls -R /shop | ls has no option -R; did you mean tree?"
      })
  void foreignCommandsSuggestEquivalent(String line, String hint) {
    Result rejected = run(line.split(" "));

    assertThat(rejected.status()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(rejected.err()).startsWith("quorate: " + hint);
  }

  @Test
  void zkCliShortOptionsAreAccepted() {
    runOk("create", "/shop");

    assertThat(runOk("create", "-s", "/shop/n-", "x")).isEqualTo("/shop/n-0000000000\n");
    assertThat(run("set", "-v", "7", "/shop", "x").status()).isEqualTo(CliException.EXIT_FAILED);
    runOk("delete", "-v", "0", "/shop/n-0000000000");
  }

  @Test
  void helpCommandMatchesHelpOption() {
    assertThat(help("help", "set")).isEqualTo(help("set", "--help")).contains("PATH");
    assertThat(help("help")).isEqualTo(help("--help")).contains("doctor");
  }

  private static String help(String... arguments) {
    var out = new StringWriter();
    CommandLine line =
        Cli.commandLine(
            new UnsupportedOfflineCommands(), OutputStream.nullOutputStream(), arguments);
    assertThat(line.setOut(new PrintWriter(out, true)).execute(arguments)).isZero();
    return out.toString();
  }

  /** With a plain password in the entry, no client could read the znode or change its ACL again. */
  @Test
  void digestAclWithPlainPasswordIsRejected() {
    runOk("set", "/shop", "x");

    for (String command : List.of("acl", "policy")) {
      Result rejected = run(command, "/shop", "digest:billing:pw:all");

      assertThat(rejected.status()).isEqualTo(1);
      assertThat(rejected.err()).contains("| openssl sha1 -binary | base64");
    }
    assertThat(runOk("acl", "/shop")).isEqualTo("world:anyone:cdrwa\n");
  }

  @Test
  void aclsUseZkCliSyntax() {
    runOk("create", "/shop");

    runOk("acl", "/shop", "world:anyone:cdrwa", "ip:127.0.0.1:r");

    assertThat(runOk("acl", "/shop")).isEqualTo("world:anyone:cdrwa\nip:127.0.0.1:r\n");
  }

  @Test
  void policyGrantsPermissionsToGroup() {
    runOk("create", "/shop");

    runOk("policy", "/shop", "ip:127.0.0.1:all", "group:shop:cr");

    assertThat(runOk("policy", "-o", "raw")).contains("/shop\tgroup:shop\tread, create\n");
    assertThat(runOk("policy", "/shop/new", "--who", "group:shop"))
        .startsWith(
            "group:shop has read, create permissions at /shop/new\n  the policy of /shop grants");
    removeShopPolicy();
    assertThat(runOk("policy", "-o", "raw")).doesNotContain("/shop");
  }

  @Test
  void permissionsAreWordsOrLetters() {
    runOk("create", "/shop");

    runOk("policy", "/shop", "ip:127.0.0.1:all", "group:shop:read,write", "group:web:rw");

    assertThat(runOk("policy", "-o", "raw"))
        .contains("/shop\tgroup:shop\tread, write\n", "/shop\tgroup:web\tread, write\n");
    assertThat(run("policy", "/shop", "group:shop:reed").err())
        .contains("create, delete, read, write, admin, all", "not reed");
    removeShopPolicy();
    runOk("acl", "/shop", "world:anyone:read,admin");
    assertThat(runOk("acl", "/shop")).isEqualTo("world:anyone:ra\n");
    runOk("acl", "/shop", "world:anyone:all");
  }

  @Test
  void versionIsPrinted() {
    var out = new StringWriter();

    CommandLine root =
        Cli.commandLine(new UnsupportedOfflineCommands(), OutputStream.nullOutputStream());

    assertThat(root.setOut(new PrintWriter(out, true)).execute("--version")).isZero();
    assertThat(out.toString()).startsWith("Quorate ");
  }

  @Test
  void lockReportsHolderAndWaitTimeout() {
    RawHttpClient http = server.http().with("Content-Type", "application/json");
    http.post("/locks/shop", "{\"owner\":\"web-1\",\"ttl\":\"20s\"}");

    assertThat(runOk("lock", "/shop", "-o", "raw"))
        .startsWith("web-1\tholds\t")
        .contains("127.0.0.1");
    assertThat(run("lock", "/shop", "--no-wait", "--", "true").err())
        .contains("/shop is held by web-1 since");
    assertThat(run("lock", "/shop", "--wait", "200ms", "--", "true").err())
        .contains("timed out waiting for /shop");
    assertThat(run("lock", "/shop/free", "--wait", "200ms", "--", "true").status()).isZero();
    assertThat(runOk("lock", "/shop/free")).isEqualTo("/shop/free is free\n");
  }

  /** Entry point for running a command in a separate process. */
  public static void main(String[] arguments) {
    System.exit(Cli.run(new UnsupportedOfflineCommands(), arguments));
  }

  private static Process start(String... arguments) throws IOException {
    List<String> line = ChildJvm.command(CliTest.class);
    line.addAll(List.of(arguments));
    return new ProcessBuilder(line).redirectErrorStream(true).start();
  }

  /** The command receives SIGTERM and takes 1 s to clean up. */
  @Test
  @Requires(Prerequisite.UNIX_TOOLS)
  @Tag("campaign")
  void terminatedLockWaitsForItsCommandToExit(@TempDir Path dir) throws Exception {
    Path cleanedUp = dir.resolve("done");
    String script =
        "trap 'sleep 1; echo > " + cleanedUp + "; exit 3' TERM; echo runs; sleep 60 & wait";
    Process lock = start("lock", "/team/job", "--server=" + url(), "--", "sh", "-c", script);
    assertThat(lock.inputReader().readLine()).isEqualTo("runs");

    lock.destroy();
    lock.waitFor();

    assertThat(cleanedUp).exists();
    assertThat(runOk("lock", "/team/job")).isEqualTo("/team/job is free\n");
  }

  @Test
  @Requires(Prerequisite.UNIX_TOOLS)
  @Tag("campaign")
  void lostLockTerminatesProcessTree(@TempDir Path dir) throws Exception {
    Path started = dir.resolve("started");
    String script = "sleep 60 & echo $! > " + started + "; echo runs; wait";
    Process lock =
        start("lock", "/team/job", "--ttl=4s", "--server=" + url(), "--", "sh", "-c", script);
    assertThat(lock.inputReader().readLine()).isEqualTo("runs");
    long child = Long.parseLong(Files.readString(started).strip());
    assertThat(ProcessHandle.of(child)).isPresent();

    String session = runOk("lock", "/team/job").replaceFirst("(?s).* (0x[0-9a-f]+) .*", "$1");
    runOk("sessions", session, "--close");

    assertThat(lock.inputReader().readLine())
        .contains("the session expired or was closed; sh was terminated");
    assertThat(lock.waitFor()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(ProcessHandle.of(child).filter(ProcessHandle::isAlive)).isEmpty();
  }

  @Test
  void everyCommandHasHelp() {
    CommandLine root =
        Cli.commandLine(new UnsupportedOfflineCommands(), OutputStream.nullOutputStream());

    for (String name : root.getSubcommands().keySet()) {
      var out = new StringWriter();
      CommandLine single =
          Cli.commandLine(new UnsupportedOfflineCommands(), OutputStream.nullOutputStream(), name);
      assertThat(single.setOut(new PrintWriter(out, true)).execute(name, "--help")).isZero();
      assertThat(out.toString())
          .contains("Usage: quorate " + name, name.equals("server") ? "--port" : "--server");
      // picocli would wrap a longer line in the middle of an option.
      assertThat(root.getSubcommands().get(name).getCommandSpec().usageMessage().footer())
          .allSatisfy(line -> assertThat(line).hasSizeLessThan(80));
    }
  }

  @Test
  void helpListsEveryCommand() {
    CommandLine root =
        Cli.commandLine(new UnsupportedOfflineCommands(), OutputStream.nullOutputStream());

    assertThat(root.getUsageMessage().lines().map(line -> line.trim().split(" ")[0]))
        .containsAll(root.getSubcommands().keySet());
  }

  @Test
  void transactionIsAtomic() {
    String response = runOk("txn", "{\"then\":[{\"create\":\"/shop\",\"data\":\"1\"}]}");

    assertThat(response).contains("\"succeeded\":true").endsWith("\n");
    Result rejected = run("txn", "{\"then\":[{\"create\":\"/team\"},{\"create\":\"/shop\"}]}");
    assertThat(rejected.status()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(server.http().get("/znodes/team").status()).isEqualTo(404);
  }

  @Test
  void transactionAcceptsUtf16WithBomAndCrlf() {
    String document = "\ufeff{\"then\":[\r\n{\"create\":\"/shop\",\"data\":\"grün\"}]}\r\n";
    InputStream before = System.in;
    try {
      System.setIn(new ByteArrayInputStream(document.getBytes(StandardCharsets.UTF_16LE)));
      runOk("txn", "-");
    } finally {
      System.setIn(before);
    }

    assertThat(runOk("get", "/shop")).isEqualTo("grün");
  }

  @Test
  void selfLockoutPolicyRequiresAllowLockout() {
    runOk("create", "/shop");

    Result rejected = run("policy", "/shop", "group:shop:all", "world:anyone:read");

    assertThat(rejected.err()).contains("--allow-lockout").contains("LOCKOUT");
    runOk("policy", "/shop", "group:shop:all", "auth::all", "--user=ann:pw");
    removeShopPolicy("--user=ann:pw");
  }

  /** Earlier tests have deleted values below the path, which the removal publishes. */
  private static void removeShopPolicy(String... options) {
    Result removed =
        run(
            Stream.concat(
                    Stream.of("policy", "/shop", "--remove", "--allow-wider-access"),
                    Stream.of(options))
                .toArray(String[]::new));

    assertThat(removed.status()).isZero();
    assertThat(removed.err()).contains("gains read access");
  }

  @Test
  void mistypedCommandSuggestsClosestMatch() {
    Result rejected = run("creat", "/shop");

    assertThat(rejected.status()).isEqualTo(CliException.EXIT_FAILED);
    assertThat(rejected.err()).contains("create");
  }

  @Test
  void completionScriptsListCommands() {
    for (String shell : List.of("bash", "fish")) {
      assertThat(runOk("completion", shell)).contains("doctor", "restore");
    }
  }

  @Test
  void everyCommandHasAManualPage(@TempDir Path directory) throws IOException {
    runOk("manual", directory.toString());

    assertThat(directory.resolve("quorate.1"))
        .content()
        .contains("quorate get", "\\-\\-server", "Exit status");
    assertThat(directory.resolve("quorate-restore.1"))
        .content()
        .startsWith(".TH \"QUORATE-RESTORE\" 1")
        .contains(".SH SYNOPSIS", "\\-\\-at");
  }
}
