package io.quorate.protocol.etcd.client;

/** A client's connections to the members of one etcd cluster. Thread-safe. */
public interface EtcdCluster extends AutoCloseable {
  /** Returns the endpoint at a client URL such as {@code https://a:2379}. Does not connect yet. */
  EtcdEndpoint endpoint(String url);

  @Override
  void close();
}
