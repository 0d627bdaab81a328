package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import io.quorate.client.Registration;
import io.quorate.client.ServiceInstance;
import io.quorate.clients.PlayerProxy;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Runs random steps on the instances of one service, and checks after each that an instance is
 * listed exactly while it is alive, passing and not drained, at the address that was checked.
 *
 * <p>The member's clock must be paused, so that a session expires only by a step. Not thread-safe.
 */
final class RegistrationModel implements AutoCloseable {
  private static final int MAX_PROCESSES_PER_ID = 3;

  private enum Step {
    START,
    FAILED_START,
    EXIT,
    TOGGLE_CHECK,
    TOGGLE_DRAIN,
    TOGGLE_MAINTENANCE,
    TOGGLE_PARTITION,
    EXPIRE,
    EDIT,
    DELETE,
    CHANGE_MEMBER
  }

  private final WebServer server;
  private final String service;
  private final Supplier<Set<String>> dnsAddresses;
  private final Random random;
  private final List<Slot> slots = List.of(new Slot("a"), new Slot("b"));
  private final List<String> history = new ArrayList<>();
  private int processCount;

  /** The expected state of one instance ID. */
  private static final class Slot {
    final String id;
    final List<Claimant> claimants = new ArrayList<>();
    @Nullable Claimant holder;
    boolean isDrained;
    boolean isUnderMaintenance;

    /** The creation of the holder's znode, or 0 before it was read. A change would be a flap. */
    long czxid;

    Slot(String id) {
      this.id = id;
    }

    void setHolder(@Nullable Claimant claimant) {
      holder = claimant;
      czxid = 0;
    }

    void release(Claimant claimant) {
      if (claimant.equals(holder)) {
        setHolder(null);
      }
    }
  }

  /** A process that runs either the CLI's logic or the library's. */
  private final class Claimant {
    final Slot slot;
    final int number = ++processCount;
    final String address = "10.0." + number / 256 + "." + number % 256;

    /** Unique, so that it identifies the process's sessions. */
    final int sessionMs = 1_000 + number;

    final PlayerProxy network = new PlayerProxy(List.of(server.port, server.port));
    final Quorate.Connection connection =
        Quorate.to(network.addresses().toArray(String[]::new))
            .owner("model")
            .shortLived()
            .timeout(Waits.TIMEOUT)
            .session(Duration.ofMillis(sessionMs));
    @Nullable CheckedRegistration cli;
    @Nullable Quorate client;
    @Nullable Registration registration;
    volatile String lastStatus = "";
    volatile boolean isPassing = true;
    boolean hasRegistered;
    boolean wasReplaced;
    boolean isDeleted;
    boolean isPartitioned;

    Claimant(Slot slot) {
      this.slot = slot;
      slot.claimants.add(this);
    }

    void startCli() {
      HealthCheck check =
          checked -> {
            assertThat(checked).isEqualTo(address);
            if (!isPassing) {
              throw new IOException("failure of " + address);
            }
          };
      cli =
          new CheckedRegistration(
              connection,
              service,
              ServiceInstance.of(slot.id, address, 80),
              List.of(),
              check,
              line -> lastStatus = line.startsWith(service + "/") ? line : lastStatus);
    }

    void startLibrary() {
      Quorate connected = connection.connectLater();
      client = connected;
      registration =
          await()
              .ignoreException(QuorateException.class) // a slow machine may fail to open a session
              .until(
                  () -> connected.register(service, ServiceInstance.of(slot.id, address, 80)),
                  opened -> true);
    }

    void runCheck() {
      if (cli != null && !isPartitioned) {
        cli.checkOnce();
      }
    }

    boolean believesItIsRegistered() {
      runCheck();
      return registration != null
          ? registration.isRegistered()
          : lastStatus.contains("is registered");
    }

    boolean wantsListing() {
      return hasRegistered && isPassing && !isDeleted;
    }

    void stop() {
      Optional.ofNullable(cli).ifPresent(CheckedRegistration::close);
      Optional.ofNullable(client).ifPresent(Quorate::close);
      network.close();
    }

    @Override
    public String toString() {
      return slot.id + "@" + address + (cli == null ? " (library)" : " (CLI)");
    }
  }

  RegistrationModel(
      WebServer server, String service, Supplier<Set<String>> dnsAddresses, long seed) {
    this.server = server;
    this.service = service;
    this.dnsAddresses = dnsAddresses;
    this.random = new Random(seed);
  }

  List<String> history() {
    return history;
  }

