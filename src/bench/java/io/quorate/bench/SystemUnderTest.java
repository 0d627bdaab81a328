package io.quorate.bench;

import io.quorate.bench.BenchOptions.Candidate;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A benchmarked system. Each constant defines how to launch one member with that system's default
 * settings and with fsync enabled. For mTLS, all use the certificates from {@code quorate init}.
 */
enum SystemUnderTest {
  QUORATE {
    @Override
    Launch launch(Member member, List<Member> members, Candidate candidate, BenchOptions options)
        throws IOException {
      var command = new ArrayList<String>();
      if (options.javaJar) {
        command.add(options.javaHome.resolve("bin/java").toString());
        command.addAll(candidate.javaOptions());
        command.addAll(List.of("-jar", candidate.jar().toString()));
      } else {
        command.add(launcher(candidate, options));
      }
      Path config = member.config();
      if (config != null) {
        command.addAll(List.of("server", "--config", config.toString()));
      }
      command.addAll(
          List.of(
              "--server.address=127.0.0.1",
              "--server.port=" + member.httpPort(),
              "--quorate.id=" + member.id(),
              "--quorate.zookeeper."
                  + (config == null ? "port=" : "secure-port=")
                  + member.zooKeeperPort(),
              // allows 10,000 sessions from one address
              "--quorate.zookeeper.max-connections-per-address=0",
              "--quorate.data-dir=" + member.directory().resolve("data")));
      if (members.size() > 1 || config != null) {
        command.add(
            "--quorate.members="
                + join(members, other -> other.id() + "@127.0.0.1:" + other.peerPort()));
      }
      command.addAll(candidate.arguments());
      return new Launch(
          command,
          Map.of(
              "JAVA_HOME",
              options.javaHome.toString(),
              "QUORATE_JAVA_OPTIONS",
              String.join(" ", candidate.javaOptions()),
              // a variable, which builds without an etcd port ignore
              "QUORATE_ETCD_PORT",
              Integer.toString(member.grpcPort())));
    }
  },

  ZOOKEEPER {
    @Override
    Launch launch(Member member, List<Member> members, Candidate candidate, BenchOptions options)
        throws IOException {
      Path directory = member.directory();
      var lines =
          new ArrayList<>(
              List.of(
                  // defaults from ZooKeeper's zoo_sample.cfg
                  "tickTime=2000",
                  "initLimit=10",
                  "syncLimit=5",
                  "dataDir=" + directory.resolve("data"),
                  // allows 10,000 sessions from one address, and srvr to find the leader
                  "maxClientCnxns=0",
                  "4lw.commands.whitelist=srvr,ruok",
                  "admin.enableServer=false"));
      Files.createDirectories(directory.resolve("data"));
      Path config = member.config();
      String portKey = config == null ? "clientPort" : "secureClientPort";
      lines.add(portKey + "=" + member.zooKeeperPort());
      lines.add(portKey + "Address=127.0.0.1");
      if (config != null) {
        Path keyStore = directory.resolve("member.pem");
        Files.writeString(
            keyStore,
            Files.readString(config.resolve("member.key"))
                + Files.readString(config.resolve("member.crt")));
        lines.add("serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory");
        lines.add("sslQuorum=true");
        for (String prefix : List.of("ssl.", "ssl.quorum.")) {
          lines.add(prefix + "clientAuth=need");
          lines.add(prefix + "keyStore.location=" + keyStore);
          lines.add(prefix + "trustStore.location=" + config.resolve("authority.crt"));
          lines.add(prefix + "trustStore.type=PEM");
        }
      }
      if (members.size() > 1) {
        for (Member other : members) {
          lines.add(
              "server.%d=127.0.0.1:%d:%d"
                  .formatted(other.id(), other.peerPort(), other.electionPort()));
        }
        Files.writeString(directory.resolve("data/myid"), member.id() + "\n");
      }
      Files.write(directory.resolve("zoo.cfg"), lines);
      Files.writeString(
          directory.resolve("logback.xml"),
          """
          <configuration>
            <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
              <encoder><pattern>%d [%t] %-5p %c{1} %m%n</pattern></encoder>
            </appender>
            <root level="INFO"><appender-ref ref="out"/></root>
          </configuration>
          """);
      var command = new ArrayList<>(List.of(options.javaHome.resolve("bin/java").toString()));
      command.addAll(candidate.javaOptions());
      command.addAll(
          List.of(
              "-Dlogback.configurationFile=" + directory.resolve("logback.xml"),
              "-cp",
              System.getProperty("bench.zookeeper.classpath", ""),
              "org.apache.zookeeper.server.quorum.QuorumPeerMain",
              directory.resolve("zoo.cfg").toString()));
      return new Launch(command, Map.of());
    }
  },

