package io.quorate.client;

import io.quorate.client.internal.transport.Address;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The CLI's environment variables, as clients/RULES.md specifies them. An unusable one causes an
 * {@link IllegalArgumentException}, whose message has no secret. Immutable.
 */
final class ConnectionVariables {
  static final String TOKEN_FILE = "QUORATE_TOKEN_FILE";
  static final String TOKEN_COMMAND = "QUORATE_TOKEN_COMMAND";

  private static final String SERVER = "QUORATE_SERVER";
  private static final String USER = "QUORATE_USER";
  private static final String TOKEN = "QUORATE_TOKEN";
  private static final String TRUSTED = "QUORATE_TRUSTED";
  private static final String CERTIFICATE = "QUORATE_CERTIFICATE";
  private static final String KEY = "QUORATE_KEY";

  private static final String PADDING = "[\\s\\p{Z}\\p{Cf}]+";
  private static final List<String> QUOTE_PAIRS = List.of("\"\"", "''", "“”", "‘’");

  private final Map<String, String> environment;

  ConnectionVariables(Map<String, String> environment) {
    this.environment = Map.copyOf(environment);
  }

  List<Address> addresses() {
    Optional<String> servers = value(SERVER);
    if (servers.isEmpty()) {
      throw new IllegalArgumentException(
          SERVER + " is not set: set it to the members' URLs, or source a client folder's env");
    }
    try {
      return Address.parse(servers.get()).toList();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(SERVER + ": " + e.getMessage(), e);
    }
  }

  /** Sets the password or the token. A token's file is read now, and its command runs now. */
  void authenticate(Quorate.Connection connection) {
    List<String> tokenNames = present(TOKEN, TOKEN_FILE, TOKEN_COMMAND);
    if (tokenNames.size() > 1) {
      throw new IllegalArgumentException(
          String.join(" and ", tokenNames) + " are set; keep one of them");
    }
    Optional<String> token = tokenNames.stream().findFirst().flatMap(this::value);
    Optional<String> login = value(USER).or(this::loginOfAddress);
    if (login.isPresent()) {
      int colon = login.get().indexOf(':');
      if (colon < 1) {
        throw new IllegalArgumentException(
            USER + ", or the user in " + SERVER + ", must have the format name:password");
      }
      connection.user(login.get().substring(0, colon), login.get().substring(colon + 1));
    } else if (tokenNames.contains(TOKEN)) {
      connection.token(ReloadingToken.requireToken(TOKEN, token.orElseThrow()));
    } else if (token.isPresent()) {
      Supplier<String> tokens =
          tokenNames.contains(TOKEN_FILE)
              ? ReloadingToken.ofFile(path(TOKEN_FILE).orElseThrow())
              : ReloadingToken.ofCommand(token.get());
      connection.auth(tokens);
    }
  }

  /** Loads the TLS files, if a variable names one. */
  Optional<ClientTlsFiles> tls() {
    List<String> names = present(TRUSTED, CERTIFICATE, KEY);
    if (names.isEmpty()) {
      return Optional.empty();
    }
    if (names.contains(CERTIFICATE) != names.contains(KEY)) {
      throw new IllegalArgumentException(CERTIFICATE + " and " + KEY + " must be set together");
    }
    String listed = String.join(", ", names);
    if (!addresses().stream().allMatch(Address::isHttps)) {
      throw new IllegalArgumentException(
          SERVER + " has a plaintext address: use https://, or unset " + listed);
    }
    Optional<Path> trusted = path(TRUSTED);
    Optional<Path> certificate = path(CERTIFICATE);
    Optional<Path> key = path(KEY);
    try {
      return Optional.of(ClientTlsFiles.ofPem(trusted, certificate, key));
    } catch (UncheckedIOException e) {
      throw new IllegalArgumentException(
          e.getMessage() + "; check " + listed + ": each takes the name of a file, not its content",
          e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(e.getMessage() + "; check " + listed, e);
    }
  }

  /** Strips whitespace and invisible characters, and then one pair of quotes. */
  static String clean(String text) {
    return unquote(strip(text));
  }

  private Optional<String> loginOfAddress() {
    return addresses().reversed().stream().flatMap(each -> each.userInfo().stream()).findFirst();
  }

  private List<String> present(String... names) {
    return Stream.of(names).filter(environment::containsKey).toList();
  }

  private Optional<Path> path(String name) {
    return value(name)
        .map(
            text ->
                text.startsWith("~/")
                    ? Path.of(
                        environment.getOrDefault("HOME", System.getProperty("user.home")),
                        text.substring(2))
                    : Path.of(text));
  }

  private Optional<String> value(String name) {
    return Optional.ofNullable(environment.get(name)).map(raw -> sanitize(name, raw));
  }

  /** Removes what secret stores and {@code docker run --env-file} leave around a value. */
  private static String sanitize(String name, String raw) {
    String line = raw.replaceFirst("^\ufeff", "").replaceFirst("[\r\n]+$", "");
    String text =
        switch (name) {
          case USER -> unquote(line); // a password may end with a space
          case TOKEN_COMMAND -> strip(line);
          default -> clean(line);
        };
    if (text.isEmpty()) {
      throw new IllegalArgumentException(name + " is empty: set a value or remove it");
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          name + " contains a line break or another control character");
    }
    return text;
  }

  private static String strip(String text) {
    return text.replaceFirst("^" + PADDING, "").replaceFirst(PADDING + "\\z", "");
  }

  private static String unquote(String text) {
    boolean isQuoted =
        text.length() > 1
            && QUOTE_PAIRS.contains(text.substring(0, 1) + text.substring(text.length() - 1));
    return isQuoted ? text.substring(1, text.length() - 1) : text;
  }
}
