package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.state.ErrorCode;
import io.quorate.state.Migration;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a ZooKeeper ensemble.
 *
 * @param isComplete whether the list came from the ensemble's leader; if not, there may be other
 *     servers
 */
record Ensemble(List<Server> servers, boolean isComplete) {
  /** The znode with the membership. Each server writes it locally. */
  static final ZPath CONFIG = ZPath.of("/zookeeper/config");

  private static final int CONNECT_TIMEOUT_MS = 1_000;
  private static final int READ_TIMEOUT_MS = 5_000;
  private static final int SESSION_TIMEOUT_MS = 10_000;

  /** {@code server.1=zk1:2888:3888|10.0.0.1:2888:3888:participant;2181}. */
  private static final Pattern SERVER = Pattern.compile("server\\.(\\d+)=([^;]+)(?:;(.+))?");

  private static final Pattern PORTS = Pattern.compile("(\\[[^]]+]|[^:]+):(\\d+):(\\d+)(.*)");

  /** {@code group.1=1:2:3} and {@code weight.1=2}, of a hierarchical quorum. */
  private static final Pattern GROUP_OR_WEIGHT =
      Pattern.compile("(group|weight)\\.(\\d+)=([\\d:]+)");

  Ensemble {
    servers = List.copyOf(servers);
  }

  /**
   * A server of the ensemble.
   *
   * @param quorum its quorum addresses, which are open only while it leads
   * @param clients its client addresses, which are open whenever it runs; empty if unknown
   * @param elections its leader election addresses, which are open whenever it runs
   * @param vote its voting weight; 0 for an observer
   */
  record Server(
      long id,
      List<ServerAddress> quorum,
      List<ServerAddress> clients,
      List<ServerAddress> elections,
      Vote vote) {
    @Override
    public String toString() {
      return "server " + id + " (" + quorum.getFirst().host() + ")";
    }
  }

  /**
   * A server's voting group and weight.
   *
   * @param group its group in a hierarchical quorum; otherwise all servers share one group
   */
  record Vote(long group, long weight) {}

  /**
   * Returns the membership to assume until the leader reports it: that of {@link #CONFIG}, or else
   * the operator's addresses.
   */
  static Ensemble assumed(State state) throws IOException {
    Migration.Source source = state.migration().source();
    Znode config = state.find(CONFIG);
    if (config != null && config.data().isPresent()) {
      String text = new String(config.data().get().toArray(), StandardCharsets.UTF_8);
      List<ServerAddress> clients =
          ServerAddress.parseAll(source.clients(), ServerAddress.DEFAULT_CLIENT_PORT);
      List<Server> servers = parse(text, clients.getFirst().host(), clients).servers();
      if (!servers.isEmpty()) {
        return new Ensemble(servers, false);
      }
    }
    return fromSource(source);
  }

  /** Builds a membership with one server for each distinct address that the operator supplied. */
  static Ensemble fromSource(Migration.Source source) throws IOException {
    List<ServerAddress> clients =
        ServerAddress.parseAll(source.clients(), ServerAddress.DEFAULT_CLIENT_PORT);
    List<ServerAddress> quorum =
        ServerAddress.parseAll(source.quorum(), ServerAddress.DEFAULT_QUORUM_PORT);
    var servers = new ArrayList<Server>();
    for (int i = 0; i < clients.size(); i++) {
      ServerAddress client = clients.get(i);
      ServerAddress quorumAddress =
          quorum.size() == clients.size()
              ? quorum.get(i)
              : new ServerAddress(client.host(), ServerAddress.DEFAULT_QUORUM_PORT);
      servers.add(
          new Server(i + 1L, List.of(quorumAddress), List.of(client), List.of(), new Vote(0, 1)));
    }
    return new Ensemble(servers, false);
  }

