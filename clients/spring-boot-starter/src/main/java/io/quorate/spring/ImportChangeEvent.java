package io.quorate.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The change of the environment that a refreshed import caused. */
final class ImportChangeEvent extends EnvironmentChangeEvent {
  private static final long serialVersionUID = 1;

  private final transient List<Property> before;
  private final transient List<Property> after;

  /** A property of one source, with its value before and after placeholder resolution. */
  record Property(
      String source,
      String key,
      ConfigurationPropertyName name,
      @Nullable Object value,
      @Nullable Object resolved) {}

  ImportChangeEvent(ApplicationContext context, List<Property> before, List<Property> after) {
    super(context, changedKeys(before, after));
    this.before = before;
    this.after = after;
  }

  /**
   * Includes overridden properties: a list comes from one source, so its shadowed items matter too.
   */
  static List<Property> propertiesOf(ConfigurableEnvironment environment) {
    var properties = new ArrayList<Property>();
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof EnumerablePropertySource<?> enumerable) {
        for (String key : enumerable.getPropertyNames()) {
          Object value = read(source, key);
          char separator =
              source instanceof SystemEnvironmentPropertySource && !key.contains(".") ? '_' : '.';
          properties.add(
              new Property(
                  source.getName(),
                  key,
                  ConfigurationPropertyName.adapt(key, separator),
                  value,
                  resolve(value, environment)));
        }
      }
    }
    return properties;
  }

  /** Returns true if a property under the prefix has another value, source or position. */
  boolean affects(ConfigurationPropertyName prefix) {
    return !under(prefix, before).equals(under(prefix, after));
  }

  private static List<Property> under(ConfigurationPropertyName prefix, List<Property> properties) {
    // Compares text, because MY_APP_SIZE is also under my-app.
    String start = letters(prefix);
    return properties.stream()
        .filter(
            property ->
                prefix.equals(property.name())
                    || prefix.isAncestorOf(property.name())
                    || (!property.key().contains(".")
                        && property.key().contains("_")
                        && letters(property.name()).startsWith(start)))
        .toList();
  }

  private static String letters(ConfigurationPropertyName name) {
    return name.toString().replace(".", "").replace("-", "");
  }

  private static @Nullable Object read(PropertySource<?> source, String key) {
    try {
      return source.getProperty(key);
    } catch (RuntimeException e) {
      return null; // a value that its source cannot decrypt fails only the beans that use it
    }
  }

  private static @Nullable Object resolve(
      @Nullable Object value, ConfigurableEnvironment environment) {
    try {
      return value instanceof String text ? environment.resolvePlaceholders(text) : value;
    } catch (RuntimeException e) {
      return value; // an invalid placeholder fails only the beans that use it
    }
  }

  private static Set<String> changedKeys(List<Property> before, List<Property> after) {
    Map<String, List<Object>> previous = valuesByKey(before);
    Map<String, List<Object>> next = valuesByKey(after);
    var keys = new TreeSet<>(previous.keySet());
    keys.addAll(next.keySet());
    keys.removeIf(key -> Objects.equals(previous.get(key), next.get(key)));
    return keys;
  }

  private static Map<String, List<Object>> valuesByKey(List<Property> properties) {
    return properties.stream()
        .collect(
            Collectors.groupingBy(
                Property::key, Collectors.mapping(Property::value, Collectors.toList())));
  }
}
