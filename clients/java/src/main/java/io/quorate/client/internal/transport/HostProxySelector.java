package io.quorate.client.internal.transport;

import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;

/**
 * Selects the proxy by a member's host name, even if an IP address replaces it in the URL. An entry
 * of {@code http.nonProxyHosts} for the name does not match its IP addresses.
 */
final class HostProxySelector extends ProxySelector {
  private final ProxySelector selector;
  private final URI member;

  HostProxySelector(ProxySelector selector, Address address) {
    this.selector = selector;
    this.member = address.uri("/");
  }

  @Override
  public List<Proxy> select(URI request) {
    return selector.select(member);
  }

  @Override
  public void connectFailed(URI request, SocketAddress proxy, IOException failure) {
    selector.connectFailed(member, proxy, failure);
  }
}
