package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import io.quorate.client.Registration;
import io.quorate.client.ServiceInstance;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an instance registered while its health check passes. One thread runs it, and any thread
 * may close it.
 *
 * <p>Each registration has its own client, and ends when that closes. The session then removes the
 * instance even after an outage or a write with an unknown outcome, and never removes a successor.
 */
final class CheckedRegistration {
  private static final int FAILURES_TO_DEREGISTER = 2;
  private static final Duration DRAIN_READ_TIMEOUT = Duration.ofSeconds(2);

  private final Quorate.Connection connection;
  private final String service;
  private final HealthCheck check;
  private final Consumer<String> log;
  private volatile boolean isClosed;
  private volatile boolean wasRegistered;

  // Confined to the running thread.
  private ServiceInstance instance;
  private @Nullable Registration registration;
  private int failureCount;
  private String lastStatus = "";

  // Guarded by this.
  private @Nullable Quorate client;

  CheckedRegistration(
      Quorate.Connection connection,
      String service,
      ServiceInstance instance,
      HealthCheck check,
      Consumer<String> log) {
    this.connection = connection;
    this.service = service;
    this.instance = instance;
    this.check = check;
    this.log = log;
  }

  /**
   * Runs until closed.
   *
   * @throws CliException if the cluster rejects the first registration
   */
  void run(long intervalMs) {
    while (!isClosed) {
      checkOnce();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(intervalMs));
    }
  }

  void checkOnce() {
    try {
      check.run();
    } catch (IOException | CliException e) {
      if (registration != null && ++failureCount >= FAILURES_TO_DEREGISTER) {
        instance = instance.withEnabled(isEnabled(registration));
        registration = null;
        closeClient();
      }
      if (registration == null) {
        report("is not registered, because its check fails: " + e.getMessage());
      }
      return;
    }
    failureCount = 0;
    if (registration == null) {
      register();
    }
  }

  private void register() {
    try {
      registration = client().register(service, instance);
      wasRegistered = true;
      report(
          "is registered: address=%s, port=%d, enabled=%b"
              .formatted(registration.instance().address(), instance.port(), instance.enabled()));
    } catch (QuorateException e) {
      closeClient();
      CliException failure = CliException.of(e);
      if (failure.isRejection() && !wasRegistered) {
        throw failure;
      }
      report("cannot be registered; retrying: " + failure.getMessage());
    }
  }

  /** Reads the instance, because the registration's watch may not have delivered a drain yet. */
  private boolean isEnabled(Registration current) {
    String target = CliClient.target("/services", "/" + service + "/" + instance.id());
    try {
      Quorate reader = client().withTimeout(DRAIN_READ_TIMEOUT);
      var response = new CliClient.Response(reader.send("GET", target, Map.of(), new byte[0]));
      return response.requireSuccess().json().path("enabled").asBoolean(true);
    } catch (QuorateException | CliException e) {
      return current.instance().enabled();
    }
  }

  private void report(String status) {
    if (!isClosed && !status.equals(lastStatus)) {
      lastStatus = status;
      log.accept(service + "/" + instance.id() + " " + status);
    }
  }

  private synchronized Quorate client() {
    if (isClosed) {
      throw CliException.failed("the registration is closed");
    }
    if (client == null) {
      client = connection.connectLater();
    }
    return client;
  }

  private synchronized void closeClient() {
    if (client != null) {
      client.close();
      client = null;
    }
  }

  boolean wasRegistered() {
    return wasRegistered;
  }

  /** Deregisters the instance and stops checking. Idempotent. */
  void close() {
    isClosed = true;
    closeClient();
    check.cancel();
  }
}