  void run(int stepCount) {
    slots.forEach(this::start);
    for (int done = 0; done < stepCount; ) {
      Step step = Step.values()[random.nextInt(Step.values().length)];
      Slot slot = slots.get(random.nextInt(slots.size()));
      if (slot.claimants.isEmpty()) {
        start(slot);
      } else {
        Claimant claimant = slot.claimants.get(random.nextInt(slot.claimants.size()));
        if (!isPossible(step, slot, claimant)) {
          continue;
        }
        history.add(step + " " + claimant + ", holder=" + slot.holder);
        apply(step, slot, claimant);
      }
      verify();
      done++;
    }
    for (Slot slot : slots) {
      for (Claimant claimant : slot.claimants) {
        setPartitioned(claimant, false);
      }
    }
    history.add("heal all partitions");
    verify();
  }

  private static boolean isPossible(Step step, Slot slot, Claimant claimant) {
    boolean isHolder = claimant.equals(slot.holder);
    return switch (step) {
      case START, FAILED_START -> slot.claimants.size() < MAX_PROCESSES_PER_ID;
      case EXIT, TOGGLE_PARTITION, CHANGE_MEMBER -> true;
      // After a takeover, a late event may hide whether the process has noticed its deletion.
      case EXPIRE -> !claimant.isDeleted || !claimant.wasReplaced;
      case TOGGLE_CHECK -> claimant.cli != null && !claimant.isPartitioned;
      // A drain of a process that has yet to register would outlast its first registration.
      case TOGGLE_DRAIN ->
          slot.holder != null
              || (slot.claimants.stream()
                      .allMatch(each -> each.hasRegistered && !each.isPartitioned)
                  && !claimant.isPassing);
      case TOGGLE_MAINTENANCE -> slot.holder != null;
      case EDIT -> isHolder;
      // A process that misses the delete until its session has expired registers again.
      case DELETE -> isHolder && !claimant.isPartitioned;
    };
  }

  private void apply(Step step, Slot slot, Claimant claimant) {
    String resource = "/services/" + service + "/" + slot.id;
    switch (step) {
      case START -> start(slot);
      case FAILED_START -> exit(start(slot));
      case EXIT -> exit(claimant);
      case TOGGLE_CHECK -> toggleCheck(claimant);
      case TOGGLE_DRAIN -> {
        assertThat(patch(resource, slot.isDrained)).isEqualTo(slot.isUnderMaintenance ? 409 : 200);
        slot.isDrained = slot.isUnderMaintenance || !slot.isDrained;
      }
      case TOGGLE_MAINTENANCE -> {
        assertThat(patch(resource + "?maintenance=true", slot.isUnderMaintenance)).isEqualTo(200);
        slot.isUnderMaintenance = !slot.isUnderMaintenance;
        slot.isDrained = slot.isUnderMaintenance;
      }
      case TOGGLE_PARTITION -> setPartitioned(claimant, !claimant.isPartitioned);
      case EXPIRE -> expire(claimant);
      case EDIT -> {
        String body = "{\"port\":80,\"metadata\":{\"step\":\"" + history.size() + "\"}}";
        assertThat(http().put(resource, body).status()).isEqualTo(200);
        slot.isDrained = slot.isUnderMaintenance;
      }
      case DELETE -> {
        await().until(claimant::believesItIsRegistered);
        assertThat(http().delete(resource).status()).isEqualTo(204);
        claimant.isDeleted = true;
        slot.release(claimant);
        await().until(() -> !claimant.believesItIsRegistered());
      }
      case CHANGE_MEMBER -> changeMember();
    }
  }

  private int patch(String target, boolean enabled) {
    byte[] body = ("{\"enabled\":" + enabled + "}").getBytes(StandardCharsets.UTF_8);
    return http().send("PATCH", target, body).status();
  }

  private Claimant start(Slot slot) {
    var claimant = new Claimant(slot);
    if (random.nextInt(3) == 0) {
      claimant.startLibrary();
    } else {
      claimant.isPassing = random.nextInt(4) > 0;
      claimant.startCli();
    }
    history.add("started " + claimant + ", passing=" + claimant.isPassing);
    if (claimant.isPassing) {
      awaitFirstRegistration(claimant);
    }
    return claimant;
  }

  private void awaitFirstRegistration(Claimant claimant) {
    await().until(claimant::believesItIsRegistered);
    claimant.slot.claimants.forEach(other -> other.wasReplaced |= other.hasRegistered);
    claimant.hasRegistered = true;
    claimant.slot.setHolder(claimant);
    claimant.slot.isDrained = claimant.slot.isUnderMaintenance;
  }

  private void toggleCheck(Claimant claimant) {
    claimant.isPassing = !claimant.isPassing;
    claimant.runCheck();
    if (!claimant.isPassing) {
      claimant.runCheck();
      claimant.isDeleted = false;
      claimant.slot.release(claimant);
    } else if (!claimant.hasRegistered) {
      awaitFirstRegistration(claimant);
    }
  }

  /** A partitioned process cannot close its session, as after {@code kill -9}. */
  private void exit(Claimant claimant) {
    claimant.stop();
    claimant.slot.claimants.remove(claimant);
    expire(claimant);
  }

