package io.quorate.cli.etcd;

import io.quorate.storage.files.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.regex.Pattern;

/** Reads a file of etcd settings, and detects its format from its first significant line. */
public final class EtcdSettingsFile {
  static final int MAX_BYTES = 1 << 20;

  private static final Pattern YAML_START =
      Pattern.compile("---(\\s.*)?|%YAML.*|\\{.*|[\"']?[\\w.-]+[\"']?\\s*:(\\s.*)?");

  private static final Pattern EXTERNAL_VARIABLES =
      Pattern.compile("(?m)^[\\h-]*(EnvironmentFile\\h*=|\"?envFrom\"?\\h*:)");

  private EtcdSettingsFile() {}

  /**
   * Adds the file's settings, which override those that are already set.
   *
   * @param isOnlyFile whether to reject a file that takes variables from another
   * @throws IOException with the line and the remedy, if the file is malformed
   */
  public static void read(InputStream in, boolean isOnlyFile, EtcdSettings settings)
      throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new IOException("larger than 1 MB, so it is not a configuration file");
    }
    List<String> lines;
    try (var file = new TextFile(new ByteArrayInputStream(bytes))) {
      // Text that is pasted from a web page has no-break and zero-width spaces.
      lines =
          file.remainingLines().stream()
              .map(line -> line.replaceAll("\\p{Zs}", " ").replaceAll("\\p{Cf}", ""))
              .toList();
    }
    String text = String.join("\n", lines);
    if (isOnlyFile && EXTERNAL_VARIABLES.matcher(text).find()) {
      throw new IOException(
          "it takes variables from EnvironmentFile or envFrom; pass those as a second file");
    }
    boolean isYaml =
        lines.stream()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .limit(1)
            .anyMatch(YAML_START.asMatchPredicate());
    if (isYaml) {
      YamlReader.read(text, settings);
    } else {
      FlagTextReader.read(text, settings);
    }
  }
}
