package io.quorate.config;

import java.util.Locale;

/**
 * The DNS port.
 *
 * @param port for UDP and TCP; 0 for any free port, -1 if disabled
 * @param domain in lower case, with a trailing dot
 */
public record DnsConfiguration(int port, String domain) {
  static DnsConfiguration from(ConfigValues values) {
    String domain = values.get(ConfigKeys.DNS_DOMAIN).toLowerCase(Locale.ROOT);
    return new DnsConfiguration(
        values.get(ConfigKeys.DNS_PORT), domain.endsWith(".") ? domain : domain + ".");
  }
}
