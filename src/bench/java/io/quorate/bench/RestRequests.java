package io.quorate.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Encoded writes and linearizable reads, for Quorate's REST API or etcd's JSON gateway. */
record RestRequests(List<ByteBuffer> puts, List<ByteBuffer> gets) {
  /** Creates {@code keys} keys in the cluster, and returns the requests for them. */
  static RestRequests prepare(BenchCluster cluster, int keys, byte[] data)
      throws IOException, InterruptedException {
    var puts = new ArrayList<ByteBuffer>();
    var gets = new ArrayList<ByteBuffer>();
    int port = cluster.httpPorts().getFirst();
    for (int i = 0; i < keys; i++) {
      String key = "bench/k" + i;
      put(cluster, port, key, data);
      if (cluster.system() == SystemUnderTest.QUORATE) {
        puts.add(
            HttpLoadGenerator.request("PUT", "/znodes/" + key, "application/octet-stream", data));
        gets.add(HttpLoadGenerator.request("GET", "/znodes/" + key, "text/plain", new byte[0]));
      } else {
        byte[] range = "{\"key\":\"%s\"}".formatted(base64(key)).getBytes(US_ASCII);
        puts.add(
            HttpLoadGenerator.request(
                "POST", "/v3/kv/put", "application/json", etcdPut(key, data)));
        gets.add(HttpLoadGenerator.request("POST", "/v3/kv/range", "application/json", range));
      }
    }
    return new RestRequests(puts, gets);
  }

  /** Writes a key and throws if the write is not acknowledged. */
  static void put(BenchCluster cluster, int port, String key, byte[] data)
      throws IOException, InterruptedException {
    var response =
        cluster.system() == SystemUnderTest.QUORATE
            ? cluster.client().send(port, "PUT", "/znodes/" + key + "?parents=true", data)
            : cluster.client().send(port, "POST", "/v3/kv/put", etcdPut(key, data));
    int status = response.statusCode();
    if (status / 100 != 2) {
      throw new IOException("the write of " + key + " failed with status " + status);
    }
  }

  private static byte[] etcdPut(String key, byte[] data) {
    return "{\"key\":\"%s\",\"value\":\"%s\"}"
        .formatted(base64(key), Base64.getEncoder().encodeToString(data))
        .getBytes(US_ASCII);
  }

  static String base64(String key) {
    return Base64.getEncoder().encodeToString(key.getBytes(US_ASCII));
  }
}
