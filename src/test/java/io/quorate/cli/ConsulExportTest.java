package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code import} of files written by {@code consul kv export}. */
class ConsulExportTest extends CliTestBase {
  private static Result runImport(Path dir, String json, Charset charset) throws IOException {
    Path file = Files.writeString(dir.resolve("kv.json"), json.replace('\'', '"'), charset);
    return run("import", file.toString(), "/shop");
  }

  /** Output redirection in Windows PowerShell writes UTF-16. */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16"})
  void keysBecomeZnodes(String charset, @TempDir Path dir) throws IOException {
    String export =
        """
        [
          {'key': 'app', 'flags': 0, 'value': 'dG9w'},
          {'key': 'app/', 'flags': 0, 'value': ''},
          {'key': 'app/db/', 'flags': 0, 'value': ''},
          {'key': 'app/db/größe', 'flags': 0, 'value': 'MTA='},
          {'key': 'empty/', 'flags': 0, 'value': ''},
          {'key': 'no/folder', 'flags': 0, 'value': '/wA='}
        ]
        """;

    Result result = runImport(dir, export, Charset.forName(charset));

    assertThat(result.status()).as(result.err()).isZero();
    assertThat(runOk("get", "/shop/empty", "-o", "json")).contains("inode/directory");
    assertThat(runOk("get", "/shop/app")).isEqualTo("top");
    assertThat(runOk("get", "/shop/app/db/größe")).isEqualTo("10");
    assertThat(runOk("ls", "/shop")).isEqualTo("app\nempty\nno\n");
    assertThat(server.http().get("/znodes/shop/no/folder").body()).containsExactly(-1, 0);
    assertThat(runImport(dir, export, StandardCharsets.UTF_8).out())
        .isEqualTo("0 to create, 0 to change, 0 to delete\n");
  }

  @Test
  void consulApiResponseIsAccepted(@TempDir Path dir) throws IOException {
    String response =
        "[{'LockIndex':0,'Key':'a','Flags':0,'Value':null,'CreateIndex':5,'ModifyIndex':5}]";

    assertThat(runImport(dir, response, StandardCharsets.UTF_8).err()).isEmpty();
    assertThat(runOk("ls", "/shop")).isEqualTo("a\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        ",{'key':'b','value':'plain text'}] | entry 2 of",
        ",{'key':'b//c','value':''}]        | is not a valid znode path",
        ",{'key':'../c','value':''}]        | is not a valid znode path",
        ",{'key':'a/','value':'MQ=='}]      | same znode as entry 1",
        ",{'key':'b'}]                      | lacks the \"key\" or \"value\" field",
        ",{'key':'b','value':'','ttl':1}]   | has the unknown field",
        ",{'key':'b','value':'','namespace':'n'}] | different namespace",
        ",{'key':'b'                        | is truncated",
        "``                                 | is truncated",
        "] []                               | one export at a time"
      })
  void invalidFileImportsNothing(String rest, String error, @TempDir Path dir) throws IOException {
    Result result = runImport(dir, "[{'key':'a','value':'MQ=='}" + rest, StandardCharsets.UTF_8);

    assertThat(result.err()).contains(error, "nothing was written");
    assertThat(run("get", "/shop").status()).isEqualTo(1);
  }
}