  ETCD {
    @Override
    Launch launch(Member member, List<Member> members, Candidate candidate, BenchOptions options) {
      Path config = member.config();
      String host = (config == null ? "http" : "https") + "://127.0.0.1:";
      String client = host + (options.etcdHttpPort ? member.grpcPort() : member.httpPort());
      String peer = host + member.peerPort();
      var command =
          new ArrayList<>(
              List.of(
                  "etcd",
                  "--name=m" + member.id(),
                  "--data-dir=" + member.directory().resolve("data"),
                  "--listen-client-urls=" + client,
                  "--advertise-client-urls=" + client,
                  "--listen-peer-urls=" + peer,
                  "--initial-advertise-peer-urls=" + peer,
                  "--initial-cluster-state=new",
                  "--initial-cluster="
                      + join(members, other -> "m" + other.id() + "=" + host + other.peerPort())));
      if (options.etcdHttpPort) {
        command.add("--listen-client-http-urls=" + host + member.httpPort());
      }
      if (config != null) {
        // No roles: with them, the JSON gateway rejects certificates that have a common name.
        for (String prefix : List.of("--", "--peer-")) {
          command.add(prefix + "client-cert-auth");
          command.add(prefix + "cert-file=" + config.resolve("member.crt"));
          command.add(prefix + "key-file=" + config.resolve("member.key"));
          command.add(prefix + "trusted-ca-file=" + config.resolve("authority.crt"));
        }
      }
      return new Launch(command, Map.of());
    }
  };

  private static final Map<Path, String> LAUNCHERS = new HashMap<>();

  /** Writes the files that a member needs, and returns its command. */
  abstract Launch launch(
      Member member, List<Member> members, Candidate candidate, BenchOptions options)
      throws IOException;

  boolean supportsZooKeeperProtocol() {
    return this != ETCD;
  }

  boolean supportsHttp() {
    return this != ZOOKEEPER;
  }

  String label() {
    return switch (this) {
      case QUORATE -> "Quorate";
      case ZOOKEEPER -> "ZooKeeper";
      case ETCD -> "etcd";
    };
  }

  String fileName() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static String launcher(Candidate candidate, BenchOptions options) throws IOException {
    String launcher = LAUNCHERS.get(candidate.jar());
    if (launcher == null) {
      var builder =
          new ProcessBuilder(
              options.home.resolve("tools/lib/packaged").toString(), candidate.jar().toString());
      Process script = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
      launcher = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (launcher.isEmpty()) {
        throw new IOException("cannot package " + candidate.jar() + "; start it with --java-jar");
      }
      LAUNCHERS.put(candidate.jar(), launcher);
    }
    return launcher;
  }

  private static String join(List<Member> members, Function<Member, String> formatter) {
    return String.join(",", members.stream().map(formatter).toList());
  }

  record Launch(List<String> command, Map<String, String> environment) {}

  /**
   * A server's ID (starting at 1), directory and loopback ports.
   *
   * @param config its folder from {@code quorate init}, or null for plaintext
   */
  record Member(
      int id,
      Path directory,
      @Nullable Path config,
      int zooKeeperPort,
      int httpPort,
      int grpcPort,
      int peerPort,
      int electionPort) {}
}
