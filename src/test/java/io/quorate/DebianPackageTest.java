package io.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ConfigKey;
import io.quorate.config.ConfigKeys;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@code quorate} launcher of the Debian package against a fake JVM that prints its
 * arguments and environment. {@code tools/compat/debian/run} tests the whole package.
 */
@Requires({Prerequisite.LINUX, Prerequisite.UNIX_TOOLS})
class DebianPackageTest {
  private static final Path SOURCES = Path.of("deploy/debian");

  @TempDir Path root;
  private Path settings;

  @BeforeEach
  void install() throws IOException {
    settings = Files.createDirectories(root.resolve("etc/quorate"));
    for (String file : List.of("quorate.env", "application.yaml")) {
      Files.copy(SOURCES.resolve(file), settings.resolve(file));
    }
    Path java = root.resolve("usr/lib/quorate/runtime/bin/java");
    Files.createDirectories(java.getParent());
    Files.writeString(
        java,
        """
        #!/bin/bash
        printf '%s\\n' "$@"
        env | grep -E '^(QUORATE|SERVER|LC_ALL)'
        """);
    Files.copy(SOURCES.resolve("quorate"), root.resolve("quorate"));
    String script =
        Files.readString(root.resolve("quorate"))
            .replaceAll("(=|:-)/(usr|var|etc)/", "$1" + root + "/$2/");
    Files.writeString(root.resolve("quorate"), script);
    assertThat(java.toFile().setExecutable(true)).isTrue();
  }

  @Test
  void noCommandStartsLocalMember() throws Exception {
    assertThat(quorate(Map.of()))
        .contains(
            root + "/usr/lib/quorate/app/quorate.jar",
            "QUORATE_DATA_DIR=" + root + "/var/lib/quorate",
            "LC_ALL=C.UTF-8")
        .noneMatch(line -> line.startsWith("--spring"));
  }

  @ParameterizedTest
  @CsvSource({"server", "server --port 9000 --listen ::1", "--port 9000", "server --data-dir d"})
  void serverCommandAndShortOptionsStartLocalMember(String arguments) throws Exception {
    Files.writeString(settings.resolve("quorate.env"), "QUORATE_ID=2\n");

    assertThat(quorate(Map.of(), arguments.split(" ")))
        .contains(root + "/usr/lib/quorate/app/quorate.jar", "QUORATE_ID=2")
        .containsSequence(arguments.split(" "));
  }

  @Test
  void settingsAreReadLiterallyAndEnvironmentOverridesThem() throws Exception {
    Files.writeString(
        settings.resolve("quorate.env"),
        "QUORATE_ID=2\r\n"
            + "QUORATE_MEMBERS_SECRET=\"a $HOME = `b`\"\n"
            + "# QUORATE_ZONE=x\n"
            + "SERVER_PORT=1");

    assertThat(quorate(Map.of("SERVER_PORT", "2")))
        .contains("QUORATE_ID=2", "QUORATE_MEMBERS_SECRET=a $HOME = `b`", "SERVER_PORT=2")
        .noneMatch(line -> line.startsWith("QUORATE_ZONE"));
  }

  /** Otherwise the member would bootstrap a single-member cluster. */
  @ParameterizedTest
  @CsvSource({
    "'export QUORATE_MEMBERS=1@a:9641', UTF-8",
    "'\ufeffQUORATE_MEMBERS=1@a:9641', UTF-8",
    "'\ufeffQUORATE_MEMBERS=1@a:9641', UTF-16LE"
  })
  void lineThatSystemdWouldIgnoreFailsStartup(String line, String charset) throws Exception {
    Files.writeString(settings.resolve("quorate.env"), line + "\n", Charset.forName(charset));

    for (String option : List.of("--check-settings", "--server.port=0")) {
      Process process = launch(Map.of(), option);

      assertThat(process.inputReader().readLine())
          .startsWith(
              "quorate: line 1 of " + settings + "/quorate.env would be ignored by systemd");
      assertThat(process.waitFor()).isEqualTo(1);
    }
  }

  @Test
  void serviceChecksRootOnlySettingsFile() throws Exception {
    assertThat(Files.readAllLines(SOURCES.resolve("quorate.service")))
        .contains("ExecStartPre=+/usr/bin/quorate --check-settings");
    Files.writeString(
        settings.resolve("quorate.env"),
        "\ufeff# ours\nQUORATE_MEMBERS=\"1@a:9641,\\\n2@b:9641\"\n");
    assertThat(quorate(Map.of(), "--check-settings")).isEmpty();
    Files.delete(settings.resolve("quorate.env"));
    assertThat(quorate(Map.of(), "--check-settings")).isEmpty();
  }

  @Test
  void yamlFileCanOverrideDataDirectory() throws Exception {
    Files.writeString(settings.resolve("application.yaml"), "quorate:\n  data-dir: /srv/quorate\n");

    assertThat(quorate(Map.of()))
        .contains("--spring.config.additional-location=file:" + settings + "/application.yaml")
        .noneMatch(line -> line.startsWith("QUORATE_DATA_DIR"));
  }

