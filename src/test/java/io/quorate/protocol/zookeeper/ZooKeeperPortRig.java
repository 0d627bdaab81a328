package io.quorate.protocol.zookeeper;

import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.SaslAuthenticator;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.ClusterSettings;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/** An in-process member with its ZooKeeper port, and the stock clients connected to it. */
public final class ZooKeeperPortRig implements ClientRig {
  public static final ClusterSettings SETTINGS = settings(400, 40_000, false);

  /** {@code super:secret}, as ZooKeeper's {@code DigestAuthenticationProvider} writes it. */
  public static final String SUPER_DIGEST = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=";

  /** A timeout would hide that the server failed to close a connection for another reason. */
  private static final Duration NO_HANDSHAKE_TIMEOUT = Duration.ofHours(1);

  public final TestServer member;
  public final ZooKeeperPort zooKeeperPort;
  private final List<ZooKeeper> clients = new ArrayList<>();

  private ZooKeeperPortRig(TestServer member, ZooKeeperPort zooKeeperPort) {
    this.member = member;
    this.zooKeeperPort = zooKeeperPort;
  }

  public static ClusterSettings settings(
      int minTimeoutMs, int maxTimeoutMs, boolean quotaEnforced) {
    ClusterSettings defaults = ClusterSettings.DEFAULT;
    return new ClusterSettings(
        defaults.maxDataBytes(),
        defaults.historyMaxEvents(),
        defaults.historyMaxBytes(),
        minTimeoutMs,
        maxTimeoutMs,
        defaults.maxDeleteTree(),
        defaults.keyMinAgeMs(),
        defaults.maxKeys(),
        defaults.maxKeyBytes(),
        quotaEnforced);
  }

  public static ZooKeeperPortRig start() {
    return start(SETTINGS, 0);
  }

  public static ZooKeeperPortRig start(ClusterSettings settings, int maxConnectionsPerAddress) {
    return start(settings, maxConnectionsPerAddress, NO_HANDSHAKE_TIMEOUT);
  }

  public static ZooKeeperPortRig start(
      ClusterSettings settings, int maxConnectionsPerAddress, Duration handshakeTimeout) {
    return start(
        settings, maxConnectionsPerAddress, handshakeTimeout, Optional.empty(), Optional.empty());
  }

  /** Starts a rig with an optional TLS port and optional SASL authentication. */
  public static ZooKeeperPortRig start(
      Optional<ZooKeeperPort.Secure> secure, Optional<SaslAuthenticator> sasl) {
    return start(SETTINGS, 0, NO_HANDSHAKE_TIMEOUT, secure, sasl);
  }

  /** Starts a rig with a TLS port and rate limits. */
  public static ZooKeeperPortRig start(ZooKeeperPort.Secure secure, RateLimiter rateLimiter) {
    return start(secure, rateLimiter, 0);
  }

  static ZooKeeperPortRig start(
      ZooKeeperPort.Secure secure, RateLimiter rateLimiter, int maxConnectionsPerAddress) {
    TestServer member = TestServer.start(SETTINGS);
    ZooKeeperPort zooKeeperPort =
        serve(
            member,
            maxConnectionsPerAddress,
            ZooKeeperPort.Options.HANDSHAKE_TIMEOUT,
            SUPER_DIGEST,
            Optional.of(secure),
            Optional.empty(),
            AuditLog.OFF,
            rateLimiter);
    return new ZooKeeperPortRig(member, zooKeeperPort);
  }

  private static ZooKeeperPortRig start(
      ClusterSettings settings,
      int maxConnectionsPerAddress,
      Duration handshakeTimeout,
      Optional<ZooKeeperPort.Secure> secure,
      Optional<SaslAuthenticator> sasl) {
    TestServer member = TestServer.start(settings);
    ZooKeeperPort zooKeeperPort =
        serve(member, maxConnectionsPerAddress, handshakeTimeout, SUPER_DIGEST, secure, sasl);
    return new ZooKeeperPortRig(member, zooKeeperPort);
  }

  /** Starts a ZooKeeper listener for {@code member} on a free port. */
  public static ZooKeeperPort serve(
      TestServer member,
      int maxConnectionsPerAddress,
      Duration handshakeTimeout,
      String superDigest,
      Optional<ZooKeeperPort.Secure> secure,
      Optional<SaslAuthenticator> sasl) {
    return serve(
        member,
        maxConnectionsPerAddress,
        handshakeTimeout,
        superDigest,
        secure,
        sasl,
        AuditLog.OFF,
        RateLimiter.NONE);
  }

  /** Starts a ZooKeeper listener for {@code member} with an audit log and rate limits. */
  public static ZooKeeperPort serve(
      TestServer member,
      int maxConnectionsPerAddress,
      Duration handshakeTimeout,
      String superDigest,
      Optional<ZooKeeperPort.Secure> secure,
      Optional<SaslAuthenticator> sasl,
      AuditLog audit,
      RateLimiter rateLimiter) {
    var zooKeeperPort =
        new ZooKeeperPort(
            new ZooKeeperPort.Options(
                "127.0.0.1",
                0,
                ZooKeeperPort.Options.MAX_FRAME_BYTES,
                maxConnectionsPerAddress,
                ZooKeeperPort.Options.MAX_CONNECTIONS,
                Duration.ofSeconds(2),
                Set.of("*"),
                1,
                "none",
                handshakeTimeout,
                secure,
                Optional.of(Instant.parse("2026-11-22T21:20:19Z"))),
            member.coordinator(),
            member.sessions(),
            member.watches(),
            member.server.clock(),
            new Authenticator(Optional.of(superDigest)),
            sasl,
            audit,
            rateLimiter,
            new ClientMemory(Runtime.getRuntime().maxMemory()));
    zooKeeperPort.start();
    return zooKeeperPort;
  }

  @Override
  public String address() {
    return "127.0.0.1:" + zooKeeperPort.port();
  }

  @Override
  public ZooKeeper client() throws IOException, InterruptedException {
    ZooKeeper client = connect(address(), 20_000);
    clients.add(client);
    return client;
  }

  public static ZooKeeper connect(String address, int timeoutMs)
      throws IOException, InterruptedException {
    var connected = new CountDownLatch(1);
    var client =
        new ZooKeeper(
            address,
            timeoutMs,
            event -> {
              if (event.getState() == KeeperState.SyncConnected) {
                connected.countDown();
              }
            });
    if (!connected.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      client.close(1000);
      throw new IOException("timed out connecting to " + address);
    }
    return client;
  }

  /** Blocks until the client's member has applied every write acknowledged before this call. */
  public static void sync(ZooKeeper client) throws InterruptedException {
    var done = new CountDownLatch(1);
    client.sync("/", (code, path, context) -> done.countDown(), null);
    if (!done.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("sync timed out");
    }
  }

  @Override
  public int minTimeoutMs() {
    return member.coordinator().state().settings().minSessionTimeoutMs();
  }

  @Override
  public int maxTimeoutMs() {
    return member.coordinator().state().settings().maxSessionTimeoutMs();
  }

  @Override
  public void elapse(Duration time) {
    member.elapse(time);
  }

  @Override
  public void dropConnection(ZooKeeper client) {
    zooKeeperPort.connections().stream()
        .filter(connection -> connection.sessionId() == client.getSessionId())
        .forEach(ZooKeeperConnection::onSessionLost);
  }

  @Override
  public void close() throws InterruptedException {
    for (ZooKeeper client : clients) {
      client.close(2000);
    }
    zooKeeperPort.close();
    member.close();
  }
}
