package io.quorate.spring;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.MapPropertySource;

/**
 * One document of an imported file, or all one-value znodes of an import.
 *
 * @param path the file, or the root of the one-value znodes
 * @param name unique within the import, and the same in every snapshot
 * @param properties in the order of the file, which a bound map retains
 */
record ConfigDocument(
    String path,
    String name,
    List<Map.Entry<String, Object>> properties,
    boolean isProfileSpecific) {
  ConfigDocument(String path, MapPropertySource source, boolean isProfileSpecific) {
    this(path, source.getName(), List.copyOf(source.getSource().entrySet()), isProfileSpecific);
  }

  /** Returns the names that this document overrides in others. A list has one name. */
  List<ConfigurationPropertyName> names() {
    return properties.stream().map(property -> nameOf(property.getKey())).toList();
  }

  /** Returns a source with those of the {@link #names} that the filter accepts. */
  MapPropertySource toSource(String marker, Predicate<ConfigurationPropertyName> filter) {
    var values = new LinkedHashMap<String, Object>();
    properties.stream()
        .filter(property -> filter.test(nameOf(property.getKey())))
        .forEach(property -> values.put(property.getKey(), property.getValue()));
    return new OriginTrackedMapPropertySource(marker + " [" + name + "]", values, true);
  }

  private static ConfigurationPropertyName nameOf(String key) {
    var name = ConfigurationPropertyName.adapt(key, '.');
    for (int i = 1; i < name.getNumberOfElements(); i++) {
      if (name.isNumericIndex(i)) {
        return name.chop(i);
      }
    }
    return name;
  }
}
