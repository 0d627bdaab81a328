package io.quorate.protocol.http.access;

import com.nimbusds.jose.JWSAlgorithm;
import io.quorate.config.InvalidConfigurationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.security.oauth2.jose.jws.SignatureAlgorithm;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.stereotype.Component;

/**
 * The keys under {@code spring.security.oauth2.resourceserver.jwt}. Warns at startup of every key
 * that has no effect. Immutable.
 */
@Component
final class JwtSettings {
  static final String PREFIX = "spring.security.oauth2.resourceserver.jwt.";

  private static final Logger LOG = LoggerFactory.getLogger(JwtSettings.class);
  private static final List<String> SUPPORTED_KEYS =
      List.of(
          "issuer-uri",
          "jwk-set-uri",
          "public-key-location",
          "audiences",
          "jws-algorithms",
          "principal-claim-name",
          "authorities-claim-name",
          "authorities-claim-delimiter",
          "authorities-claim-expressions");

  private final ConfigurableEnvironment environment;
  private final String subjectClaim;
  private final String groupsClaim;
  private final Optional<Pattern> groupsDelimiter;
  private final List<Expression> groupExpressions;

  JwtSettings(ConfigurableEnvironment environment) {
    this.environment = environment;
    subjectClaim = value("principal-claim-name").orElse("sub");
    groupsClaim = value("authorities-claim-name").orElse("groups");
    groupsDelimiter = value("authorities-claim-delimiter").map(Pattern::compile);
    groupExpressions =
        list("authorities-claim-expressions").stream()
            .map(text -> new SpelExpressionParser().parseExpression(text))
            .toList();
    warnings().forEach(LOG::warn);
  }

  Optional<String> issuer() {
    return value("issuer-uri");
  }

  Optional<String> jwkSetUri() {
    return value("jwk-set-uri");
  }

  Optional<String> publicKeyLocation() {
    return value("public-key-location");
  }

  boolean fetchesKeys() {
    return issuer().isPresent() || jwkSetUri().isPresent();
  }

  /** Whether a key that enables bearer tokens is set. */
  boolean hasKeySource() {
    return fetchesKeys() || publicKeyLocation().isPresent();
  }

  /** Without an audience, the decoder accepts the provider's tokens for every other service. */
  List<String> requireAudiences() {
    List<String> audiences = list("audiences");
    if (audiences.isEmpty() || audiences.stream().anyMatch(String::isBlank)) {
      throw new InvalidConfigurationException(
          PREFIX + "audiences",
          String.join(",", audiences),
          "the \"aud\" claim of the tokens for this cluster, such as quorate, so that tokens for"
              + " other services are rejected");
    }
    return audiences;
  }

  String subjectClaim() {
    return subjectClaim;
  }

  /** Returns the configured signature algorithms, by default all that are RSA or ECDSA. */
  Set<JWSAlgorithm> algorithms() {
    List<String> asymmetric =
        Stream.of(SignatureAlgorithm.values()).map(SignatureAlgorithm::getName).toList();
    List<String> configured = list("jws-algorithms");
    if (!asymmetric.containsAll(configured)) {
      throw new InvalidConfigurationException(
          PREFIX + "jws-algorithms",
          String.join(",", configured),
          "asymmetric algorithms out of " + String.join(",", asymmetric));
    }
    return (configured.isEmpty() ? asymmetric : configured)
        .stream().map(JWSAlgorithm::parse).collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the token's groups. Without a delimiter, a string claim is a single name. */
  List<String> groups(Jwt token) {
    var groups = new ArrayList<String>();
    if (!groupExpressions.isEmpty()) {
      groupExpressions.forEach(expression -> addGroups(evaluate(expression, token), groups));
    } else {
      addGroups(token.getClaims().get(groupsClaim), groups);
    }
    groups.removeIf(String::isBlank);
    return groups;
  }

  private static @Nullable Object evaluate(Expression expression, Jwt token) {
    try {
      return expression.getValue(token.getClaims());
    } catch (EvaluationException absentClaim) {
      return null;
    }
  }

  private void addGroups(@Nullable Object claim, List<String> groups) {
    if (claim instanceof String names) {
      groups.addAll(
          groupsDelimiter.map(delimiter -> List.of(delimiter.split(names))).orElse(List.of(names)));
    } else if (claim instanceof Iterable<?> names) {
      names.forEach(name -> groups.add(String.valueOf(name)));
    }
  }

  /** Returns a log line for each key that is set and has no effect. */
  List<String> warnings() {
    String prefix = canonical(PREFIX);
    return environment.getPropertySources().stream()
        .filter(EnumerablePropertySource.class::isInstance)
        .flatMap(source -> Stream.of(((EnumerablePropertySource<?>) source).getPropertyNames()))
        .filter(name -> canonical(name).startsWith(prefix))
        .distinct()
        .flatMap(
            name ->
                remedyIfIgnored(canonical(name).substring(prefix.length()))
                    .map(remedy -> "Ignoring token setting: key=" + name + "; " + remedy)
                    .stream())
        .toList();
  }

  private Optional<String> remedyIfIgnored(String key) {
    if (SUPPORTED_KEYS.stream().map(JwtSettings::canonical).noneMatch(key::equals)) {
      return Optional.of("the supported keys are " + String.join(", ", SUPPORTED_KEYS));
    }
    if (fetchesKeys() && key.equals(canonical("public-key-location"))) {
      return Optional.of("remove it, or remove issuer-uri and jwk-set-uri");
    }
    return hasKeySource()
        ? Optional.empty()
        : Optional.of("set issuer-uri to enable bearer tokens");
  }

  /** Maps all spellings of a key, including environment variables and list indexes, to one. */
  private static String canonical(String key) {
    return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
  }

  private Optional<String> value(String key) {
    return Optional.ofNullable(environment.getProperty(PREFIX + key))
        .filter(text -> !text.isBlank());
  }

  private List<String> list(String key) {
    return Binder.get(environment)
        .bind(PREFIX + key, Bindable.listOf(String.class))
        .orElseGet(List::of);
  }
}
