package io.quorate.bench.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import java.io.File;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;

/** Reads a range with jetcd. It is outside the build, because jetcd needs another Vert.x. */
public final class JetcdApplication {
  private JetcdApplication() {}

  public static void main(String[] args) throws Exception {
    ByteSequence prefix = ByteSequence.from("/listed/", UTF_8);
    GetOption isPrefix = GetOption.builder().isPrefix(true).build();
    try (Client client = to(args[0], args[1]).build()) {
      WindowRunner.Call range =
          path -> {
            var entries = new LinkedHashMap<String, KeyValue>();
            for (KeyValue entry : client.getKVClient().get(prefix, isPrefix).get().getKvs()) {
              entries.put(entry.getKey().toString(UTF_8), entry);
            }
            WindowRunner.requireComplete(entries);
          };
      WindowRunner.serve(
          Map.of("list", range, "getAll", range), List.of(args).subList(2, args.length));
    }
  }

  private static ClientBuilder to(String address, String credentials) throws SSLException {
    if (credentials.isEmpty()) {
      return Client.builder().endpoints("http://" + address);
    }
    return Client.builder()
        .endpoints("https://" + address)
        .authority(address)
        .sslContext(
            tls ->
                tls.trustManager(new File(credentials, "authority.crt"))
                    .keyManager(
                        new File(credentials, "client.crt"), new File(credentials, "client.key")));
  }
}
