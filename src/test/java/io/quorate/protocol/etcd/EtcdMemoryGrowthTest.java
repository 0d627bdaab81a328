package io.quorate.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.backup.BackupService;
import io.quorate.config.AuditLevel;
import io.quorate.migration.etcd.snapshot.EtcdExport;
import io.quorate.protocol.etcd.EtcdMemoryCases.Case;
import io.quorate.protocol.etcd.cluster.BackupSource;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.RateLimiter;
import io.quorate.server.overload.Work;
import io.quorate.testing.MemoryGrowth;
import io.quorate.testing.MemoryGrowth.Usage;
import io.quorate.testing.TestServer;
import java.io.FilterInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JSON gateway and its WebSockets call the same handlers as gRPC. */
class EtcdMemoryGrowthTest {
  private static final int SMALL_COUNT = 2_000;

  private record Measured(Case source, String request, Usage usage) {}

  @Test
  void everyMethodIsChargedForMemoryThatGrowsWithTheData(@TempDir Path directory) throws Exception {
    List<Measured> small = measureAll(SMALL_COUNT, directory, (index, usage) -> false);
    List<Measured> large =
        measureAll(
            MemoryGrowth.FACTOR * SMALL_COUNT,
            directory,
            (index, usage) -> deviation(small.get(index), usage).isEmpty());

    var faults = new ArrayList<String>();
    for (int i = 0; i < small.size(); i++) {
      Measured each = large.get(i);
      deviation(small.get(i), each.usage())
          .ifPresent(
              fault -> faults.add(each.source().method() + "(" + each.request() + "): " + fault));
    }
    assertThat(faults).isEmpty();
    assertThat(small)
        .extracting(each -> each.source().method())
        .as("the methods that have a case in EtcdMemoryCases")
        .hasSameElementsAs(RawGrpcClient.METHODS.keySet());
  }

  private static Optional<String> deviation(Measured small, Usage large) {
    return new MemoryGrowth(small.usage(), large).deviationFrom(small.source().growth());
  }

  private static List<Measured> measureAll(
      int count, Path directory, BiPredicate<Integer, Usage> passes) throws Exception {
    try (TestServer member = TestServer.start();
        EtcdTestServer server = serve(member, directory);
        var client = new RawGrpcClient(server.port())) {
      assertThat(server.methods()).hasSize(RawGrpcClient.METHODS.size());
      var results = new ArrayList<Measured>();
      for (Case each : new EtcdMemoryCases(client, count, count).all()) {
        int index = results.size();
        results.add(
            measure(
                each,
                server.port(),
                member.server.clientMemory(),
                usage -> passes.test(index, usage)));
      }
      return results;
    }
  }

  private static Measured measure(
      Case source, int port, ClientMemoryBudget budget, Predicate<Usage> passes) throws Exception {
    var requests = new ArrayList<String>();
    Usage usage =
        MemoryGrowth.measureUntil(
            passes,
            budget.memory()::takePeakBytes,
            () -> {
              requests.add(source.request().prepare());
              await().pollInSameThread().until(() -> budget.memory().takePeakBytes() == 0);
            },
            () -> {
              try (var client = new RawGrpcClient(port)) {
                RawGrpcClient.Response response =
                    client.call(source.method(), requests.getLast(), source.maxMessages());
                assertThat(response.status())
                    .as("%s: %s", source.method(), response.message())
                    .isEqualTo(source.status());
              }
            });
    return new Measured(source, requests.getLast(), usage);
  }

  private static EtcdTestServer serve(TestServer member, Path directory) throws IOException {
    var server =
        new EtcdTestServer(
            EtcdTestServer.anyPort(),
            Optional.empty(),
            member.server.clientMemory(),
            RateLimiter.NONE,
            AuditLevel.REFUSED,
            Optional.of(member.server.keys()),
            false);
    var backups = new BackupService(directory);
    server.backups =
        reader -> {
          try (Work work = member.server.clientMemory().memory().work().open("operator")) {
            return open(EtcdExport.create(member.coordinator().state(), backups, work));
          }
        };
    return server;
  }

  private static BackupSource.BackupStream open(BackupService.Backup backup) throws IOException {
    var content =
        new FilterInputStream(backup.openStream()) {
          @Override
          public void close() throws IOException {
            backup.close();
          }
        };
    return new BackupSource.BackupStream(content, backup.sizeBytes());
  }
}
