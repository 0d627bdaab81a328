package io.quorate.cli.etcd;

import io.quorate.cli.client.CliException;
import io.quorate.storage.files.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Pattern;

/**
 * A file of etcd settings, whose format is detected from its contents.
 *
 * @param name the path as the operator gave it
 */
public record EtcdSettingsFile(String name, String text) {
  static final int MAX_BYTES = 1 << 20;

  private static final Pattern YAML_START =
      Pattern.compile("---(\\s.*)?|%YAML.*|\\{.*|[\"']?[\\w.-]+[\"']?\\s*:(\\s.*)?");

  private static final Pattern UNIT_LINE =
      Pattern.compile(
          "(?m)^\\h*(\\[(Unit|Service|Install)]|(ExecStart|Environment|EnvironmentFile)\\h*=)");

  /**
   * @throws IOException if the file is too large, or not text
   */
  public static EtcdSettingsFile read(String name, InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new IOException("larger than 1 MB, so it is not a configuration file");
    }
    String text = TextFile.read(new ByteArrayInputStream(bytes));
    // Text that is pasted from a web page has no-break and zero-width spaces.
    return new EtcdSettingsFile(name, text.replaceAll("\\p{Zs}", " ").replaceAll("\\p{Cf}", ""));
  }

  String baseName() {
    return name.substring(name.lastIndexOf('/') + 1);
  }

  boolean isYaml() {
    return text.lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .limit(1)
        .anyMatch(YAML_START.asMatchPredicate());
  }

  /** Whether this is a systemd unit or a drop-in. */
  boolean isUnit() {
    return !isYaml() && UNIT_LINE.matcher(text).find();
  }

  /** Consumes the text of a file. */
  interface Parser {
    void parse(String text) throws IOException;
  }

  /** Runs the parser, and adds the file's name to its error. */
  void parseWith(Parser parser) {
    try {
      parser.parse(text);
    } catch (IOException e) {
      throw CliException.failed("cannot read " + name + ": " + e.getMessage());
    }
  }
}
