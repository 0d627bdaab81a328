package io.quorate.config;

import static java.util.Locale.ROOT;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Factories for the formats of configuration values, each with its own validation message. */
final class ValueFormats {
  private static final Pattern ADDRESS_AND_PORT =
      Pattern.compile("(\\[[^]]+]|[^:\\s]+):(\\d{1,5})");

  private static final int MAX_PORT = 65_535;

  private static final Pattern UNITLESS_NUMBER = Pattern.compile("\\d{1,18}");

  /** Smallest number without a unit that is accepted as milliseconds. */
  private static final long MIN_UNITLESS_MS = 1_000;

  /** Matches a path that starts with something only a shell would expand. */
  private static final Pattern SHELL_EXPANSION = Pattern.compile("~|\\$\\w|%\\w+%");

  private static final Pattern COMMENT = Pattern.compile("\\s#");
  private static final Pattern SCHEME = Pattern.compile("([a-z][a-z0-9+.-]+):.*");
  private static final Pattern WINDOWS_PATH = Pattern.compile("[A-Za-z]:[\\\\/].*");

  private ValueFormats() {}

  /** A boolean: true, yes or on; false, no or off. */
  static ValueFormat<Boolean> flag() {
    return ValueFormat.of(
        "`true` or `false`",
        (key, text) ->
            switch (text.trim().toLowerCase(ROOT)) {
              case "true", "yes", "on" -> true;
              case "false", "no", "off" -> false;
              default -> throw new InvalidConfigurationException(key, text, "true or false");
            });
  }

  /** An enum constant, in lower case. */
  static <E extends Enum<E>> ValueFormat<E> choice(Class<E> type) {
    List<String> names =
        Stream.of(type.getEnumConstants())
            .map(constant -> constant.name().toLowerCase(ROOT))
            .toList();
    return ValueFormat.of(
        joinWithOr(names.stream().map(name -> "`" + name + "`").toList()),
        (key, text) -> {
          int index = names.indexOf(text.trim().toLowerCase(ROOT));
          if (index < 0) {
            throw new InvalidConfigurationException(key, text, joinWithOr(names));
          }
          return type.getEnumConstants()[index];
        });
  }

  private static String joinWithOr(List<String> names) {
    return String.join(", ", names.subList(0, names.size() - 1)) + " or " + names.getLast();
  }

  /** A string that is validated later, or not at all. */
  static ValueFormat<String> text(String range) {
    return ValueFormat.of(range, (key, text) -> text.trim());
  }

  /**
   * A string that matches a pattern.
   *
   * @param expected describes the valid values in the error message
   */
  static ValueFormat<String> matching(Pattern pattern, String range, String expected) {
    return ValueFormat.of(
        range,
        (key, text) -> {
          if (!pattern.matcher(text.trim()).matches()) {
            throw new InvalidConfigurationException(key, text, expected);
          }
          return text.trim();
        });
  }

  /**
   * A comma-separated list, which may be empty.
   *
   * @param expected describes the valid lists in the error message
   */
  static ValueFormat<List<String>> list(Pattern element, String range, String expected) {
    return ValueFormat.ofList(
        range,
        (key, text) -> {
          List<String> elements =
              text.isBlank()
                  ? List.of()
                  : Stream.of(text.split(",", -1)).map(String::trim).toList();
          if (!elements.stream().allMatch(item -> element.matcher(item).matches())) {
            throw new InvalidConfigurationException(key, text, expected);
          }
          return elements;
        });
  }

  /** An integer within an inclusive range. */
  static ValueFormat<Integer> number(int min, int max) {
    return ValueFormat.of(
        min + " to " + max,
        (key, text) -> {
          try {
            int number =
                Integer.parseInt(text.trim().replace("_", "")); // allows 10_000, as in YAML
            if (number >= min && number <= max) {
              return number;
            }
          } catch (NumberFormatException e) {
            // Rejected below, with the valid range.
          }
          throw new InvalidConfigurationException(key, text, "a number from " + min + " to " + max);
        });
  }

  /**
   * A duration such as {@code 90s}, {@code 1h30m}, {@code 0.5 h} or {@code PT30S}. A number without
   * a unit means milliseconds; a small one such as {@code 60} is rejected, because seconds were
   * probably intended.
   */
  static ValueFormat<Duration> duration(String minText, String maxText) {
    String range = minText + " to " + maxText;
    Duration min = TimeSpan.parse(minText);
    Duration max = TimeSpan.parse(maxText);
    return ValueFormat.of(range, (key, text) -> duration(key, text, min, max, "from " + range));
  }

  private static Duration duration(
      String key, String value, Duration min, Duration max, String range) {
    String text = value.trim().toLowerCase(ROOT);
    try {
      if (UNITLESS_NUMBER.matcher(text).matches()) {
        long number = Long.parseLong(text);
        if (number > 0 && number < MIN_UNITLESS_MS) {
          throw new InvalidConfigurationException(
              key,
              value,
              "a duration with a unit, %2$s: %1$ss for seconds or %1$sms for milliseconds"
                  .formatted(text, range));
        }
        text += "ms";
      }
      Duration duration = TimeSpan.parse(text);
      if (duration.compareTo(min) >= 0 && duration.compareTo(max) <= 0) {
        return duration;
      }
    } catch (IllegalArgumentException e) {
      // Rejected below, with the valid range.
    }
    throw new InvalidConfigurationException(key, value, "a duration with a unit, " + range);
  }