  /**
   * Parses the dynamic configuration reported by a server. The result is {@linkplain #isComplete
   * complete} if every server line could be parsed.
   *
   * @param reportingHost host of that server
   * @param clients addresses that clients use; their ports are assumed for a server that lists no
   *     client port
   */
  static Ensemble parse(String configuration, String reportingHost, List<ServerAddress> clients) {
    var groups = new HashMap<Long, Long>();
    var weights = new HashMap<Long, Long>();
    String[] lines = configuration.split("\\s*\n\\s*", -1);
    for (String line : lines) {
      Matcher groupOrWeight = GROUP_OR_WEIGHT.matcher(line.trim());
      if (groupOrWeight.matches() && groupOrWeight.group(1).equals("weight")) {
        weights.put(Long.parseLong(groupOrWeight.group(2)), Long.parseLong(groupOrWeight.group(3)));
      } else if (groupOrWeight.matches()) {
        for (String id : groupOrWeight.group(3).split(":", -1)) {
          groups.put(Long.parseLong(id), Long.parseLong(groupOrWeight.group(2)));
        }
      }
    }
    var servers = new ArrayList<Server>();
    int count = 0;
    for (String line : lines) {
      Matcher server = SERVER.matcher(line.trim());
      if (server.matches()) {
        long id = Long.parseLong(server.group(1));
        var vote = new Vote(groups.getOrDefault(id, 0L), weights.getOrDefault(id, 1L));
        parseServer(id, vote, server.group(2), server.group(3), reportingHost)
            .ifPresent(servers::add);
      }
      count += line.trim().startsWith("server.") ? 1 : 0;
    }
    // A voter whose line cannot be parsed may still form a majority with others.
    return new Ensemble(servers, servers.size() == count).withClientAddresses(clients);
  }

  private static Optional<Server> parseServer(
      long id, Vote vote, String addresses, @Nullable String client, String reportingHost) {
    var quorum = new ArrayList<ServerAddress>();
    var elections = new ArrayList<ServerAddress>();
    boolean isObserver = false;
    for (String address : addresses.split("\\|", -1)) {
      Matcher ports = PORTS.matcher(address);
      if (ports.matches()) {
        String host = ports.group(1).replaceAll("[\\[\\]]", "");
        quorum.add(
            new ServerAddress(host, Integer.parseInt(ports.group(2))).relativeTo(reportingHost));
        elections.add(
            new ServerAddress(host, Integer.parseInt(ports.group(3))).relativeTo(reportingHost));
        isObserver |= ports.group(4).toLowerCase(Locale.ROOT).contains("observer");
      }
    }
    if (quorum.isEmpty()) {
      return Optional.empty();
    }
    var clients = new ArrayList<ServerAddress>();
    if (client != null) {
      int port = Integer.parseInt(client.substring(client.lastIndexOf(':') + 1));
      quorum.forEach(each -> clients.add(new ServerAddress(each.host(), port)));
    }
    return Optional.of(
        new Server(id, quorum, clients, elections, isObserver ? new Vote(0, 0) : vote));
  }

  /**
   * Fills in missing client addresses: a server that is alone on its host is assumed to listen on
   * one of the ports that clients use.
   */
  private Ensemble withClientAddresses(List<ServerAddress> knownClients) {
    var completed = new ArrayList<Server>();
    for (Server server : servers) {
      String host = server.quorum.getFirst().host();
      boolean isAlone =
          servers.stream().filter(each -> each.quorum.getFirst().host().equals(host)).count() == 1;
      List<ServerAddress> clients =
          server.clients.isEmpty() && isAlone
              ? knownClients.stream()
                  .map(each -> new ServerAddress(host, each.port()))
                  .distinct()
                  .toList()
              : server.clients;
      completed.add(new Server(server.id, server.quorum, clients, server.elections, server.vote));
    }
    return new Ensemble(completed, isComplete);
  }

  List<Server> voters() {
    return servers.stream().filter(server -> server.vote.weight > 0).toList();
  }

