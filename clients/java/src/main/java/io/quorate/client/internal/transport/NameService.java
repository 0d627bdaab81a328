package io.quorate.client.internal.transport;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** Looks up the IP addresses of a host, like {@link InetAddress#getAllByName}. May block. */
interface NameService {
  InetAddress[] lookUp(String host) throws UnknownHostException;
}