  /**
   * A size such as {@code 10MB}, {@code 10M}, {@code 1.5 GiB}, or plain bytes. 1 KB is 1024 bytes.
   */
  static ValueFormat<Long> size(String minText, String maxText) {
    String range = minText + " to " + maxText;
    long min = ByteSize.parse(minText).orElseThrow();
    long max = ByteSize.parse(maxText).orElseThrow();
    return ValueFormat.of(
        range,
        (key, text) -> {
          OptionalLong bytes = ByteSize.parse(text);
          if (bytes.isEmpty() || bytes.getAsLong() < min || bytes.getAsLong() > max) {
            throw new InvalidConfigurationException(key, text, "a size with a unit, from " + range);
          }
          return bytes.getAsLong();
        });
  }

  /**
   * A count and a size, such as {@code 100000 events, 64MB}.
   *
   * @param unit regular expression for the count's unit
   * @param minCount the smallest valid count
   * @param expected describes the valid values in the error message
   */
  static ValueFormat<RetentionLimit> retention(
      String unit, int minCount, ValueFormat<Long> size, String expected) {
    Pattern pattern = Pattern.compile("\\s*(\\d{1,9})\\s*" + unit + "\\s*,\\s*(.*[A-Za-z].*)");
    return ValueFormat.of(
        "a count of at least %d and a size from %s".formatted(minCount, size.range()),
        (key, text) -> {
          Matcher parts = pattern.matcher(text);
          int count = parts.matches() ? Integer.parseInt(parts.group(1)) : -1;
          if (count < minCount) {
            throw new InvalidConfigurationException(key, text, expected);
          }
          return new RetentionLimit(count, size.parser().parse(key, parts.group(2)));
        });
  }

  static ValueFormat<Path> directory() {
    return ValueFormat.of("a directory", (key, text) -> path(key, text, "the path of a directory"));
  }

  static ValueFormat<Path> file() {
    return ValueFormat.of("a file", (key, text) -> path(key, text, "the path of a file"));
  }

  /** A file that this process can read. */
  static ValueFormat<Path> readableFile(String range, String expected) {
    return ValueFormat.of(
        range,
        (key, text) -> {
          // A key that is given instead of its file's name must stay out of the log.
          if (!new File(text.trim()).exists()) {
            throw new InvalidConfigurationException(
                key, "…", suggestCorrection(text.trim()).orElse(expected));
          }
          Path file = path(key, text, expected);
          if (!Files.isReadable(file)) {
            throw new InvalidConfigurationException(key, text, expected);
          }
          return file;
        });
  }

  private static Path path(String key, String text, String expected) {
    try {
      Path path = Path.of(text.trim());
      Optional<String> correction =
          Files.exists(path) ? Optional.empty() : suggestCorrection(text.trim());
      if (correction.isPresent()) {
        throw new InvalidConfigurationException(key, text, correction.get());
      }
      if (!text.isBlank()) {
        return path.toAbsolutePath().normalize();
      }
    } catch (InvalidPathException e) {
      // Rejected below.
    }
    throw new InvalidConfigurationException(key, text, expected);
  }

  /**
   * Detects a value that is probably not the intended path, and describes what to write instead.
   * Such a value would create a new directory under the working directory, and in a container the
   * data would be lost with the container.
   */
  private static Optional<String> suggestCorrection(String text) {
    Matcher scheme = SCHEME.matcher(text);
    if (SHELL_EXPANSION.matcher(text).lookingAt()) {
      return Optional.of("a literal path: only a shell expands ~ and variables");
    } else if (COMMENT.matcher(text).find()) {
      return Optional.of("a path without a trailing comment: put the comment on its own line");
    } else if (text.endsWith(",") || text.endsWith(";")) {
      return Optional.of(
          "a single path, without a trailing \"" + text.charAt(text.length() - 1) + "\"");
    } else if (scheme.matches()) {
      return Optional.of("a path without \"" + scheme.group(1) + ":\"");
    } else if (WINDOWS_PATH.matcher(text).matches() && File.separatorChar == '/') {
      return Optional.of(
          "a Unix path: Git Bash on Windows rewrites path arguments unless"
              + " MSYS_NO_PATHCONV=1 is set");
    }
    return Optional.empty();
  }

  static ValueFormat<InetAddress> localAddress() {
    return ValueFormat.of(
        "an interface's address, or `0.0.0.0` for all",
        (key, text) ->
            localAddress(text.trim())
                .orElseThrow(
                    () ->
                        new InvalidConfigurationException(
                            key,
                            text,
                            "the address of a local network interface, such as \"127.0.0.1\", or"
                                + " \"0.0.0.0\" to listen on all interfaces")));
  }

  /** A local address with a port. */
  static ValueFormat<InetSocketAddress> localSocketAddress() {
    return ValueFormat.of(
        "a local `address:port`",
        (key, text) -> {
          Matcher parts = ADDRESS_AND_PORT.matcher(text.trim());
          int port = parts.matches() ? Integer.parseInt(parts.group(2)) : 0;
          if (port > 0 && port <= MAX_PORT) {
            Optional<InetAddress> address = localAddress(parts.group(1));
            if (address.isPresent()) {
              return new InetSocketAddress(address.get(), port);
            }
          }
          throw new InvalidConfigurationException(
              key,
              text,
              "the address of a local network interface and a port, such as \"127.0.0.1:9641\", or"
                  + " \"0.0.0.0:9641\" to listen on all interfaces");
        });
  }

  /** Resolves the address, if it is a local or wildcard address. */
  private static Optional<InetAddress> localAddress(String text) {
    try {
      InetAddress address = InetAddress.getByName(text);
      return !text.isEmpty()
              && (address.isAnyLocalAddress()
                  || address
                      .isLoopbackAddress() // Linux binds all of 127.0.0.0/8, but lists only one
                  || NetworkInterface.getByInetAddress(address) != null)
          ? Optional.of(address)
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
