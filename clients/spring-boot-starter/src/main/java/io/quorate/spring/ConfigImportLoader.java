package io.quorate.spring;

import io.quorate.client.Cache;
import io.quorate.client.ErrorCode;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.env.MapPropertySource;

/**
 * Loads an import at startup. Spring Cloud's {@code /actuator/refresh} calls it again, and gets the
 * last accepted snapshot.
 */
final class ConfigImportLoader implements ConfigDataLoader<ConfigImport> {
  private final Log log;

  ConfigImportLoader(DeferredLogFactory logs) {
    this.log = logs.getLog(ConfigImportLoader.class);
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, ConfigImport configImport) {
    if (!configImport.isLoaded()) {
      configImport.accept(fetch(configImport, log));
    }
    var sources = new ArrayList<>(configImport.sources());
    sources.add(new MapPropertySource(configImport.markerName(), Map.of()));
    var profileSources = new ArrayList<>(configImport.profileSources(List.of()));
    profileSources.add(new MapPropertySource(configImport.profileMarkerName(), Map.of()));
    sources.addAll(profileSources);
    var specific = ConfigData.Options.of(ConfigData.Option.PROFILE_SPECIFIC);
    return new ConfigData(
        sources, source -> profileSources.contains(source) ? specific : ConfigData.Options.NONE);
  }

  /** Closes its client, because nothing else would if the application then fails to start. */
  static ConfigImport.Snapshot fetch(ConfigImport configImport, Log log) {
    String path = configImport.path();
    try (Quorate client = configImport.connect();
        Cache cache = client.cache(path)) {
      ConfigImport.Snapshot snapshot = configImport.read(client, cache, log::warn);
      log.info("Imported configuration: path=" + path + ", znodes=" + snapshot.paths().size());
      return snapshot;
    } catch (QuorateException e) {
      boolean isUnavailable = e.errorCode() == ErrorCode.CONNECTIONLOSS;
      if (isUnavailable && configImport.optional()) {
        log.warn(
            "Starting without optional configuration, because the cluster is unavailable: path="
                + path);
        return ConfigImport.Snapshot.EMPTY;
      }
      String reason =
          isUnavailable
              ? "the cluster at %s did not respond within quorate.timeout. Check quorate.url, which @DynamicPropertySource sets too late for an import, and for HTTPS, quorate.ssl-bundle"
                  .formatted(String.join(",", configImport.origin().members()))
              : e.getMessage() + ". Check quorate.url, the credentials and their read permission";
      throw new IllegalStateException("Cannot import " + configImport + ": " + reason, e);
    }
  }
}