  @Test
  @Requires(Prerequisite.ROOT)
  void serviceCanReadAMemberFolderThatRootHasCopied() throws Exception {
    Path data = Files.createDirectories(root.resolve("var/lib/quorate"));
    Files.setAttribute(data, "unix:gid", 4711);
    Files.writeString(
        settings.resolve("application.yaml"), "quorate.tls.key: ${member.folder}/member.key\n");
    Path key = Files.createFile(settings.resolve("member.key"));
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));

    quorate(Map.of(), "--check-settings");

    assertThat(Files.getAttribute(key, "unix:gid")).isEqualTo(4711);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
        .isEqualTo("rw-r-----");
    assertThat(quorate(Map.of())).contains("--config=" + settings, "QUORATE_DATA_DIR=" + data);
  }

  @Test
  @Requires(Prerequisite.ROOT)
  void serviceCanReadTheFilesThatItsSettingsName() throws Exception {
    Files.setAttribute(Files.createDirectories(root.resolve("var/lib/quorate")), "unix:gid", 4711);
    Files.writeString(
        settings.resolve("application.yaml"),
        """
        quorate.encryption.key-file: ${member.folder}/keys.json\r
        quorate.sasl: {users: '${member.folder}/users', keytab: "${member.folder}/own"}
        quorate.tls.key: ${member.folder}/../outside # not ${member.folder}/unused
        quorate.tls.trusted: ${member.folder}/link
        """);
    var names = List.of("keys.json", "users", "authority.crl", "own", "../outside", "unused");
    for (String name : names) {
      Files.setAttribute(Files.createFile(settings.resolve(name)), "unix:mode", 0600);
    }
    Files.setAttribute(settings.resolve("own"), "unix:uid", 4711);
    Files.createSymbolicLink(settings.resolve("link"), settings.resolve("unused"));

    assertThat(quorate(Map.of(), "--check-settings")).isEmpty();

    for (String name : names) {
      Path file = settings.resolve(name);
      boolean isGranted = List.of("keys.json", "users", "authority.crl").contains(name);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .as(name)
          .isEqualTo(isGranted ? "rw-r-----" : "rw-------");
      assertThat(Files.getAttribute(file, "unix:gid").equals(4711)).as(name).isEqualTo(isGranted);
    }
  }

  @Test
  void memberWithItsOwnFolderSharesNothingWithTheService() throws Exception {
    Files.writeString(settings.resolve("quorate.env"), "QUORATE_ID=2\n");
    Files.writeString(settings.resolve("application.yaml"), "quorate.zone: a\n");

    assertThat(quorate(Map.of(), "server", "--config", "member-1"))
        .containsSequence(
            root + "/usr/lib/quorate/app/quorate.jar", "server", "--config", "member-1")
        .noneMatch(line -> line.startsWith("QUORATE_"));
  }

  @Test
  void cliCommandGetsArgumentsButNoSettings() throws Exception {
    Files.writeString(settings.resolve("quorate.env"), "QUORATE_MEMBERS_SECRET=x\n");

    assertThat(quorate(Map.of(), "set", "/a b", "*"))
        .contains(root + "/usr/lib/quorate/app/commands/quorate.jar")
        .containsSequence("set", "/a b", "*")
        .doesNotContain("QUORATE_MEMBERS_SECRET=x");
  }

  @Test
  void initGetsFullClassPathButNoSettings() throws Exception {
    Files.writeString(settings.resolve("quorate.env"), "QUORATE_MEMBERS_SECRET=x\n");

    assertThat(quorate(Map.of(), "init", "cluster"))
        .containsSequence(root + "/usr/lib/quorate/app/quorate.jar", "init", "cluster")
        .doesNotContain("QUORATE_MEMBERS_SECRET=x");
  }

  @Test
  void everyCommentedOutSettingExists() throws IOException {
    Set<String> known =
        Stream.concat(
                ConfigKeys.all().stream().map(ConfigKey::environmentVariable),
                Stream.of("SERVER_PORT", "QUORATE_JAVA_OPTIONS"))
            .collect(Collectors.toSet());

    assertThat(Files.readAllLines(settings.resolve("quorate.env")))
        .filteredOn(line -> line.matches("#[A-Z_]+=.*"))
        .extracting(line -> line.substring(1, line.indexOf('=')))
        .isNotEmpty()
        .isSubsetOf(known);
  }

  private List<String> quorate(Map<String, String> variables, String... arguments)
      throws Exception {
    Process process = launch(variables, arguments);
    List<String> lines = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as(String.join("\n", lines)).isZero();
    return lines;
  }

  private Process launch(Map<String, String> variables, String... arguments) throws IOException {
    var command = new ArrayList<>(List.of("bash", root.resolve("quorate").toString()));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.matches("(QUORATE|SERVER|LC_|LANG).*"));
    builder.environment().putAll(variables);
    return builder.start();
  }
}
