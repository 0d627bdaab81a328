package io.quorate.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileNamesTest extends WriteAheadLogTestBase {
  private static final int ENTRIES = 300;

  @Test
  void namesDoNotDependOnTheLocale() throws IOException {
    Locale original = Locale.getDefault(Locale.Category.FORMAT);
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("fa-IR"));
    try {
      writeLog();
    } finally {
      Locale.setDefault(Locale.Category.FORMAT, original);
    }

    assertThat(new FileDisk(directory).list())
        .isNotEmpty()
        .allMatch(name -> name.matches("\\p{ASCII}+"));
  }

  /** A step of 2 leaves the directory as a crash during the renaming does. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void localizedNamesOfEarlierReleasesAreMigrated(int step) throws IOException {
    writeLog();
    Files.createFile(directory.resolve("image-0000000000000079"));
    Files.createFile(directory.resolve("image-0000000000000079.meta"));
    var disk = new FileDisk(directory);
    List<String> names = disk.list().stream().sorted().toList();
    for (int i = 0; i < names.size(); i += step) {
      disk.rename(names.get(i), localized(names.get(i)));
    }

    try (WriteAheadLog log = open()) {
      assertThat(recovered(log, 0)).hasSize(ENTRIES);
    }

    assertThat(disk.list())
        .allMatch(name -> name.matches("\\p{ASCII}+"))
        .contains("image-0000000000000079", "image-0000000000000079.meta");
  }

  @Test
  void migrationReplacesNoFile() throws IOException {
    writeLog();
    Path segment = segments().getFirst();
    Files.createFile(directory.resolve(localized(segment.getFileName().toString())));

    assertThatThrownBy(this::open).hasMessageContaining("have the same number");

    assertThat(segment).isNotEmptyFile();
  }

  private void writeLog() throws IOException {
    try (WriteAheadLog log = open()) {
      append(log, 1, ENTRIES);
      log.flush();
    }
  }

  private static String localized(String name) {
    var result = new StringBuilder();
    name.chars()
        .map(c -> Character.isDigit(c) ? c - '0' + '۰' : c)
        .forEach(result::appendCodePoint);
    return result.toString();
  }
}
