package io.quorate.app;

import static io.quorate.app.KeyMatcher.MAX_EDIT_DISTANCE;
import static io.quorate.app.KeyMatcher.PREFIX;

import io.quorate.config.ConfigKey;
import io.quorate.config.ConfigKeys;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a name that is set was meant for the member, although the member does not read
 * it. The environment and the system properties are shared with other software, so a name there
 * counts only if it resembles a key or is in a group of keys. Thread-safe.
 */
final class SettingClassifier {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");
  private static final String VARIABLE_PREFIX = "QUORATE_";
  private static final String MEMBERS = "quorate.members";
  private static final String KEY_LIST = "docs/operating/configuration.md lists all keys.";

  /** Environment variables that belong to the CLI, the launchers and the scripts in tools. */
  private static final Set<String> NON_KEY_VARIABLES =
      Set.of(
          "QUORATE_HOME",
          "QUORATE_JAVA_OPTIONS",
          "QUORATE_CPUS",
          "QUORATE_SERVER",
          "QUORATE_FENCE",
          "QUORATE_HOLDING",
          "QUORATE_LOCKS",
          "QUORATE_FAMILY",
          "QUORATE_USER",
          "QUORATE_TOKEN",
          "QUORATE_TOKEN_FILE",
          "QUORATE_TOKEN_COMMAND",
          "QUORATE_TRUSTED",
          "QUORATE_CERTIFICATE",
          "QUORATE_KEY",
          "QUORATE_ETCD",
          "QUORATE_HTTP",
          "QUORATE_ZOOKEEPER");

  /** Keys that identify a file as etcd's YAML configuration. */
  private static final Pattern ETCD_FILE_KEY =
      Pattern.compile(
          "initial-cluster|listen-(client|peer)-urls|(client|peer)-transport-security\\..+");

  private static final Pattern ZOOKEEPER_SERVER = Pattern.compile("server\\.\\d+");

  /** The quorum and election ports, which a client's connect string lacks. */
  private static final Pattern ZOOKEEPER_PEER_PORTS = Pattern.compile(":\\d+:\\d+");

  /** Includes the Latin-1 letters as which a properties file reads an invisible character. */
  private static final Pattern INVISIBLE = Pattern.compile("[^!-~]");

  private SettingClassifier() {}

  /** Classifies a key of a configuration file. */
  static Optional<IgnoredSetting> ofFileKey(String name, String value, String source) {
    String visible = visible(name);
    if (ETCD_FILE_KEY.matcher(visible).matches()) {
      return ignored(
          "The key " + name + ", set in " + source + ", is a setting of etcd.",
          "Translate the file with \"quorate etcd-config FILE\".");
    }
    // Spring gives the key "document" to a YAML file that is one piece of text.
    boolean isText =
        visible.equals("quorate") || (visible.equals("document") && value.contains("quorate"));
    if (isText && !value.isBlank()) {
      return ignored(
          "The settings in " + source + " are read as text, not as keys.",
          "Write each as KEY: VALUE, with an ordinary space after the colon.");
    }
    if (ZOOKEEPER_SERVER.matcher(visible).matches()) {
      return unknownKey(name, source, List.of(MEMBERS), List.of(MEMBERS));
    }
    if (KeyMatcher.normalize(visible).startsWith(PREFIX)) {
      return ofPrefixedKey(name, source);
    }
    if (value.isBlank()) {
      return Optional.empty();
    }
    List<String> keys = KeyMatcher.atOtherLevel(visible);
    boolean isInOurList = KeyMatcher.normalize(visible).startsWith("quorate[");
    return keys.isEmpty() && !isInOurList
        ? ofSpringSecurity(name, source)
        : unknownKey(name, source, keys, keys);
  }

  /** Classifies an option of the command line. */
  static Optional<IgnoredSetting> ofOption(String name, String value, String source) {
    return KeyMatcher.isKey(PREFIX + name)
        ? unknownKey(name, source, List.of(PREFIX + name), List.of())
        : ofFileKey(name, value, source);
  }

  static Optional<IgnoredSetting> ofSystemProperty(String name, String value) {
    String source = "the system properties";
    String visible = visible(name);
    return visible.startsWith(VARIABLE_PREFIX) && !NON_KEY_VARIABLES.contains(visible)
        ? resembling(name, value, source)
        : ofSharedKey(name, value, source);
  }

  static Optional<IgnoredSetting> ofVariable(String name, String value) {
    String source = "the environment";
    String visible = visible(name);
    String upper = visible.toUpperCase(Locale.ROOT);
    Optional<ConfigKey<?>> key =
        upper.startsWith(VARIABLE_PREFIX)
            ? ConfigKeys.all().stream()
                .filter(each -> KeyMatcher.isVariable(upper, each))
                .findFirst()
            : Optional.empty();
    if (key.isPresent()) {
      return name.equals(upper)
          ? Optional.empty()
          : unknownKey(
              name,
              source,
              List.of(upper),
              visible.equals(upper) ? List.of(key.get().name()) : List.of());
    }
    if (isZooKeeperMemberList(visible, value)) {
      return ignored(
          visible + " lists ZooKeeper servers, but this member would form a cluster on its own.",
          "List the members in QUORATE_MEMBERS, or remove " + visible + " for a single member.",
          MEMBERS);
    }
    if (visible.equals("ZOO_ENABLE_AUTH") && value.strip().matches("(?i)yes|true|1")) {
      return ignored(
          visible + " asks for authentication, but this member would admit every client.",
          "Set QUORATE_CLOSED and QUORATE_OPERATORS, or remove " + visible + " for an open member.",
          "quorate.closed");
    }
    if (!visible.startsWith(VARIABLE_PREFIX)) {
      return ofSharedKey(name, value, source); // a container's variables may have dots
    }
    if (NON_KEY_VARIABLES.contains(visible)) {
      return Optional.empty();
    }
    Optional<IgnoredSetting> setting = resembling(name, value, source);
    if (setting.isEmpty()) {
      LOG.warn("Ignoring unknown environment variable: name={}", name);
    }
    return setting;
  }

