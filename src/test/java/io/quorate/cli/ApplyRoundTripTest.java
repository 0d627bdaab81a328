package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hidden files and empty folders on their way through {@code apply} and {@code pull}. */
class ApplyRoundTripTest extends RecipeTestBase {
  @TempDir Path pulled;

  @Test
  void editedHiddenFileIsNamedOrUploaded() throws IOException {
    set("/shop/.env", "old");
    set("/shop/colour", "blue");
    runOk("pull", "/shop", dir.toString());
    Files.writeString(dir.resolve(".env"), "new");
    Files.writeString(dir.resolve(".gitignore"), ".env");

    assertThat(applyWithDelete().err()).contains("hidden files: /shop/.env; --hidden");
    assertThat(valueOf("/shop/.env")).isEqualTo("old");
    runOk("apply", dir.toString(), "/shop", "--hidden", "--yes");

    assertThat(valueOf("/shop/.env")).isEqualTo("new");
    assertThat(runOk("ls", "/shop")).isEqualTo(".env\ncolour\n");
  }

  @Test
  void hiddenZnodeIsDeletedOnlyIfItCouldBeUploaded() throws IOException {
    set("/shop/.env", "secret");
    set("/shop/.gitlab-ci.yml", "stages");
    Files.writeString(dir.resolve("colour"), "blue");

    applyWithDelete();
    assertThat(valueOf("/shop/.env")).isEqualTo("secret");
    run("apply", dir.toString(), "/shop", "--hidden", "--delete", "--yes");

    assertThat(runOk("ls", "/shop")).isEqualTo(".gitlab-ci.yml\ncolour\n");
  }

  @Test
  void emptyFolderIsPulledAsAFolderAndSetsNoVariable() throws IOException {
    Files.createFile(Files.createDirectory(dir.resolve("path")).resolve(".gitkeep"));
    Files.createFile(dir.resolve("empty"));
    applyWithDelete();

    runOk("pull", "/shop", pulled.toString());

    assertThat(pulled.resolve("path")).isEmptyDirectory();
    assertThat(pulled.resolve("empty")).isEmptyFile();
    assertThat(runOk("plan", pulled.toString(), "/shop")).startsWith("0 to create, 0 to change");
    runOk("run", "/shop", "--", "sh", "-c", "test -n \"$PATH\" && test \"${EMPTY-unset}\" = ''");
  }

  @Test
  void fileReplacesAnEmptyFolder() throws IOException {
    Path folder = Files.createDirectory(dir.resolve("a"));
    applyWithDelete();
    Files.delete(folder);
    Files.createFile(folder);

    applyWithDelete();
    runOk("pull", "/shop", pulled.toString());

    assertThat(pulled.resolve("a")).isEmptyFile();
  }

  @Test
  void ruleDoesNotValidateAnEmptyFolder() throws IOException {
    runOk("rule", "/ruled", "--match=**", "--format=json");
    Files.createDirectory(dir.resolve("conf.d"));

    runOk("apply", dir.toString(), "/ruled", "--yes");

    runOk("rule", "/ruled", "--match=**", "--format=json", "--dry-run");
    assertThat(runFailing("set", "/ruled/conf.d", "{")).contains("INVALIDVALUE");
    assertThat(runFailing("set", "/ruled/file", "")).contains("INVALIDVALUE");
  }
}
