package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.WebServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command exits with 0 only if it has done all that it was asked. */
class ExitStatusTest extends RecipeTestBase {
  private static final String JOIN =
      "SELECT a.name, b.name FROM znodes a JOIN znodes b ON a.parent = b.parent"
          + " WHERE a.parent = '/many'";

  @BeforeAll
  static void createZnodes() {
    String children =
        IntStream.range(0, 320)
            .mapToObj("{'create':'/many/%d','parents':true}"::formatted)
            .collect(Collectors.joining(","));
    send("POST", "/txn", "{'then':[" + children + "]}");
    String digest = "digest:ann:" + WebServer.digest("ann:pw") + ":all";
    set("/denied/a", "1");
    runOk("acl", "/denied/a", digest, "--allow-lockout");
    set("/masked/a", "1");
    runOk("acl", "/masked/a", digest, "world:anyone:r", "--allow-lockout");
    set("/protected/path", "/nonexistent");
    set("/services/odd/instance", "not JSON");
    ok(server.http().put("/znodes/expiring/a?parents=true&ttl=1h", "1"));
  }

  @BeforeEach
  void createFiles() throws IOException {
    Files.writeString(Files.createDirectory(dir.resolve("tree")).resolve("a"), "2");
    Files.writeString(dir.resolve("consul"), "[{\"key\":\"a\",\"flags\":42,\"value\":\"\"}]");
    Files.writeString(dir.resolve("previous"), "previous");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | txn {"if":[{"path":"/many","version":7}],"then":[]}           | a condition is false
          0 | txn {"if":[{"path":"/many","version":7}],"then":[],"else":[]} | ''
          0 | txn {"if":[{"path":"/many","version":0}],"then":[]}           | ''
          1 | query JOIN -o raw                                             | truncated
          1 | query JOIN -o json                                            | truncated
          1 | query JOIN                                                    | truncated
          1 | rule /shpo --validate DIR/previous                            | no format or schema
          1 | rule /shpo --validate DIR/previous --require-rule             | no format or schema
          0 | rule /shpo --validate DIR/previous --no-require-rule          | ''
          1 | rule /denied --format json --dry-run                          | not all existing values
          1 | tree /denied                                                  | incomplete
          1 | tree /denied -o json                                          | incomplete
          1 | services odd                                                  | skipped 1
          1 | services odd -o json                                          | skipped 1
          1 | export /denied DIR/previous                                   | was not changed
          1 | export /masked DIR/previous                                   | omitted 1 ACLs
          1 | export /absent DIR/previous                                   | was not changed
          1 | export /denied -                                              | incomplete
          1 | import DIR/consul /shop                                       | Consul flags
          1 | apply DIR/tree /expiring --yes                                | stays a TTL znode
          1 | run /protected -- true                                        | --allow PATH
          1 | lock /team --                                                 | COMMAND is missing
          1 | lock /team --every 1h                                         | COMMAND is missing
          1 | lead /team --id a                                             | COMMAND is missing
          0 | lock /team -o json                                            | ''
          1 | policy --remove                                               | need PATH
          1 | policy /many world:anyone:all --remove                        | mutually exclusive
          1 | migrate --finish --abandon                                    | mutually exclusive
          1 | migrate --data-dir DIR/new                                    | requires DIR
          """)
  void statusSaysWhetherTheCommandDidItsJob(int status, String line, String error) {
    Result result =
        run(
            Stream.of(line.split(" "))
                .map(word -> word.replace("DIR", dir.toString()).replace("JOIN", JOIN))
                .toArray(String[]::new));

    assertThat(result.status()).as(result.err()).isEqualTo(status);
    assertThat(result.err()).contains(error);
    assertThat(dir.resolve("previous")).hasContent("previous");
    assertThat(dir.toFile().list()).containsOnly("tree", "consul", "previous");
  }

  @Test
  void unreadableZnodeIsNoEmptyValue() {
    assertThat(run("tree", "/denied", "-o", "json").out())
        .contains("{\"path\":\"/denied/a\",\"code\":\"NOAUTH\"}");
  }

  @Test
  void exportReplacesTheTargetOfASymbolicLink() throws IOException {
    Path link = Files.createSymbolicLink(dir.resolve("link"), Path.of("previous"));

    runOk("export", "/protected", link.toString());

    assertThat(link).isSymbolicLink();
    assertThat(dir.resolve("previous")).content().contains("/nonexistent");
  }
}
