package io.quorate.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The addresses that this member announces to clients.
 *
 * @param host a name or an address, with IPv6 in brackets; empty to derive it
 * @param etcdUrls the client URLs of etcd's member list; empty to derive one
 */
public record AdvertiseConfiguration(Optional<String> host, List<String> etcdUrls) {
  private static final int MAX_URLS = 8;

  /** Excludes the wildcard addresses, to which no client can connect. */
  private static final String HOST =
      "(?!0\\.0\\.0\\.0(:|$)|\\[[0:]+])([\\w][\\w.-]{0,252}|\\[[0-9a-fA-F:.]{2,45}])";

  private static final String PORT =
      "([1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d\\d|655[0-2]\\d|6553[0-5])";

  static final ValueFormat<String> HOST_FORMAT =
      ValueFormats.matching(
          Pattern.compile(HOST),
          "a host name or an address, IPv6 in brackets",
          "a host that clients can connect to, without a scheme or a port, such as \"q1.example\","
              + " \"10.0.0.7\" or \"[fd00::7]\"");

  static final ValueFormat<List<String>> URLS_FORMAT =
      ValueFormats.list(
          Pattern.compile("https?://" + HOST + ":" + PORT),
          "up to " + MAX_URLS + " URLs with a port, comma-separated",
          "URLs that clients can connect to, with a port and no path, such as"
              + " \"https://q1.example:2379\"");

  public AdvertiseConfiguration {
    etcdUrls = List.copyOf(etcdUrls);
  }

  static AdvertiseConfiguration from(ConfigValues values) {
    List<String> urls = values.get(ConfigKeys.ETCD_ADVERTISE_URLS);
    if (urls.size() > MAX_URLS) {
      throw values.invalid(ConfigKeys.ETCD_ADVERTISE_URLS, "at most " + MAX_URLS + " URLs");
    }
    return new AdvertiseConfiguration(values.get(ConfigKeys.ADVERTISE), urls);
  }

  /**
   * Returns the host to advertise for a port that is bound to {@code bound}. May wait for DNS.
   *
   * @param replicationHost the host of this member's replication address, or localhost
   * @return empty for the replication host, which is kept unless it is known to lead elsewhere
   */
  public String hostFor(InetAddress bound, String replicationHost) {
    if (host.isPresent()) {
      return host.get();
    }
    try {
      if (bound.isAnyLocalAddress()
          || List.of(InetAddress.getAllByName(replicationHost)).contains(bound)) {
        return "";
      }
    } catch (UnknownHostException notYetInDns) {
      return "";
    }
    String address = bound.getHostAddress().replaceFirst("%.*", "");
    return address.contains(":") ? "[" + address + "]" : address;
  }
}
