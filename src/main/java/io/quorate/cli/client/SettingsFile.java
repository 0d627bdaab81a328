package io.quorate.cli.client;

import io.quorate.storage.files.TextFile;
import io.quorate.storage.files.TextValues;
import io.quorate.storage.files.UserEntry;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;

/**
 * Parses {@code ~/.config/quorate/config}, which has lines such as {@code server=http://host:8080}.
 * An invalid line is rejected with its line number, because ignoring a mistyped server would send
 * the command to the wrong cluster.
 */
final class SettingsFile {
  private static final List<String> NAMES =
      List.of(
          "server",
          "user",
          "token",
          "token-file",
          "token-command",
          "trusted",
          "certificate",
          "key");

  /** An escape that {@link Properties} writes or, in group 1, a backslash that is literal. */
  private static final Pattern BACKSLASH =
      Pattern.compile("\\\\(?:[\\\\:=#! ]|u\\p{XDigit}{4})|(\\\\)");

  private SettingsFile() {}

  /**
   * Reads the current user's settings.
   *
   * @param isServerSpecified whether the server is set elsewhere, in which case an unreadable file
   *     is ignored
   */
  static Map<String, String> read(boolean isServerSpecified) {
    Path file = ProcessArguments.home().resolve(".config/quorate/config");
    if (!Files.exists(file) || isServerSpecified && !Files.isReadable(file)) {
      return Map.of();
    }
    try {
      return read(file.toString(), TextFile.lines(file));
    } catch (IOException e) {
      throw CliException.failed(file + " cannot be read: " + CliException.reason(e));
    }
  }

  static Map<String, String> read(String file, List<String> lines) {
    var settings = new HashMap<String, String>();
    for (int i = 0; i < lines.size(); i++) {
      String location = "line " + (i + 1) + " of " + file;
      String line = TextValues.strip(lines.get(i));
      while (line.endsWith(",\\") && i + 1 < lines.size()) { // continuation of a server list
        line = line.substring(0, line.length() - 1) + TextValues.strip(lines.get(++i));
      }
      // Properties would drop the single backslashes of a password or a Windows path.
      Properties escaped = parse(BACKSLASH.matcher(line).replaceAll("$0$1"));
      for (String key : escaped.stringPropertyNames()) {
        String name =
            key.toLowerCase(Locale.ROOT).replaceFirst("^quorate[_.]", "").replace('_', '-');
        if (!NAMES.contains(name)) {
          throw CliException.failed(
              location
                  + " is invalid; it must begin with one of "
                  + String.join("=, ", NAMES)
                  + "=");
        }
        // All backslashes of a command belong to the shell.
        Properties parsed =
            name.equals("token-command") ? parse(line.replace("\\", "\\\\")) : escaped;
        String value = parsed.getProperty(key, "");
        if (name.equals("user")) {
          value = UserEntry.parse(value).map(u -> u.name() + ":" + u.password()).orElse(value);
        }
        settings.put(name, ConnectionSettings.sanitize(location + ", " + name, value));
      }
    }
    return settings;
  }

  /** Parses one line at a time, because {@link Properties} reports no line numbers. */
  private static Properties parse(String line) {
    var properties = new Properties();
    try {
      properties.load(new StringReader(line));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return properties;
  }
}
