package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares a pulled directory with one that a shell edits in place, by its attributes and by what
 * other users can read and write. It runs the jar, whose manifest gives access to ACLs.
 */
@Tag("campaign")
@Requires({Prerequisite.ROOT, Prerequisite.POSIX_ACLS})
class PullPermissionsIT extends CliTestBase {
  /** Keeps the user ID, which may read the jar, but has an ordinary user's limits on writes. */
  private static final String UNPRIVILEGED =
      "setpriv --inh-caps=-all --bounding-set=-chown,-fowner,-fsetid,-dac_override";

  /** User 1001 is the application, and group 2001 is its team. */
  private static final Map<String, String> DIRECTORIES =
      Map.of(
          "plain", "true",
          "setgid", "chgrp -R 2001 . && chmod g+s .",
          "default-acl", "setfacl -d -m u:1001:rx,g::-,o::- .",
          "both", "chgrp -R 2001 . && chmod g+s . && setfacl -d -m u:1001:rwx .");

  private static final Map<String, String> EXISTING_FILES =
      Map.of(
          "public", "chmod 644",
          "group-only", "chmod 640",
          "read-only", "chmod 440",
          "script", "chmod 750",
          "granted", "setfacl -m u:1001:r,g::-,o::-",
          "denied", "setfacl -m u:1001:-,o::r",
          "masked", "setfacl -m g:2001:rw,m::r",
          "secret", "setfacl -m u:1001:r,g::-,o::-");

  private static final List<String> NEW_FILES = List.of("new", "a/b/new", "a/secret");

  private static final String REPORT =
      """
      names=$(find . -name .quorate -prune -o -print | sort)
      getfacl -n $names
      for id in 1001:1001 1002:2001 1003:0 1004:1004; do
        setpriv --reuid=${id%:*} --regid=${id#*:} --clear-groups sh -c '
          for name; do
            if [ -f $name ] && [ -r $name ]; then read text <$name; echo $0 reads $name: $text; fi
            if [ -w $name ]; then echo $0 writes $name; fi
          done' $id $names
      done
      """;

  @TempDir Path pulled;
  @TempDir Path edited;

  @Test
  void pullByRootEqualsEditInPlace() throws Exception {
    compare("", "chown 1001:2001 */script */secret; chgrp 2001 .; chmod g+s .");
  }

  @Test
  void unprivilegedPullBelowDefaultAclEqualsEditInPlace() throws Exception {
    compare(UNPRIVILEGED, "setfacl -d -m u:1004:rx .");
  }

  @Test
  void ownerThatCannotBeKeptChangesNoFile() throws Exception {
    set("a", "new");
    set("b", "new");
    shell(pulled, "echo old | tee a b; chmod 666 b; chown 1001 b");

    assertThat(shell(pulled, "! " + pull(UNPRIVILEGED))).contains("cannot keep the owner");

    assertThat(shell(pulled, "cat a b")).isEqualTo("old\nold\n");
    assertThat(pulled.toFile().list()).containsOnly("a", "b", ".quorate");
  }

  private void compare(String puller, String rootSetup) throws Exception {
    prepare(pulled, rootSetup);
    prepare(edited, rootSetup);
    var names = new ArrayList<>(NEW_FILES);
    for (String directory : DIRECTORIES.keySet()) {
      EXISTING_FILES.keySet().forEach(name -> names.add(directory + "/" + name));
      NEW_FILES.forEach(name -> names.add(directory + "/" + name));
    }
    List<String> secrets = names.stream().filter(name -> name.endsWith("secret")).toList();
    secrets.forEach(name -> runOk("rule", subtree() + "/" + name, "--secret"));

    for (String value : List.of("first", "2nd")) {
      names.forEach(name -> set(name, value));
      shell(
          edited,
          "for f in %s; do mkdir -p $(dirname $f); printf %s >$f; done; chmod 640 %s"
              .formatted(String.join(" ", names), value, String.join(" ", secrets)));
      shell(pulled, pull(puller) + " --secret-mode 0640");

      assertThat(shell(pulled, REPORT))
          .isEqualTo(shell(edited, REPORT))
          .contains("1001:1001 reads ./default-acl/a/secret: " + value)
          .doesNotContain("1003:0 reads ./plain/granted");
    }
  }

  private static void prepare(Path root, String rootSetup) throws Exception {
    var files = new StringBuilder("chmod 755 .\n");
    EXISTING_FILES.forEach(
        (name, setup) -> files.append("echo old >" + name + "; " + setup + " " + name + "\n"));
    for (Map.Entry<String, String> directory : DIRECTORIES.entrySet()) {
      shell(Files.createDirectory(root.resolve(directory.getKey())), files + directory.getValue());
    }
    shell(root, "chmod 755 .; " + rootSetup);
  }

  private String subtree() {
    return "/" + pulled.getFileName();
  }

  private void set(String name, String value) {
    server.http().put("/znodes" + subtree() + "/" + name + "?parents=true", value);
  }

  private String pull(String puller) {
    return "%s '%s/bin/java' -XX:TieredStopAtLevel=1 -jar '%s' pull %s . --server %s"
        .formatted(
            puller,
            System.getProperty("java.home"),
            Path.of(System.getProperty("quorate.jar", "target/quorate.jar")).toAbsolutePath(),
            subtree(),
            url());
  }

  private static String shell(Path directory, String script) throws Exception {
    Process process =
        new ProcessBuilder("sh", "-ec", "umask 027\n" + script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
