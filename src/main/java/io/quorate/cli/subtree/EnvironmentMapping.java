package io.quorate.cli.subtree;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.subtree.SubtreeSnapshot.Entry;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Maps znodes to environment variables. No message contains a value. */
public final class EnvironmentMapping {
  /**
   * Variables with which a writer of znodes could run code on this host or redirect its traffic.
   */
  private static final Pattern PROTECTED =
      Pattern.compile(
          String.join(
              "|",
              "(LD|DYLD|BASH|XDG|QUORATE|GIT_CONFIG|GIT_SSH|NPM_CONFIG|CORECLR)_.*",
              "PATH|HOME|SHELL|ENV|IFS|CDPATH|SHELLOPTS|BASHOPTS|PS[0-4]|PROMPT_COMMAND|ZDOTDIR",
              "TMPDIR|EDITOR|VISUAL|PAGER|COMSPEC|PATHEXT|SYSTEMROOT",
              "GCONV_PATH|GLIBC_TUNABLES|LOCPATH|NLSPATH|HOSTALIASES|RES_OPTIONS|LOCALDOMAIN",
              "CLASSPATH|JAVA_(HOME|OPTS|TOOL_OPTIONS)|(JDK)?_JAVA_OPTIONS|DOTNET_STARTUP_HOOKS",
              "PYTHON(PATH|HOME|STARTUP|USERBASE|WARNINGS|INSPECT|BREAKPOINT)",
              "NODE_(OPTIONS|PATH|EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED)",
              "PERL5?(LIB|OPT|DB)|RUBY(LIB|OPT)|GEM_(HOME|PATH)|LUA_(INIT|C?PATH)",
              "PHPRC|PHP_INI_SCAN_DIR|GIT_(SSH|CONFIG|EXEC_PATH)|(GIT|SSH|SUDO)_ASKPASS",
              "OPENSSL_(CONF|ENGINES|MODULES)|SSL_CERT_(FILE|DIR)|(CURL|REQUESTS)_CA_BUNDLE",
              "SSLKEYLOGFILE|(HTTPS?|ALL|NO)_PROXY"));

  /** Linux's limit for {@code NAME=value} and its terminator. */
  private static final int MAX_VARIABLE_BYTES = 128 << 10;

  /** Half of Linux's default limit, which also covers arguments and inherited variables. */
  private static final int MAX_TOTAL_BYTES = 1 << 20;

  private EnvironmentMapping() {}

  /**
   * Returns the variables for {@code snapshot}.
   *
   * @param allowed the protected variables that may be set
   * @throws CliException if a process could not be started with exactly these values, or one is
   *     protected
   */
  public static Map<String, String> variables(SubtreeSnapshot snapshot, Set<String> allowed) {
    var variables = new HashMap<String, String>();
    var pathsByName = new HashMap<String, String>();
    long totalBytes = 0;
    for (Entry entry : snapshot.entries()) {
      if (entry.isFolder() && entry.data().length == 0) {
        continue;
      }
      String name = name(entry);
      String other = pathsByName.put(name, entry.path());
      if (other != null) {
        throw CliException.failed(
            "%s and %s both map to the variable %s; rename one"
                .formatted(other, entry.path(), name));
      }
      if (PROTECTED.matcher(name).matches() && !allowed.contains(name)) {
        throw CliException.failed(
            "%1$s maps to %2$s, which is protected; use --allow %2$s to set it, or rename the znode"
                .formatted(entry.path(), name));
      }
      int sizeBytes = name.length() + entry.data().length + "=\0".length();
      totalBytes += sizeBytes;
      if (sizeBytes > MAX_VARIABLE_BYTES || totalBytes > MAX_TOTAL_BYTES) {
        throw CliException.failed(
            entry.path() + " exceeds 128 KB per variable or 1 MB in total; use quorate pull");
      }
      variables.put(name, value(entry));
    }
    return variables;
  }

  private static String name(Entry entry) {
    if (entry.name().chars().anyMatch(c -> c > 127)) {
      throw CliException.failed(
          entry.path() + " cannot be a variable, because its name is not ASCII; rename it");
    }
    return entry.name().toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_");
  }

  private static String value(Entry entry) {
    Charset charset = ProcessArguments.environmentCharset();
    String value = new String(entry.data(), charset);
    if (value.indexOf('\0') >= 0 || !isText(entry.data(), StandardCharsets.UTF_8)) {
      throw CliException.failed(
          entry.path() + " contains a NUL byte or invalid UTF-8; use quorate pull for binary data");
    }
    if (!isText(entry.data(), charset)) {
      throw CliException.failed(
          entry.path() + " is not ASCII and cannot be passed in this locale; set LC_ALL=C.UTF-8");
    }
    return value;
  }

  private static boolean isText(byte[] data, Charset charset) {
    return Arrays.equals(new String(data, charset).getBytes(charset), data);
  }
}
