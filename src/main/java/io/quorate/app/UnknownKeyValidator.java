package io.quorate.app;

import io.quorate.config.ConfigKey;
import io.quorate.config.ConfigKeys;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.commons.text.similarity.LevenshteinDistance;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Rejects unknown {@code quorate.*} keys before a default can take effect in their place: with a
 * misspelt {@code quorate.members}, a member would bootstrap its own single-member cluster.
 *
 * <p>The environment and the system properties are shared with other software, so an unknown name
 * there fails startup only if it is close to a known key. Kubernetes service link variables are
 * removed: a service named {@code quorate-zookeeper} injects {@code QUORATE_ZOOKEEPER_PORT=tcp://…}
 * into every pod.
 */
final class UnknownKeyValidator
    implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");
  private static final String ENVIRONMENT =
      StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
  private static final String COMMAND_LINE =
      CommandLinePropertySource.COMMAND_LINE_PROPERTY_SOURCE_NAME;
  private static final String PREFIX = "quorate.";
  private static final String VARIABLE_PREFIX = "QUORATE_";

  /** Environment variables that belong to the CLI and the launch scripts. */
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
          "QUORATE_KEY");

  /** Maximum edit distance at which a name counts as a misspelt key. */
  private static final int MAX_EDIT_DISTANCE = 2;

  /** Without these keys, a member bootstraps its own cluster in a different directory. */
  private static final List<String> CRITICAL_KEYS = List.of("quorate.data-dir", "quorate.members");

  /** Variables that list the cluster's servers in ZooKeeper container images. */
  private static final List<String> FOREIGN_MEMBER_VARIABLES =
      List.of("ZOO_SERVERS", "ZOOKEEPER_SERVERS");

  /** Keys that identify a file as etcd's YAML configuration. */
  private static final Pattern ETCD_FILE_KEY =
      Pattern.compile(
          "initial-cluster|listen-(client|peer)-urls|(client|peer)-transport-security\\..+");

  private static final Pattern ZOOKEEPER_SERVER = Pattern.compile("server\\.\\d+");
  private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");
  private static final Pattern SERVICE_VARIABLE =
      Pattern.compile(".*_SERVICE_(HOST|PORT(_.+)?)|.*_PORT_\\d+_(TCP|UDP|SCTP)(_.+)?");

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    MutablePropertySources sources = event.getEnvironment().getPropertySources();
    for (PropertySource<?> source : sources) {
      warnOfSpringSecurityKeys(source);
      if (source instanceof EnumerablePropertySource<?> names
          && !source.getName().equals(ENVIRONMENT)) {
        boolean shared =
            source.getName().equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        for (String name : names.getPropertyNames()) {
          checkKey(name, source.getName(), shared);
          if (source instanceof OriginTrackedMapPropertySource) {
            checkUnprefixedKey(name, source.getName(), event.getEnvironment());
          }
        }
      }
    }
    PropertySource<?> environment = sources.get(ENVIRONMENT);
    if (environment != null && environment.getSource() instanceof Map<?, ?> variables) {
      Map<String, Object> filtered = withoutServiceLinks(variables);
      if (filtered.size() < variables.size()) {
        sources.replace(ENVIRONMENT, new SystemEnvironmentPropertySource(ENVIRONMENT, filtered));
      }
      filtered.keySet().forEach(this::checkVariable);
      if (event.getEnvironment().getProperty("quorate.members", "").isBlank()) {
        FOREIGN_MEMBER_VARIABLES.stream()
            .filter(filtered::containsKey)
            .forEach(
                name ->
                    LOG.warn(
                        "Ignoring another product's member list and running as a single-member"
                            + " cluster: variable={}. List the members in QUORATE_MEMBERS",
                        name));
      }
    }
  }

  /**
   * A member has no Spring Security filters. {@code JwtSettings} checks the keys that it does use.
   */
  private static void warnOfSpringSecurityKeys(PropertySource<?> source) {
    if (source instanceof EnumerablePropertySource<?> names) {
      for (String name : names.getPropertyNames()) {
        String key = normalize(name).replace('_', '.');
        if (key.startsWith("spring.security.")
            && !key.replace(".", "").startsWith("springsecurityoauth2resourceserverjwt")) {
          LOG.warn(
              "Ignoring a Spring Security setting, which protects nothing: key={}. Restrict"
                  + " access with quorate.operators and policies",
              name);
        }
      }
    }
  }

  /**
   * @param shared whether other software also sets names in this source
   */
  private void checkKey(String name, String source, boolean shared) {
    String normalized = normalize(name);
    if (source.equals(COMMAND_LINE) && isKey(PREFIX + normalized)) {
      throw new UnknownKeyException(name, "in " + source, Optional.of(PREFIX + name));
    }
    if (!normalized.startsWith(PREFIX)
        || isKey(normalized)
        || LiteralPropertyValues.isListElement(normalized)) {
      return;
    }
    Optional<String> suggestion =
        closestKey(
            normalized,
            shared ? MAX_EDIT_DISTANCE : Math.max(MAX_EDIT_DISTANCE, normalized.length() / 4));
    if (!shared || suggestion.isPresent()) {
      throw new UnknownKeyException(name, "in " + source, suggestion);
    }
  }

  /**
   * Rejects a critical key in a file that lacks its prefix or uses ZooKeeper's {@code zoo.cfg}
   * syntax. It is allowed if the full key is also set, because it may then be a placeholder.
   */
  private static void checkUnprefixedKey(String name, String source, Environment environment) {
    if (ETCD_FILE_KEY.matcher(name).matches()) {
      throw new StartupException(
          "The key " + name + ", set in " + source + ", is a setting of etcd.",
          "Translate the file with \"quorate etcd-config FILE\".",
          null);
    }
    Optional<String> suggestion =
        ZOOKEEPER_SERVER.matcher(name).matches()
            ? Optional.of("quorate.members")
            : CRITICAL_KEYS.stream()
                .filter(key -> normalize(key).equals(PREFIX + normalize(name)))
                .findFirst();
    if (suggestion.isPresent() && environment.getProperty(suggestion.get()) == null) {
      throw new UnknownKeyException(name, "in " + source, suggestion);
    }
  }

  private static boolean isKey(String normalized) {
    return ConfigKeys.names().stream().anyMatch(key -> normalize(key).equals(normalized));
  }

  /** Keys are case-insensitive and ignore dashes. */
  private static String normalize(String key) {
    return key.toLowerCase(Locale.ROOT).replace("-", "");
  }

  private void checkVariable(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    if (!name.equals(upper) && name.contains("_") && upper.startsWith(VARIABLE_PREFIX)) {
      if (ConfigKeys.all().stream().anyMatch(key -> upper.equals(key.environmentVariable()))) {
        throw new UnknownKeyException(name, "in the environment", Optional.of(upper));
      }
    }
    if (!name.startsWith(VARIABLE_PREFIX) || NON_KEY_VARIABLES.contains(name)) {
      return;
    }
    if (ConfigKeys.all().stream().anyMatch(key -> isVariable(name, key))) {
      return;
    }
    String asKey = normalize(name).replace('_', '.');
    Optional<String> suggestion = closestKey(asKey, MAX_EDIT_DISTANCE);
    if (suggestion.isPresent()) {
      throw new UnknownKeyException(name, "in the environment", suggestion);
    }
    LOG.warn("Ignoring unknown environment variable: name={}", name);
  }

  /** Spring also accepts a variable without the underscores that replace dashes. */
  private static boolean isVariable(String name, ConfigKey<?> key) {
    return name.equals(key.environmentVariable())
        || name.equals(key.name().replace("-", "").replace('.', '_').toUpperCase(Locale.ROOT));
  }

  /** The key with the smallest edit distance, if that is at most {@code maxDistance}. */
  private Optional<String> closestKey(String normalized, int maxDistance) {
    String compared = normalized.replace(".", "");
    return ConfigKeys.names().stream()
        .filter(key -> editDistance(normalize(key).replace(".", ""), compared) <= maxDistance)
        .min(
            Comparator.comparingInt(
                key -> editDistance(normalize(key).replace(".", ""), compared)));
  }

  private static Map<String, Object> withoutServiceLinks(Map<?, ?> variables) {
    var filtered = new TreeMap<String, Object>();
    var services = new TreeSet<String>();
    variables.forEach(
        (name, value) -> {
          String variable = String.valueOf(name);
          if (variable.startsWith(VARIABLE_PREFIX)
              && (SERVICE_VARIABLE.matcher(variable).matches()
                  || SERVICE_ADDRESS.matcher(String.valueOf(value)).matches())) {
            services.add(variable);
          } else {
            filtered.put(variable, value);
          }
        });
    if (!services.isEmpty()) {
      LOG.info("Ignoring Kubernetes service link variables: names={}", services);
    }
    return filtered;
  }

  private static int editDistance(String from, String to) {
    return LevenshteinDistance.getDefaultInstance().apply(from, to);
  }
}
