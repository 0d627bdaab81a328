package io.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the maintainer scripts in dpkg's order. Their paths are redirected to a temporary directory,
 * and commands that would modify the host are stubbed.
 */
@Requires(Prerequisite.LINUX)
class DebianScriptsTest {
  private static final List<String> SCRIPTS = List.of("preinst", "postinst", "prerm", "postrm");

  @TempDir Path root;
  private Path running;
  private Path data;

  @BeforeEach
  void install() throws Exception {
    running = root.resolve("running");
    data = Files.createDirectories(root.resolve("var/lib/quorate"));
    Files.createDirectories(root.resolve("run/systemd/system"));
    for (String script : SCRIPTS) {
      String text = Files.readString(Path.of("deploy/debian", script));
      String moved = text.replaceAll("(?<![\\w/])/(etc|run|usr|var)/", root + "/$1/");
      executable("bin/" + script, moved);
    }
    for (String fake :
        "getent adduser userdel chown dpkg-statoverride deb-systemd-helper".split(" ")) {
      executable("bin/" + fake, "#!/bin/sh\n");
    }
    executable("usr/lib/quorate/prepare-classes", "#!/bin/sh\n");
    executable("bin/systemctl", "#!/bin/sh\n[ \"$2\" != is-active ] || [ -e running ]\n");
    executable(
        "bin/deb-systemd-invoke",
        "#!/bin/sh\nif [ \"$1\" = stop ]; then rm -f running; else touch running; fi\n");
    assertThat(shell("preinst install && postinst configure ''")).isZero();
    assertThat(running).exists();
  }

  @Test
  void installationAfterRemovalStartsTheService() throws Exception {
    assertThat(shell("prerm remove && postrm remove")).isZero();
    assertThat(running).doesNotExist();

    assertThat(shell("preinst install 1.0.0 1.1.0 && postinst configure 1.0.0")).isZero();

    assertThat(running).exists();
  }

  @Test
  void upgradeLeavesAStoppedServiceStopped() throws Exception {
    Files.delete(running);

    assertThat(shell("prerm upgrade && preinst upgrade 1.0.0 && postrm upgrade")).isZero();
    assertThat(shell("postinst configure 1.0.0")).isZero();

    assertThat(running).doesNotExist();
  }

  @Test
  void purgeDeletesTheDataDirectory() throws Exception {
    Files.createFile(data.resolve("member"));

    assertThat(shell("postrm purge")).isZero();

    assertThat(data).doesNotExist();
  }

  @Test
  @Requires(Prerequisite.USER_NAMESPACES)
  void purgeEmptiesADataDirectoryThatIsAMountPoint() throws Exception {
    String mounted = "unshare -rm sh -ec 'mount -t tmpfs disk var/lib/quorate; %s'";

    String purge = "touch var/lib/quorate/member; postrm purge; test ! -e var/lib/quorate/member";

    assertThat(shell(mounted.formatted(purge))).isZero();
  }

  @Test
  void packageHasEveryScript() throws IOException {
    assertThat(Files.readString(Path.of("tools/lib/release/deb")))
        .contains("{" + String.join(",", SCRIPTS) + "}");
  }

  private void executable(String name, String text) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
  }

  private int shell(String command) throws Exception {
    var builder = new ProcessBuilder("sh", "-c", command).directory(root.toFile());
    builder.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
    Process process = builder.redirectErrorStream(true).start();
    process.inputReader().lines().forEach(System.out::println);
    return process.waitFor();
  }
}
