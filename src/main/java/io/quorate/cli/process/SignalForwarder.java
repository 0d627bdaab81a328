package io.quorate.cli.process;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * Forwards this process's signals to a wrapped program while it is open. SIGTERM, SIGINT and the
 * stop signal shut the JVM down instead. A signal from the terminal is left to the program, which
 * has received it too. Thread-safe.
 */
public final class SignalForwarder implements AutoCloseable {
  /** The JVM itself uses USR2 only for profiling. */
  private static final List<String> HANDLED =
      List.of("INT", "HUP", "USR1", "USR2", "WINCH", "ALRM", "ABRT", "URG", "IO", "PWR");

  private final Supplier<Optional<Process>> program;
  private final int stopSignal;
  private final Map<Signal, SignalHandler> previousHandlers = new HashMap<>();
  private final Optional<ReservedSignals> reserved;
  private volatile Optional<GroupSignals> group = Optional.empty();

  /**
   * @param program returns the current process, and waits for one that is starting
   * @param stopsOnHangup whether SIGHUP shuts the JVM down too, unless the caller ignores it
   */
  public SignalForwarder(
      Supplier<Optional<Process>> program, int stopSignal, boolean stopsOnHangup) {
    this.program = program;
    this.stopSignal = stopSignal;
    boolean forwardsHangup = !stopsOnHangup || (CallerState.ignoredSignals() & 1) == 1;
    HANDLED.stream().filter(name -> forwardsHangup || !name.equals("HUP")).forEach(this::handle);
    reserved =
        CallerState.isRestorable()
            ? Optional.of(new ReservedSignals(this::receive))
            : Optional.empty();
    var numbers = new ArrayList<>(List.of(Signals.QUIT));
    previousHandlers.keySet().forEach(signal -> numbers.add(signal.getNumber()));
    group = GroupSignals.watch(numbers);
  }

  /** Whether Ctrl-C has been pressed at any time. */
  public boolean isInterrupted() {
    return group.filter(signals -> signals.hasEverReceived(Signals.INT)).isPresent();
  }

  private void handle(String name) {
    try {
      var signal = new Signal(name);
      SignalHandler handler = received -> receive(received.getNumber());
      SignalHandler previous = Signal.handle(signal, handler);
      previousHandlers.put(signal, previous);
      if (name.equals("HUP")
          && SignalHandler.SIG_IGN.equals(previous)
          && CallerState.isRestorable()) {
        // A program may handle SIGHUP under nohup, but the JVM does not replace SIG_IGN.
        Libc.call("signal", signal.getNumber(), Libc.address("getpid"));
        Signal.handle(signal, handler);
      }
    } catch (IllegalArgumentException e) {
      // This system has no such signal.
    }
  }

  private void receive(int signal) {
    if (hasGroupReceived(signal)
        && program.get().filter(SignalForwarder::sharesGroup).isPresent()) {
      return;
    }
    if (signal == Signals.INT || signal == stopSignal) {
      System.exit(128 + signal);
    }
    program.get().ifPresent(process -> Signals.send(process, signal));
  }

  private boolean hasGroupReceived(int signal) {
    return group.filter(signals -> signals.hasReceived(signal)).isPresent();
  }

  /** Programs such as {@code timeout} leave the group. One that has exited counts as a member. */
  private static boolean sharesGroup(Process process) {
    Optional<String> own = ProcStat.of(ProcessHandle.current().pid()).map(ProcStat::group);
    Optional<String> other = ProcStat.of(process.pid()).map(ProcStat::group);
    return other.isEmpty() || other.equals(own);
  }

  @Override
  public void close() {
    isInterrupted(); // records the response for a handler that has yet to run
    previousHandlers.forEach(Signal::handle);
    reserved.ifPresent(ReservedSignals::close);
    group.ifPresent(GroupSignals::close);
  }
}
