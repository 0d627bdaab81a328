package io.quorate.client.internal.transport;

import io.quorate.client.internal.support.DaemonThreads;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves one host. While the host responds, its last IP addresses outlast a failed or slow
 * lookup: {@code HttpClient} needs one even to find a pooled connection, so a DNS outage would
 * otherwise stop the heartbeats. Confined to one thread, except for {@link #onResponse}.
 */
final class HostResolver {
  private static final long MAX_LOOKUP_WAIT_MS = 500;

  /** After this time without a response, the last IP addresses may belong to another host. */
  private static final long MAX_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final String host;
  private final boolean isIpAddress;
  private final NameService nameService;
  private final ExecutorService lookupThread = DaemonThreads.scheduler("quorate-dns");

  private Future<List<InetAddress>> lookup = CompletableFuture.completedFuture(List.of());
  private List<InetAddress> lastAddresses = List.of();
  private volatile long lastResponseNanos = System.nanoTime() - MAX_SILENCE_NANOS;

  /**
   * @param isStale whether the addresses are from an earlier lookup
   */
  record Resolution(List<InetAddress> addresses, boolean isStale) {}

  HostResolver(Address address, NameService nameService) {
    this.host = address.host();
    this.isIpAddress = address.hasIpAddress();
    this.nameService = nameService;
  }

  void onResponse() {
    lastResponseNanos = System.nanoTime();
  }

  Resolution resolve() throws ConnectException {
    boolean isResponding = System.nanoTime() - lastResponseNanos < MAX_SILENCE_NANOS;
    if (isIpAddress || lastAddresses.isEmpty() || !isResponding) {
      lastAddresses = lookUp();
      return new Resolution(lastAddresses, false);
    }
    if (!lookup.isDone()) {
      return new Resolution(lastAddresses, true);
    }
    lookup = lookupThread.submit(this::lookUp);
    try {
      lastAddresses = lookup.get(MAX_LOOKUP_WAIT_MS, TimeUnit.MILLISECONDS);
      return new Resolution(lastAddresses, false);
    } catch (ExecutionException | TimeoutException e) {
      return new Resolution(lastAddresses, true);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Resolution(lastAddresses, true);
    }
  }

  private List<InetAddress> lookUp() throws ConnectException {
    try {
      return List.of(nameService.lookUp(host));
    } catch (UnknownHostException e) {
      throw new ConnectException("cannot resolve host " + host);
    }
  }
}
