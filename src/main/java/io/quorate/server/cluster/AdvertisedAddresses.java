package io.quorate.server.cluster;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.List;

/**
 * Where clients reach a member. An empty host stands for the host of its replication address. An
 * IPv6 address is in brackets.
 *
 * @param host the host of the ZooKeeper and etcd ports
 * @param etcdUrls if not empty, they replace the host and port in etcd's member list
 */
public record AdvertisedAddresses(String httpHost, String host, List<String> etcdUrls) {
  /** The addresses of a member that has reported none. */
  public static final AdvertisedAddresses NONE = new AdvertisedAddresses("", "", List.of());

  public AdvertisedAddresses {
    etcdUrls = List.copyOf(etcdUrls);
  }

  void write(DataOutput out) throws IOException {
    out.writeUTF(httpHost);
    out.writeUTF(host);
    out.writeUTF(String.join(",", etcdUrls));
  }

  static AdvertisedAddresses read(DataInput in) throws IOException {
    String httpHost = in.readUTF();
    String host = in.readUTF();
    String urls = in.readUTF();
    return new AdvertisedAddresses(
        httpHost, host, urls.isEmpty() ? List.of() : List.of(urls.split(",")));
  }
}
