package io.quorate.server.discovery;

import static io.quorate.server.discovery.DrainState.ENDED;
import static io.quorate.server.discovery.DrainState.MAINTENANCE;
import static io.quorate.server.discovery.DrainState.OPERATOR_DRAINED;
import static io.quorate.server.discovery.DrainState.SELF_DRAINED;
import static io.quorate.server.discovery.DrainState.UNRECORDED;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ServicesConfiguration;
import io.quorate.server.discovery.DrainStateMachine.Recording;
import io.quorate.server.discovery.DrainStateMachine.Registrant;
import io.quorate.server.discovery.DrainStateMachine.Requester;
import io.quorate.server.discovery.DrainStateMachine.StatusChange;
import io.quorate.server.discovery.DrainStateMachine.StatusRequest;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DrainStateMachineTest {
  private static final ZPath PATH = ZPath.of("/a");
  private static final ServiceInstance INSTANCE =
      new ServiceInstance("a", new Host.Name("shop"), 80, false, Map.of(), true, 1);

  private enum Event {
    OPERATOR_ENABLES,
    OPERATOR_DRAINS,
    INSTANCE_ENABLES,
    INSTANCE_DRAINS,
    MAINTENANCE_BEGINS,
    MAINTENANCE_ENDS,
    PROCESS_RECONNECTS,
    NEW_PROCESS_STARTS,
    NEW_PROCESS_STARTS_DRAINED
  }

  private State state = State.initial(ClusterSettings.DEFAULT);
  private int processCount;

  @Test
  void everySequenceOfThreeEventsFollowsTheTable() {
    raiseLevel();
    register("first", false, true);

    explore("", 3);
  }

  @Test
  void processThatMissedTheEndOfItsDrainRegistersAsEnabled() {
    raiseLevel();
    register("first", false, false);
    send(Event.OPERATOR_ENABLES);

    register("first", true, false);

    assertThat(isEnabledInZnode()).isTrue();
  }

  @Test
  void earlierProcessInheritsOnlyAnOperatorsDrain() {
    raiseLevel();
    var earlier = new Registrant(Optional.of("earlier"), true, true);
    register("first", false, false);
    assertThat(machine().registersAsEnabled(earlier)).isTrue();

    send(Event.OPERATOR_DRAINS);

    assertThat(machine().registersAsEnabled(earlier)).isFalse();
  }

  @Test
  void registrationThatRacesWithADrainIsCorrected() {
    raiseLevel();
    register("first", false, true);
    send(Event.OPERATOR_DRAINS);
    var registrant = new Registrant(Optional.of("first"), true, true);
    put(registrant.process(), true);

    apply(machine().afterRegistration(registrant, true).orElseThrow());

    assertThat(isEnabledInZnode()).isFalse();
    assertThat(machine().afterRegistration(registrant, false)).isEmpty();
  }

  @Test
  void failingInstanceIsDrainedOnlyIfItsProcessIsKnown() {
    raiseLevel();
    var anonymous =
        new FailureReport(INSTANCE, Optional.empty(), false, OptionalLong.empty(), "", Acl.OPEN);
    var identified =
        new FailureReport(
            INSTANCE, Optional.of("first"), false, OptionalLong.empty(), "", Acl.OPEN);
    assertThat(machine().whyCannotSetStatusOfFailing(false, anonymous)).isPresent();
    assertThat(machine().whyCannotSetStatusOfFailing(false, identified)).isEmpty();

    apply(machine().setStatusOfFailing(Requester.OPERATOR, false, identified));
    register("first", false, true);

    assertThat(machine().current()).isEqualTo(OPERATOR_DRAINED);
    assertThat(isEnabledInZnode()).isFalse();
  }

  @Test
  void recordIsOptionalUntilItExists() {
    raiseLevel();
    put(Optional.empty(), false);
    assertThat(machine().recording()).isEqualTo(Recording.NOT_APPLICABLE);
    assertThat(machine().hasUnrecordedDrain()).isFalse();

    put(Optional.of("first"), false);
    assertThat(machine().recording()).isEqualTo(Recording.BEST_EFFORT);
    assertThat(machine().hasUnrecordedDrain()).isTrue();

    send(Event.OPERATOR_DRAINS);
    assertThat(machine().recording()).isEqualTo(Recording.REQUIRED);
    assertThat(machine().hasUnrecordedDrain()).isFalse();
  }

  private void explore(String history, int depth) {
    State start = state;
    DrainState from = machine().current();
    for (Event event : Event.values()) {
      state = start;
      String events = history + " " + event;
      send(event);
      DrainState to = machine().current();
      assertThat(to).as(events).isEqualTo(expected(from, event));
      assertThat(isEnabledInZnode()).as(events).isEqualTo(to == UNRECORDED || to == ENDED);
      assertThat(machine().isEnabledAfterEdit(true)).as(events).isEqualTo(to != MAINTENANCE);
      if (depth > 1) {
        explore(events, depth - 1);
      }
    }
  }

  private static DrainState expected(DrainState from, Event event) {
    if (from == MAINTENANCE) {
      return event == Event.MAINTENANCE_ENDS ? ENDED : MAINTENANCE;
    }
    return switch (event) {
      case OPERATOR_ENABLES, INSTANCE_ENABLES, MAINTENANCE_ENDS -> ENDED;
      case OPERATOR_DRAINS -> OPERATOR_DRAINED;
      case INSTANCE_DRAINS -> from == OPERATOR_DRAINED ? OPERATOR_DRAINED : SELF_DRAINED;
      case MAINTENANCE_BEGINS -> MAINTENANCE;
      case PROCESS_RECONNECTS -> from;
      case NEW_PROCESS_STARTS -> from == UNRECORDED ? UNRECORDED : ENDED;
      case NEW_PROCESS_STARTS_DRAINED -> SELF_DRAINED;
    };
  }

  private void send(Event event) {
    switch (event) {
      case OPERATOR_ENABLES -> request(new StatusRequest(Requester.OPERATOR, true, false));
      case OPERATOR_DRAINS -> request(new StatusRequest(Requester.OPERATOR, false, false));
      case INSTANCE_ENABLES -> request(new StatusRequest(Requester.INSTANCE, true, false));
      case INSTANCE_DRAINS -> request(new StatusRequest(Requester.INSTANCE, false, false));
      case MAINTENANCE_BEGINS -> request(new StatusRequest(Requester.OPERATOR, false, true));
      case MAINTENANCE_ENDS -> request(new StatusRequest(Requester.OPERATOR, true, true));
      case PROCESS_RECONNECTS -> register(InstanceCodec.process(node()).orElseThrow(), true, true);
      case NEW_PROCESS_STARTS -> register(newProcess(), false, true);
      case NEW_PROCESS_STARTS_DRAINED -> register(newProcess(), false, false);
    }
  }

  private String newProcess() {
    processCount++;
    return "process-" + processCount;
  }

  private void request(StatusRequest request) {
    DrainStateMachine drain = machine();
    boolean isOperatorsPlainEnable =
        request.equals(new StatusRequest(Requester.OPERATOR, true, false));
    assertThat(drain.rejects(request))
        .isEqualTo(isOperatorsPlainEnable && drain.current() == MAINTENANCE);
    if (drain.rejects(request)) {
      return;
    }
    StatusChange change = drain.changeFor(request);
    List<Command.Op> writes = InstanceCodec.setEnabled(PATH, node(), change.enables());
    apply(
        change.concernsMaintenance()
            ? drain.setMaintenance(
                change.enables(), new InstanceSnapshot(INSTANCE, Acl.OPEN), writes)
            : drain.setStatus(request.requester(), change.enables(), writes));
  }

  private void register(String process, boolean hasRegistered, boolean requestsEnabled) {
    var registrant = new Registrant(Optional.of(process), hasRegistered, requestsEnabled);
    boolean enabled = machine().registersAsEnabled(registrant);
    put(registrant.process(), enabled);
    if (machine().recordsRegistration(registrant)) {
      machine().afterRegistration(registrant, enabled).ifPresent(this::apply);
    }
  }

  private void put(Optional<String> process, boolean enabled) {
    apply(
        new Command.Put(
            PATH,
            InstanceCodec.encode(
                "shop",
                INSTANCE.withEnabled(enabled),
                process,
                false,
                ServicesConfiguration.Format.CURATOR),
            "application/json",
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
  }

  private void raiseLevel() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
  }

  private DrainStateMachine machine() {
    return new DrainStateMachine(state, PATH);
  }

  private Znode node() {
    return Objects.requireNonNull(state.find(PATH));
  }

  private boolean isEnabledInZnode() {
    return InstanceCodec.decode(PATH.name(), node()).orElseThrow().enabled();
  }

  private void apply(Command command) {
    var applied =
        StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(1));
    assertThat(applied.result().outcome().isRejection()).isFalse();
    state = applied.state();
  }
}
