package io.quorate.bench.libraries;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.ClientCnxnSocketNetty;
import org.apache.zookeeper.client.ZKClientConfig;

/** Calls Curator, in its default configuration but on one fixed server. */
public final class CuratorApplication {
  private CuratorApplication() {}

  public static void main(String[] args) throws Exception {
    List<String> paths = List.of(args).subList(2, args.length);
    byte[] value = new byte[WindowRunner.VALUE_BYTES];
    Map<String, InterProcessMutex> mutexes = new ConcurrentHashMap<>();
    try (CuratorFramework curator = connect(args[0], args[1])) {
      for (String path : paths) {
        curator.create().forPath(path, value);
      }
      WindowRunner.Call lockAndRelease =
          path -> {
            InterProcessMutex mutex =
                mutexes.computeIfAbsent(path, key -> new InterProcessMutex(curator, key + "-lock"));
            mutex.acquire();
            mutex.release();
          };
      WindowRunner.Call syncAndGet =
          path -> {
            curator.sync().forPath(path); // asynchronous; the server keeps the order
            curator.getData().forPath(path);
          };
      WindowRunner.serve(
          Map.of(
              "session",
              path -> curator.getData().forPath(path),
              "linearizable",
              syncAndGet,
              "set",
              path -> curator.setData().forPath(path, value),
              "lock",
              lockAndRelease),
          paths);
    }
  }

  private static CuratorFramework connect(String address, String credentials) {
    var config = new ZKClientConfig();
    if (!credentials.isEmpty()) {
      config.setProperty("zookeeper.client.secure", "true");
      config.setProperty("zookeeper.clientCnxnSocket", ClientCnxnSocketNetty.class.getName());
      config.setProperty("zookeeper.ssl.keyStore.location", credentials + "/client.p12");
      config.setProperty("zookeeper.ssl.keyStore.password", "quorate");
      config.setProperty("zookeeper.ssl.trustStore.location", credentials + "/authority.crt");
      config.setProperty("zookeeper.ssl.trustStore.type", "PEM");
    }
    CuratorFramework curator =
        CuratorFrameworkFactory.builder()
            .connectString(address)
            .ensembleTracker(false)
            .zkClientConfig(config)
            .retryPolicy(new ExponentialBackoffRetry(1_000, 3))
            .build();
    curator.start();
    return curator;
  }
}