  /** Whether {@code subset} could elect a leader without the other servers. */
  boolean hasMajority(Collection<Server> subset) {
    var totalWeights = new HashMap<Long, Long>();
    var subsetWeights = new HashMap<Long, Long>();
    for (Server server : voters()) {
      totalWeights.merge(server.vote.group, server.vote.weight, Long::sum);
      subsetWeights.merge(
          server.vote.group, subset.contains(server) ? server.vote.weight : 0, Long::sum);
    }
    int groupsWon = 0;
    for (Map.Entry<Long, Long> group : totalWeights.entrySet()) {
      groupsWon += 2 * subsetWeights.getOrDefault(group.getKey(), 0L) > group.getValue() ? 1 : 0;
    }
    return 2 * groupsWon > totalWeights.size();
  }

  /** Returns every address at which the leader may be listening. */
  Set<ServerAddress> quorumAddresses() {
    var addresses = new LinkedHashSet<ServerAddress>();
    servers.forEach(server -> addresses.addAll(server.quorum));
    return addresses;
  }

  /**
   * Identifies the server that accepted a connection.
   *
   * @return empty if the match is ambiguous
   */
  Optional<Server> findServer(ServerAddress address, InetAddress ip) {
    return findUnique(server -> server.quorum.contains(address))
        .or(
            () ->
                findUnique(
                    server ->
                        server.quorum.stream()
                            .anyMatch(
                                each -> each.port() == address.port() && each.resolvesTo(ip))))
        .or(
            () ->
                findUnique(server -> server.quorum.stream().anyMatch(each -> each.resolvesTo(ip))))
        .or(
            () ->
                findUnique(
                    server ->
                        server.quorum.stream().anyMatch(each -> each.port() == address.port())));
  }

  private Optional<Server> findUnique(Predicate<Server> condition) {
    List<Server> found = servers.stream().filter(condition).toList();
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  /**
   * Reads the membership from a server's client port.
   *
   * @return the addresses at which the leader may be listening
   */
  static Set<ServerAddress> discoverQuorumAddresses(ServerAddress client) throws IOException {
    String configuration = readConfiguration(client);
    if (configuration == null) { // servers before 3.5 do not publish the membership
      return Set.of(new ServerAddress(client.host(), ServerAddress.DEFAULT_QUORUM_PORT));
    }
    Set<ServerAddress> addresses = parse(configuration, client.host(), List.of()).quorumAddresses();
    if (addresses.isEmpty()) {
      throw new IOException(
          client
              + " is a standalone server, which accepts no observers: add a second server, as"
              + " described in the guide to migrating from ZooKeeper, or stop it and use the"
              + " migrate command");
    }
    return addresses;
  }

  /** Reads {@code /zookeeper/config} as an ordinary client; null if the znode does not exist. */
  private static @Nullable String readConfiguration(ServerAddress client) throws IOException {
    try (Socket socket = client.connect(CONNECT_TIMEOUT_MS)) {
      socket.setSoTimeout(READ_TIMEOUT_MS);
      var in = new JuteReader(new BufferedInputStream(socket.getInputStream()));
      sendFrame(
          socket,
          connectRequest ->
              connectRequest
                  .writeInt(0)
                  .writeLong(0)
                  .writeInt(SESSION_TIMEOUT_MS)
                  .writeLong(0)
                  .writeBuffer(new byte[16])
                  .writeBoolean(false));
      in.readBuffer();
      sendFrame(
          socket,
          request ->
              request
                  .writeInt(1)
                  .writeInt(OpCode.GET_DATA)
                  .writeString(CONFIG.toString())
                  .writeBoolean(false));
      byte[] reply = in.readBuffer();
      sendFrame(socket, request -> request.writeInt(2).writeInt(OpCode.CLOSE_SESSION));
      in.readBuffer();
      var body = new JuteReader(reply == null ? new byte[0] : reply);
      body.readInt();
      body.readLong();
      int error = body.readInt();
      if (error == ErrorCode.NONODE.number()) {
        return null;
      }
      if (error != 0) {
        throw new IOException("reading /zookeeper/config failed with error " + error);
      }
      return body.readString();
    }
  }

  private static void sendFrame(Socket socket, Consumer<JuteWriter> content) throws IOException {
    byte[] frame = new JuteWriter().writeBuffer(JuteWriter.toBytes(content)).drain();
    socket.getOutputStream().write(frame);
  }
}
