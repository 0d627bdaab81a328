package io.quorate.config;

/**
 * The storage of service instances.
 *
 * @param path the znode whose children are the services
 */
public record ServicesConfiguration(String path, Format format) {
  /** The ZooKeeper clients that must be able to read an instance registered over HTTP. */
  public enum Format {
    SPRING,
    /** Curator fails on Spring's payload unless that class is on its class path. */
    CURATOR
  }

  static ServicesConfiguration from(ConfigValues values) {
    return new ServicesConfiguration(
        values.get(ConfigKeys.SERVICES_PATH), values.get(ConfigKeys.SERVICES_FORMAT));
  }
}
