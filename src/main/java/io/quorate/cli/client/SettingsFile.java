package io.quorate.cli.client;

import io.quorate.storage.files.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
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

  private static final Pattern LINE =
      Pattern.compile("(?i)(?:quorate[_.])?([a-z_-]+)(?:\\s*[=:]\\s*|\\s+)(.*)");

  /** The escapes that {@code java.util.Properties} writes. Any other backslash is literal. */
  private static final Pattern ESCAPED = Pattern.compile("\\\\(?:u([0-9a-fA-F]{4})|([\\\\:=#! ]))");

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
      String line = lines.get(i).stripLeading();
      while (line.endsWith(",\\") && i + 1 < lines.size()) { // continuation of a server list
        line = line.substring(0, line.length() - 1) + lines.get(++i).stripLeading();
      }
      if (line.isBlank() || line.startsWith("#") || line.startsWith("!")) {
        continue;
      }
      Matcher parts = LINE.matcher(line);
      if (!parts.matches() || !NAMES.contains(nameOf(parts))) {
        throw CliException.failed(
            location + " is invalid; it must begin with one of " + String.join("=, ", NAMES) + "=");
      }
      String name = nameOf(parts);
      // The backslashes of a command belong to the shell.
      String value = name.equals("token-command") ? parts.group(2) : unescape(parts.group(2));
      settings.put(name, ConnectionSettings.sanitize(location + ", " + name, value));
    }
    return settings;
  }

  private static String nameOf(Matcher line) {
    return line.group(1).toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static String unescape(String value) {
    return ESCAPED
        .matcher(value)
        .replaceAll(
            match ->
                Matcher.quoteReplacement(
                    match.group(1) == null
                        ? match.group(2)
                        : String.valueOf((char) Integer.parseInt(match.group(1), 16))));
  }
}
