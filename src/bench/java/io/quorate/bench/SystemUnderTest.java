package io.quorate.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/**
 * A benchmarked system. Each constant defines how to launch one member with that system's default
 * settings and with fsync enabled.
 */
enum SystemUnderTest {
  QUORATE {
    @Override
    Launch launch(Member member, List<Member> members, BenchOptions options) {
      String javaOptions = "-Xmx" + options.heap() + " " + options.quorateJavaOptions();
      var command = new ArrayList<String>();
      if (options.plain()) {
        command.add(options.javaHome().resolve("bin/java").toString());
        command.addAll(List.of(javaOptions.strip().split("\\s+")));
        command.addAll(List.of("-jar", options.jar().toString()));
      } else {
        command.add(options.home().resolve("tools/quorate").toString());
      }
      command.addAll(
          List.of(
              "--server.address=127.0.0.1",
              "--server.port=" + member.httpPort(),
              "--quorate.id=" + member.id(),
              "--quorate.zookeeper.port=" + member.zooKeeperPort(),
              // allows 10,000 sessions from one address
              "--quorate.zookeeper.max-connections-per-address=0",
              "--quorate.data-dir=" + member.directory().resolve("data")));
      if (members.size() > 1) {
        command.add(
            "--quorate.members="
                + join(members, other -> other.id() + "@127.0.0.1:" + other.peerPort()));
      }
      command.addAll(options.quorateArguments());
      return new Launch(
          command,
          Map.of(
              "JAVA_HOME",
              options.javaHome().toString(),
              "QUORATE_JAVA_OPTIONS",
              javaOptions,
              // a variable, which builds without an etcd port ignore
              "QUORATE_ETCD_PORT",
              Integer.toString(member.grpcPort())));
    }
  },

  ZOOKEEPER {
    @Override
    Launch launch(Member member, List<Member> members, BenchOptions options) throws IOException {
      Path directory = member.directory();
      var lines =
          new ArrayList<>(
              List.of(
                  // defaults from ZooKeeper's zoo_sample.cfg
                  "tickTime=2000",
                  "initLimit=10",
                  "syncLimit=5",
                  "dataDir=" + directory.resolve("data"),
                  "clientPort=" + member.zooKeeperPort(),
                  "clientPortAddress=127.0.0.1",
                  // allows 10,000 sessions from one address, and srvr to find the leader
                  "maxClientCnxns=0",
                  "4lw.commands.whitelist=srvr,ruok",
                  "admin.enableServer=false"));
      Files.createDirectories(directory.resolve("data"));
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
      var command =
          new ArrayList<>(
              List.of(options.javaHome().resolve("bin/java").toString(), "-Xmx" + options.heap()));
      if (!options.zooKeeperJavaOptions().isEmpty()) {
        command.addAll(List.of(options.zooKeeperJavaOptions().split(" ")));
      }
      command.addAll(
          List.of(
              "-Dlogback.configurationFile=" + directory.resolve("logback.xml"),
              "-cp",
              options.zooKeeperClasspath(),
              "org.apache.zookeeper.server.quorum.QuorumPeerMain",
              directory.resolve("zoo.cfg").toString()));
      return new Launch(command, Map.of());
    }
  },

  ETCD {
    @Override
    Launch launch(Member member, List<Member> members, BenchOptions options) {
      String client = "http://127.0.0.1:" + member.httpPort();
      String peer = "http://127.0.0.1:" + member.peerPort();
      return new Launch(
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
                  + join(
                      members,
                      other -> "m" + other.id() + "=http://127.0.0.1:" + other.peerPort())),
          Map.of());
    }
  };

  abstract Launch launch(Member member, List<Member> members, BenchOptions options)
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

  private static String join(List<Member> members, Function<Member, String> formatter) {
    return String.join(",", members.stream().map(formatter).toList());
  }

  record Launch(List<String> command, Map<String, String> environment) {}

  /** A server's ID (starting at 1), directory and loopback ports. */
  record Member(
      int id,
      Path directory,
      int zooKeeperPort,
      int httpPort,
      int grpcPort,
      int peerPort,
      int electionPort) {}
}
