package io.quorate.cluster;

import io.quorate.testing.ClientIdentity;
import io.quorate.testing.InitDirectory;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * A {@link LocalCluster} that {@code quorate init} has configured: TLS on every port, and closed
 * access. Requests that name no identity are the operator's.
 */
public final class SecureCluster extends LocalCluster {
  private final InitDirectory files;

  private SecureCluster(
      Path dir, int size, List<String> options, InitDirectory files, Optional<String> release)
      throws InterruptedException {
    super(size, dir, options, Optional.empty(), Optional.of(files), id -> Map.of(), release);
    this.files = files;
  }

  /** Starts the members and waits until all are ready. The clients have no permission yet. */
  public static SecureCluster start(Path dir, int size, List<String> options, String... clients)
      throws InterruptedException {
    var files = InitDirectory.create(dir, Collections.nCopies(size, "127.0.0.1"), clients);
    return new SecureCluster(dir, size, options, files, Optional.empty());
  }

  /**
   * Like {@link #start}, with the {@code init} command and the server of an earlier release. An
   * upgrade of this cluster is finalized only on request.
   */
  public static SecureCluster ofRelease(String release, Path dir, int size, String... clients)
      throws IOException, InterruptedException {
    var files =
        InitDirectory.createWithRelease(
            release, dir, Collections.nCopies(size, "127.0.0.1"), clients);
    return new SecureCluster(
        dir, size, List.of("--quorate.upgrade.finalize=manual"), files, Optional.of(release));
  }

  /** Makes each later start of a member use this build. */
  public void installThisBuild() {
    install(Optional.empty());
  }

  /** Makes each later start of a member use an earlier release. */
  public void installRelease(String release) {
    install(Optional.of(release));
  }

  public ClientIdentity operator() {
    return files.operator();
  }

  public ClientIdentity client(String name) {
    return files.client(name);
  }

  /** See {@link InitDirectory#stranger}. */
  public ClientIdentity stranger() {
    return files.stranger();
  }

  /** See {@link InitDirectory#anonymous}. */
  public SSLContext anonymous() {
    return files.anonymous();
  }

  /** See {@link InitDirectory#grant}. */
  public void grant(String client, String path, String... permissions) {
    files.grant(uri(leader(), "/"), client, path, permissions);
  }

  public HttpResponse<String> send(
      ClientIdentity caller, int id, String method, String path, String body)
      throws IOException, InterruptedException {
    return caller.send(method, uri(id, path), body);
  }
}