  private static boolean isZooKeeperMemberList(String variable, String value) {
    return (variable.equals("ZOO_SERVERS") && !value.isBlank())
        || (variable.equals("ZOOKEEPER_SERVERS") && ZOOKEEPER_PEER_PORTS.matcher(value).find());
  }

  /** No other software owns the prefix in a member's file, so any unknown key there is an error. */
  private static Optional<IgnoredSetting> ofPrefixedKey(String name, String source) {
    String visible = visible(name);
    if (isKeyOrElement(visible)) {
      List<String> keys = KeyMatcher.atOtherLevel(visible);
      return name.equals(visible) ? Optional.empty() : unknownKey(name, source, keys, keys);
    }
    List<String> suggestions =
        KeyMatcher.misspelt(visible, Math.max(MAX_EDIT_DISTANCE, visible.length() / 4))
            .map(List::of)
            .orElseGet(
                () -> KeyMatcher.atOtherLevel(visible.substring(visible.lastIndexOf('.') + 1)));
    return unknownKey(name, source, suggestions, List.of());
  }

  private static Optional<IgnoredSetting> ofSharedKey(String name, String value, String source) {
    String visible = visible(name);
    if (!KeyMatcher.normalize(visible).startsWith(PREFIX) && !hasOtherSeparators(visible)) {
      return value.isBlank() ? Optional.empty() : ofSpringSecurity(name, source);
    }
    return isKeyOrElement(visible) ? ofPrefixedKey(name, source) : resembling(name, value, source);
  }

  /** Whether {@code name} is a key, or in a group of keys, but for its case and separators. */
  private static boolean hasOtherSeparators(String name) {
    return KeyMatcher.hasPrefix(name)
        && !NON_KEY_VARIABLES.contains(name.toUpperCase(Locale.ROOT))
        && (KeyMatcher.misspelt(name, 0).isPresent()
            || KeyMatcher.inGroup(name.replace('_', '.')).isPresent());
  }

  /** Classifies an unknown name with our prefix in a source that other software shares. */
  private static Optional<IgnoredSetting> resembling(String name, String value, String source) {
    String path = visible(name).replace('_', '.');
    Optional<String> misspelt = KeyMatcher.misspelt(path, MAX_EDIT_DISTANCE);
    if (misspelt.isPresent()) {
      List<String> keys = List.of(misspelt.get());
      boolean differsInSeparators = KeyMatcher.misspelt(path, 0).isPresent();
      return unknownKey(name, source, keys, differsInSeparators ? keys : List.of());
    }
    return KeyMatcher.inGroup(path)
        .filter(key -> !value.isBlank())
        .flatMap(
            key ->
                KeyMatcher.standsFor(path, key)
                    ? unknownKey(name, source, List.of(key), List.of(key))
                    : unknownKey(name, source, KeyMatcher.relatedTo(key), List.of()));
  }

  /** A member has no Spring Security filters. {@code JwtSettings} checks the keys that it uses. */
  private static Optional<IgnoredSetting> ofSpringSecurity(String name, String source) {
    String key = KeyMatcher.normalize(visible(name)).replace('_', '.');
    if (key.startsWith("spring.security.user.")) {
      return ignored(
          "%s, set in %s, would protect nothing: a member has no Spring Security users."
              .formatted(escaped(name), source),
          "Remove it. To deny anonymous clients, set quorate.operators and quorate.closed; see"
              + " docs/operating/security.md.",
          "quorate.operators",
          "quorate.super-digest");
    }
    if (key.startsWith("spring.security.")
        && !KeyMatcher.letters(key).startsWith("springsecurityoauth2resourceserverjwt")) {
      LOG.warn(
          "Ignoring a Spring Security setting, which protects nothing: key={}. Restrict access"
              + " with quorate.operators and policies",
          name);
    }
    return Optional.empty();
  }

  private static boolean isKeyOrElement(String name) {
    return KeyMatcher.isKey(name)
        || LiteralPropertyValues.isListElement(KeyMatcher.normalize(name));
  }

  private static Optional<IgnoredSetting> unknownKey(
      String name, String source, List<String> suggestions, List<String> substitutes) {
    String cause = "Unknown configuration key " + escaped(name) + ", set in " + source + ".";
    String question =
        suggestions.isEmpty() ? "" : "Did you mean " + String.join(" or ", suggestions) + "? ";
    String remedy;
    if (!name.equals(visible(name))) {
      remedy = "The name has an invisible or non-ASCII character; type the line again.";
    } else if (suggestions.isEmpty()) {
      remedy = "Remove it; " + KEY_LIST;
    } else {
      remedy = "Use that key, with its indent in YAML, or remove " + name + "; " + KEY_LIST;
    }
    return Optional.of(new IgnoredSetting(cause, question + remedy, substitutes));
  }

  private static Optional<IgnoredSetting> ignored(
      String cause, String remedy, String... substitutes) {
    return Optional.of(new IgnoredSetting(cause, remedy, List.of(substitutes)));
  }

  private static String visible(String name) {
    return INVISIBLE.matcher(name).replaceAll("");
  }

  private static String escaped(String name) {
    return INVISIBLE
        .matcher(name)
        .replaceAll(
            found -> Matcher.quoteReplacement("\\u%04x".formatted(found.group().codePointAt(0))));
  }
}
