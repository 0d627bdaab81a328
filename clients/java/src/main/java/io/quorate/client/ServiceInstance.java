package io.quorate.client;

import io.quorate.client.internal.support.Json;
import java.util.HashMap;
import java.util.Map;

/**
 * One instance of a service.
 *
 * @param id unique within the service; a restarted instance should reuse it
 * @param address an IP address or host name. If empty, a registration uses {@link
 *     Quorate#hostAddress}
 * @param secure whether the port expects TLS
 * @param enabled false while the instance is drained
 */
public record ServiceInstance(
    String id,
    String address,
    int port,
    boolean secure,
    Map<String, String> metadata,
    boolean enabled) {
  /** Copies the metadata. */
  public ServiceInstance {
    metadata = Map.copyOf(metadata);
  }

  /** Returns an enabled instance without TLS or metadata. */
  public static ServiceInstance of(String id, String address, int port) {
    return new ServiceInstance(id, address, port, false, Map.of(), true);
  }

  /** Returns a copy with this address. */
  public ServiceInstance withAddress(String address) {
    return new ServiceInstance(id, address, port, secure, metadata, enabled);
  }

  /** Returns a copy with this metadata. */
  public ServiceInstance withMetadata(Map<String, String> metadata) {
    return new ServiceInstance(id, address, port, secure, metadata, enabled);
  }

  /** Returns a copy whose port does or does not expect TLS. */
  public ServiceInstance withSecure(boolean secure) {
    return new ServiceInstance(id, address, port, secure, metadata, enabled);
  }

  /** Returns a copy that is enabled or drained. */
  public ServiceInstance withEnabled(boolean enabled) {
    return new ServiceInstance(id, address, port, secure, metadata, enabled);
  }

  static ServiceInstance fromJson(Map<String, Object> json) {
    var metadata = new HashMap<String, String>();
    Json.object(json.get("metadata")).forEach((key, value) -> metadata.put(key, value.toString()));
    return new ServiceInstance(
        json.get("id").toString(),
        json.get("address").toString(),
        ((Number) json.get("port")).intValue(),
        Boolean.TRUE.equals(json.get("secure")),
        metadata,
        Boolean.TRUE.equals(json.get("enabled")));
  }

  Map<String, Object> toJson() {
    return new HashMap<>(
        Map.of(
            "address",
            address,
            "port",
            port,
            "secure",
            secure,
            "metadata",
            metadata,
            "enabled",
            enabled));
  }
}
