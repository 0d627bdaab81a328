package io.quorate.cli.client;

import io.quorate.cli.client.TokenSource.Token;
import io.quorate.client.ClientTlsFiles;
import io.quorate.storage.files.TextValues;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The servers and credentials of a command. In order of precedence they come from the command's
 * options, the environment ({@code QUORATE_SERVER}, {@code QUORATE_USER}, {@code QUORATE_TOKEN},
 * {@code QUORATE_TOKEN_FILE}, {@code QUORATE_TOKEN_COMMAND}, {@code QUORATE_TRUSTED}, {@code
 * QUORATE_CERTIFICATE}, {@code QUORATE_KEY}), and {@code ~/.config/quorate/config} (see {@link
 * SettingsFile}).
 *
 * @param servers base URLs, at least one
 * @param credentials authentication headers
 * @param tokens the source of a token that can change while the command runs
 * @param tls the configured CAs and client certificate; empty if neither is set
 */
public record ConnectionSettings(
    List<URI> servers,
    Map<String, String> credentials,
    Optional<TokenSource> tokens,
    Optional<ClientTlsFiles> tls) {
  private static final List<String> TOKEN_SETTINGS =
      List.of("token", "token-file", "token-command");
  private static final String DEFAULT_SERVER = "http://localhost:8080";

  /**
   * Host and port, with optional credentials. Allows underscores, which Docker host names contain.
   */
  private static final Pattern AUTHORITY = Pattern.compile("(.*@)?[\\p{L}\\p{N}._~%:\\[\\]-]+");

  /**
   * Resolves the settings for this process.
   *
   * @param server the value of {@code --server}, or null
   * @param user the value of {@code --user} as {@code name:password}, or null
   */
  public static ConnectionSettings of(@Nullable String server, @Nullable String user) {
    Map<String, String> environment = System.getenv();
    boolean isServerSpecified = server != null || environment.containsKey("QUORATE_SERVER");
    return of(server, user, environment, () -> SettingsFile.read(isServerSpecified));
  }

  public static ConnectionSettings of(
      @Nullable String server,
      @Nullable String user,
      Map<String, String> environment,
      Map<String, String> file) {
    return of(server, user, environment, () -> file);
  }

  static ConnectionSettings of(
      @Nullable String server,
      @Nullable String user,
      Map<String, String> environment,
      Supplier<Map<String, String>> currentFile) {
    Map<String, String> file = currentFile.get();
    Optional<Supplier<Token>> tokenLoader = Optional.empty();
    var credentials = new HashMap<String, String>();
    List<URI> servers = new ArrayList<>();
    String serverList = resolve(server, environment, file, "server");
    String urlUserInfo = null;
    for (String part : (serverList == null ? DEFAULT_SERVER : serverList).split(",")) {
      URI url = parseServerUrl(part.strip());
      int at = url.getRawAuthority().lastIndexOf('@');
      if (at > 0) {
        urlUserInfo = url.getRawAuthority().substring(0, at);
        url = URI.create(url.toString().replace(urlUserInfo + "@", ""));
      }
      servers.add(url);
    }
    String tokenSetting = tokenSetting(environment, file);
    String token = resolve(null, environment, file, tokenSetting);
    String userAndPassword = resolve(user, environment, file, "user");
    if (userAndPassword == null && urlUserInfo != null) {
      userAndPassword = URLDecoder.decode(urlUserInfo.replace("+", "%2B"), StandardCharsets.UTF_8);
    }
    if (userAndPassword != null) {
      if (userAndPassword.indexOf(':') < 1) {
        throw CliException.failed("the user must have the format name:password");
      }
      credentials.put(
          "Authorization",
          "Basic "
              + Base64.getEncoder()
                  .encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8)));
    } else if (token != null && tokenSetting.equals("token-file")) {
      tokenLoader = Optional.of(() -> TokenLoaders.fromFile(expandHome(token)));
    } else if (token != null && tokenSetting.equals("token-command")) {
      tokenLoader =
          Optional.of(() -> TokenLoaders.fromCommand(token, TokenLoaders.COMMAND_TIMEOUT));
    } else if (token != null) {
      if (!token.chars().allMatch(c -> c > ' ' && c < 127)) {
        throw CliException.failed("the token contains invalid characters, such as a space");
      }
      credentials.put("Authorization", "Bearer " + token);
      if (!environment.containsKey(variable("token"))) {
        tokenLoader = Optional.of(() -> reloadToken(file, currentFile.get()));
      }
    }
    return new ConnectionSettings(
        List.copyOf(servers),
        credentials,
        tokenLoader.map(loader -> new TokenSource(loader, System::currentTimeMillis)),
        loadTlsFiles(environment, file));
  }

  /** Whether a password or a token is configured. */
  public boolean hasCredentials() {
    return !credentials.isEmpty() || tokens.isPresent();
  }

  /** Returns these settings with {@code source} instead of the configured password or token. */
  public ConnectionSettings withTokens(Optional<TokenSource> source) {
    return new ConnectionSettings(servers, Map.of(), source, tls);
  }

  /**
   * Returns the token setting that applies. Any of them in the environment overrides all in the
   * file.
   */
  private static String tokenSetting(Map<String, String> environment, Map<String, String> file) {
    List<String> names =
        TOKEN_SETTINGS.stream().filter(name -> environment.containsKey(variable(name))).toList();
    String location = names.isEmpty() ? "the configuration file" : "the environment";
    if (names.isEmpty()) {
      names = TOKEN_SETTINGS.stream().filter(file::containsKey).toList();
    }
    if (names.size() > 1) {
      throw CliException.failed(
          location + " sets " + String.join(" and ", names) + "; keep one of them");
    }
    return names.isEmpty() ? "token" : names.getFirst();
  }

  /** A file that now names another server has that server's token, which must not be sent here. */
  private static Token reloadToken(Map<String, String> atStart, Map<String, String> current) {
    String token = current.get("token");
    if (token == null || !Objects.equals(atStart.get("server"), current.get("server"))) {
      throw CliException.failed("the configuration file no longer has a token for this server");
    }
    return TokenLoaders.uncached(token);
  }

  private static String variable(String name) {
    return "QUORATE_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Expands a leading {@code ~/}, because no shell does so for a path from the settings file. */
  static Path expandHome(String name) {
    return name.startsWith("~/")
        ? ProcessArguments.home().resolve(name.substring(2))
        : ProcessArguments.path(name);
  }

  private static @Nullable String resolve(
      @Nullable String optionValue,
      Map<String, String> environment,
      Map<String, String> file,
      String name) {
    if (optionValue != null) {
      return sanitize("--" + name, optionValue);
    }
    String variable = variable(name);
    String value = environment.get(variable);
    return value != null
        ? sanitize(variable, ProcessArguments.requireDecoded(variable, value))
        : file.get(name);
  }

  /**
   * Strips what files and tools leave around a value: a byte order mark, the trailing newline of a
   * secret, and the quotes that {@code docker run --env-file} preserves.
   *
   * @param name the setting's name, for error messages
   */
  static String sanitize(String name, String value) {
    String text = value.replaceFirst("^\ufeff", "").replaceFirst("[\r\n]+$", "");
    if (!name.toLowerCase(Locale.ROOT).endsWith("user")) { // a password may end with a space
      text = TextValues.strip(text);
    }
    boolean isShellCommand = name.toLowerCase(Locale.ROOT).endsWith("command");
    if (!isShellCommand) {
      text = TextValues.unquote(text);
    }
    if (text.isEmpty()) {
      throw CliException.failed(name + " is empty: set a value or remove it");
    }
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw CliException.failed(name + " contains a line break or another control character");
    }
    return text;
  }

  private static URI parseServerUrl(String text) {
    String url = text.contains("://") ? text : "http://" + text;
    try {
      URI server = URI.create(url.replaceFirst("/+$", ""));
      // Checks the authority, because URI.getHost() is null for Docker names with an underscore.
      if (server.getScheme().toLowerCase(Locale.ROOT).matches("https?")
          && server.getRawAuthority() != null
          && AUTHORITY.matcher(server.getRawAuthority()).matches()
          && server.getRawQuery() == null
          && server.getRawFragment() == null) {
        return server;
      }
    } catch (IllegalArgumentException e) {
      // Rejected below.
    }
    throw CliException.failed(
        "expected comma-separated server URLs such as http://host:8080, not "
            + text.replaceFirst("(?s)^(\\w+://)?.*@", "$1…@"));
  }

  /**
   * Builds a TLS context that trusts the CAs in {@code trusted}, or the JDK's default CAs if it is
   * not set, and presents the client certificate if one is configured.
   */
  private static Optional<ClientTlsFiles> loadTlsFiles(
      Map<String, String> environment, Map<String, String> file) {
    String trusted = resolve(null, environment, file, "trusted");
    String certificate = resolve(null, environment, file, "certificate");
    String key = resolve(null, environment, file, "key");
    if ((certificate == null) != (key == null)) {
      throw CliException.failed("QUORATE_CERTIFICATE and QUORATE_KEY must be set together");
    }
    if (trusted == null && certificate == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          ClientTlsFiles.ofPem(path(trusted), path(certificate), path(key))
              .onWarning(warning -> System.err.println("quorate: " + warning)));
    } catch (UncheckedIOException e) {
      throw CliException.failed(
          e.getMessage() + ": " + CliException.reason(Objects.requireNonNull(e.getCause())));
    } catch (IllegalArgumentException e) {
      throw CliException.failed(String.valueOf(e.getMessage()));
    }
  }

  private static Optional<Path> path(@Nullable String name) {
    return Optional.ofNullable(name).map(ConnectionSettings::expandHome);
  }
}
