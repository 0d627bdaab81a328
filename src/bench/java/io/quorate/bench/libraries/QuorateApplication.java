package io.quorate.bench.libraries;

import io.quorate.client.Quorate;
import io.quorate.client.Reads;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Calls Quorate's Java library, in its default configuration but for {@code session} reads. */
public final class QuorateApplication {
  private QuorateApplication() {}

  public static void main(String[] args) throws Exception {
    List<String> paths = List.of(args).subList(2, args.length);
    byte[] value = new byte[WindowRunner.VALUE_BYTES];
    List<String> listed =
        IntStream.range(0, WindowRunner.LISTED_ENTRIES).mapToObj(n -> "/listed/" + n).toList();
    try (Quorate q = to(args[0], args[1]).connect();
        Quorate session = to(args[0], args[1]).reads(Reads.SESSION).connect()) {
      for (String path : paths) {
        q.set(path, value);
      }
      WindowRunner.serve(
          Map.of(
              "session", path -> session.get(path),
              "linearizable", path -> q.get(path),
              "set", path -> q.set(path, value),
              "list", path -> WindowRunner.requireComplete(q.list("/listed")),
              "getAll", path -> WindowRunner.requireComplete(q.getAll(listed)),
              "lock", path -> q.lock(path + "-lock").close()),
          paths);
    }
  }

  private static Quorate.Connection to(String address, String credentials) {
    if (credentials.isEmpty()) {
      return Quorate.to("http://" + address);
    }
    return Quorate.to("https://" + address)
        .tls(
            Path.of(credentials, "authority.crt"),
            Path.of(credentials, "client.crt"),
            Path.of(credentials, "client.key"));
  }
}
