package io.quorate.protocol.http;

import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;

/**
 * Base class for tests that share one {@link WebServer} per class and send requests over a raw
 * socket. Injected faults are cleared after each test.
 */
public abstract class WebServerTestBase {
  protected static WebServer server;

  @BeforeAll
  static void start() {
    server = WebServer.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @AfterEach
  void clearFaults() {
    server.replicator().setProposalOutcome(ProposalOutcome.COMMITTED);
    server.replicator().setQuorum(true);
    server.replicator().setDiskSpaceAvailable(true);
    server.member.resumeClock();
  }

  protected static RawHttpClient http() {
    return server.http();
  }
}