  private void expire(Claimant claimant) {
    var sessions = server.member.coordinator().state().sessions().cursor();
    while (sessions.next()) {
      assertThat(sessions.value().timeoutMs()).as("an unadjusted timeout").isBetween(1_001, 1_999);
      if (sessions.value().timeoutMs() == claimant.sessionMs) {
        server.member.submit(new Command.CloseSession(sessions.key()));
      }
    }
    claimant.slot.release(claimant);
  }

  private static void setPartitioned(Claimant claimant, boolean isPartitioned) {
    claimant.isPartitioned = isPartitioned;
    claimant.network.setCondition(
        isPartitioned ? PlayerProxy.Condition.DISCONNECTED : PlayerProxy.Condition.HEALTHY);
  }

  /** The leader changes, and all connections break, so that the clients fail over. */
  private void changeMember() {
    server.replicator().loseLeader();
    for (Slot slot : slots) {
      for (Claimant claimant : slot.claimants) {
        claimant.network.setCondition(PlayerProxy.Condition.DISCONNECTED);
        setPartitioned(claimant, claimant.isPartitioned);
      }
    }
    server.replicator().setLeading(true);
  }

  private void verify() {
    await()
        .untilAsserted(
            () -> {
              slots.forEach(slot -> slot.claimants.forEach(Claimant::runCheck));
              slots.forEach(this::verifyHolder);
              verifyListings();
            });
  }

  /** Any claimant may get a free ID, even by a request that it sent just before its partition. */
  private void verifyHolder(Slot slot) {
    Znode node =
        server.member.coordinator().state().find(ZPath.of("/services/" + service + "/" + slot.id));
    if (node == null) {
      assertThat(slot.holder).as("missing holder").isNull();
      assertThat(slot.claimants).noneMatch(each -> each.wantsListing() && !each.isPartitioned);
      return;
    }
    String data = new String(node.data().orElseThrow().toArray(), StandardCharsets.UTF_8);
    Predicate<Claimant> isPublished = claimant -> data.contains('"' + claimant.address + '"');
    if (slot.holder == null) {
      slot.setHolder(
          slot.claimants.stream()
              .filter(isPublished.and(Claimant::wantsListing))
              .findFirst()
              .orElseThrow(() -> new AssertionError("no passing process has published " + data)));
    }
    assertThat(slot.holder).as(data).matches(isPublished);
    if (slot.czxid == 0) {
      slot.czxid = node.czxid();
    }
    assertThat(node.czxid()).as("czxid of %s", slot.holder).isEqualTo(slot.czxid);
  }

  private void verifyListings() {
    var expected = new ArrayList<String>();
    JsonNode health = http().get("/services/" + service + "?view=health").json().path("instances");
    for (Slot slot : slots) {
      Optional<JsonNode> entry =
          health.valueStream().filter(each -> each.path("id").asString().equals(slot.id)).findAny();
      String status = entry.map(each -> each.path("status").asString()).orElse("absent");
      if (slot.holder != null) {
        assertThat(status).as(slot.id).isEqualTo(slot.isDrained ? "drained" : "passing");
        if (!slot.isDrained) {
          expected.add(slot.holder.address);
        }
      } else if (slot.claimants.stream().anyMatch(each -> !each.isPassing && !each.isPartitioned)) {
        // A process that has yet to register will end the drain. The latest report is shown.
        if (slot.isUnderMaintenance) {
          assertThat(status).as(slot.id).isEqualTo("drained");
        } else if (!slot.isDrained
            || slot.claimants.stream().noneMatch(each -> each.hasRegistered)) {
          assertThat(status).as(slot.id).isEqualTo("failing");
        } else if (slot.claimants.stream().allMatch(each -> each.hasRegistered)) {
          assertThat(status).as(slot.id).isEqualTo("drained");
        } else {
          assertThat(status).as(slot.id).isIn("drained", "failing");
        }
        assertThat(entry.orElseThrow().path("output").asString()).startsWith("failure of 10.0.");
      } else if (slot.claimants.isEmpty()) {
        assertThat(status).as(slot.id).isEqualTo(slot.isUnderMaintenance ? "drained" : "absent");
        entry.ifPresent(each -> assertThat(each.path("absent").asBoolean(false)).isTrue());
      }
    }
    Set<String> listed =
        http()
            .get("/services/" + service)
            .json()
            .path("instances")
            .valueStream()
            .map(instance -> instance.path("address").asString())
            .collect(Collectors.toSet());
    assertThat(listed).as("HTTP").containsExactlyInAnyOrderElementsOf(expected);
    assertThat(dnsAddresses.get()).as("DNS").containsExactlyInAnyOrderElementsOf(expected);
  }

  private RawHttpClient http() {
    return server.http().with("Content-Type", "application/json");
  }

  @Override
  public void close() {
    slots.forEach(slot -> slot.claimants.forEach(Claimant::stop));
  }
}
