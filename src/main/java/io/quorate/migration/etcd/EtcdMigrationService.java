package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.state.EtcdMigration.Step;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The operator's operations on a migration from etcd, available on any member. Thread-safe. */
public final class EtcdMigrationService {
  private final Coordinator coordinator;
  private final EtcdConnector connector;
  private final EtcdConnector connectorWithoutCertificate;
  private final Supplier<String> ownClusterId;

  /**
   * A source that can be migrated.
   *
   * @param keysBehindCertificates the number of its keys, if only the need for a client certificate
   *     protects them. That restriction is not part of the copy
   */
  public record CheckedSource(Step.Start start, OptionalLong keysBehindCertificates) {}

  public EtcdMigrationService(
      Coordinator coordinator,
      EtcdConnector connector,
      EtcdConnector connectorWithoutCertificate,
      Supplier<String> ownClusterId) {
    this.coordinator = coordinator;
    this.connector = connector;
    this.connectorWithoutCertificate = connectorWithoutCertificate;
    this.ownClusterId = ownClusterId;
  }

  /**
   * Checks the source, which blocks.
   *
   * @param from comma-separated client URLs
   * @param login {@code NAME:PASSWORD}; empty for none
   * @throws IllegalArgumentException if the request is invalid; the message is meant for the
   *     operator
   * @throws IOException if etcd cannot be reached, or rejects the credentials
   */
  public CheckedSource check(String from, String login, TlsPaths tls) throws IOException {
    Migration.Source source = parseSource(from, login, tls);
    List<String> urls = List.of(source.clients().split(","));
    long clusterId;
    try (EtcdCluster cluster = open(source, tls, 0)) {
      clusterId = requireOneForeignCluster(cluster, urls);
    }
    try (EtcdCluster cluster = open(source, tls, clusterId)) {
      var members = new SourceMembers(cluster, urls);
      EtcdEndpoint endpoint = members.connect(List.of(), 0);
      endpoint.hasAccounts(); // fails without the role root
      if (!endpoint.corruptAlarms().isEmpty()) {
        throw new IllegalArgumentException(EtcdCutover.FOREIGN_ALARM);
      }
      var start = new Step.Start(source, tls, clusterId, members.discover(endpoint, List.of()));
      boolean hasOnlyCertificates =
          source.tls()
              && !readsWithoutCertificate(start, endpoint.url())
              && !endpoint.isAuthEnabled();
      return new CheckedSource(
          start, hasOnlyCertificates ? OptionalLong.of(endpoint.keyCount()) : OptionalLong.empty());
    }
  }

  /** Any failure counts as a denial, because TLS 1.3 may report one as a closed connection. */
  private boolean readsWithoutCertificate(Step.Start start, String url) {
    try (EtcdCluster cluster =
        connectorWithoutCertificate.open(start.source(), start.tls(), start.clusterId())) {
      cluster.endpoint(url).identify();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  public CompletableFuture<WriteResult> start(CheckedSource source) {
    return submit(source.start());
  }

  private static Migration.Source parseSource(String from, String login, TlsPaths tls) {
    boolean hasTlsFiles = !tls.equals(TlsPaths.NONE);
    List<String> urls = ClientUrls.parseAll(from, hasTlsFiles ? "https" : "http");
    boolean isTls = ClientUrls.isTls(urls.getFirst());
    if (hasTlsFiles && !isTls) {
      throw new IllegalArgumentException("\"cacert\", \"cert\" and \"key\" need https URLs");
    }
    if (tls.cert().isEmpty() != tls.key().isEmpty()) {
      throw new IllegalArgumentException("\"cert\" and \"key\" must be set together");
    }
    int colon = login.indexOf(':');
    if (!login.isEmpty() && colon < 1) {
      throw new IllegalArgumentException("\"user\" must be NAME:PASSWORD");
    }
    return new Migration.Source(
        String.join(",", urls),
        "",
        isTls,
        login.substring(0, Math.max(0, colon)),
        login.substring(colon + 1));
  }

  private EtcdCluster open(Migration.Source source, TlsPaths tls, long clusterId) {
    try {
      return connector.open(source, tls, clusterId);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** Returns the ID of the cluster behind the URLs that respond. */
  private long requireOneForeignCluster(EtcdCluster cluster, List<String> urls) throws IOException {
    long ownId = MemberRaftStatus.numericClusterId(ownClusterId.get());
    long clusterId = 0;
    IOException failure = null;
    for (String url : urls) {
      try {
        long id = cluster.endpoint(url).identify().clusterId();
        if (id == ownId) {
          throw new IllegalArgumentException(
              url + " is this cluster itself; \"from\" must list only etcd's members");
        }
        if (clusterId != 0 && id != clusterId) {
          throw new IllegalArgumentException(
              url + " belongs to another cluster than the URLs before it in \"from\"");
        }
        clusterId = id;
      } catch (IOException e) {
        // An error response, such as a wrong password, says more than a member that is down.
        failure = failure instanceof EtcdEndpoint.ErrorResponseException ? failure : e;
      }
    }
    if (clusterId == 0 && failure != null) {
      throw failure;
    }
    return clusterId;
  }

  public CompletableFuture<WriteResult> startCutover() {
    return submit(new Step.BeginCutover());
  }

  /** Deletes the copy. The leader then unfreezes etcd, if it is frozen. */
  public CompletableFuture<WriteResult> abandon() {
    return submit(new Step.Abandon());
  }

  /** Serves etcd clients again after {@link #abandon}. */
  public CompletableFuture<WriteResult> release() {
    return submit(new Step.Release());
  }

  private CompletableFuture<WriteResult> submit(Step step) {
    return coordinator.submit(MigrationLog.submissionOf(step));
  }
}
