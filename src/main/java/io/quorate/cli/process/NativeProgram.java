package io.quorate.cli.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongBinaryOperator;
import java.util.stream.IntStream;

/**
 * Executes a program with the {@link CallerState}. {@link ProcessBuilder} would close the caller's
 * descriptors and reset the signals that it ignores. Immutable.
 */
final class NativeProgram {
  private static final int ENOEXEC = 8;
  private static final int F_SETFD = 2;
  private static final int FD_CLOEXEC = 1;
  private static final int SIG_SETMASK = 2;
  private static final int POSIX_SPAWN_SETSIGDEF = 4;
  private static final int POSIX_SPAWN_SETSIGMASK = 8;

  /** ILL, TRAP, BUS, FPE, SEGV and CHLD, which the JVM must not ignore even briefly. */
  private static final Set<Integer> JVM_SIGNALS = Set.of(4, 5, 7, 8, 11, 17);

  /** Covers the descriptors that other threads open while the program starts. */
  private static final int DESCRIPTOR_MARGIN = 64;

  private final List<byte[]> arguments;
  private final List<byte[]> environment;

  NativeProgram(List<String> command, Map<String, String> variables, Charset charset)
      throws IOException {
    arguments = command.stream().map(word -> word.getBytes(charset)).toList();
    // ISO 8859-1 preserves inherited bytes in any encoding.
    var merged = new LinkedHashMap<String, String>();
    for (String entry : Files.readString(Path.of("/proc/self/environ"), ISO_8859_1).split("\0")) {
      int end = entry.indexOf('=');
      if (end > 0) {
        merged.put(entry.substring(0, end), entry.substring(end + 1));
      }
    }
    CallerState.restore(merged);
    variables.forEach(
        (name, value) -> merged.put(name, new String(value.getBytes(charset), ISO_8859_1)));
    environment =
        merged.entrySet().stream()
            .map(entry -> (entry.getKey() + "=" + entry.getValue()).getBytes(ISO_8859_1))
            .toList();
  }

  /** Starts the program as a child. */
  Process spawn() throws IOException {
    try (var memory = new NativeMemory()) {
      long attributes = Libc.address(memory.structure());
      Libc.call("posix_spawnattr_init", attributes);
      Libc.call(
          "posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
      Libc.call(
          "posix_spawnattr_setsigdefault",
          attributes,
          memory.signalSet(~CallerState.ignoredSignals()));
      Libc.call("posix_spawnattr_setsigmask", attributes, memory.signalSet(0));
      long actions = Libc.address(memory.structure());
      Libc.call("posix_spawn_file_actions_init", actions);
      try {
        jvmDescriptors().forEach(fd -> Libc.call("posix_spawn_file_actions_addclose", actions, fd));
        ByteBuffer pid = memory.structure();
        long envp = memory.strings(environment);
        execute(
            memory,
            (file, argv) ->
                Libc.call(
                    "posix_spawnp", Libc.address(pid), file, actions, attributes, argv, envp));
        return new NativeProcess(pid.getInt(0));
      } finally {
        Libc.call("posix_spawn_file_actions_destroy", actions);
      }
    }
  }

  /** Replaces this process with the program. Never returns normally. */
  void exec() throws IOException {
    try (var memory = new NativeMemory()) {
      jvmDescriptors().forEach(fd -> Libc.call("fcntl", fd, F_SETFD, FD_CLOEXEC));
      Libc.call("sigprocmask", SIG_SETMASK, memory.signalSet(0));
      long envp = memory.strings(environment);
      execute(
          memory,
          (file, argv) -> {
            Libc.call("execvpe", file, argv, envp);
            return Libc.errno();
          });
    }
  }

  /**
   * @param function takes the addresses of the file name and the arguments, and returns an error
   *     number
   */
  private void execute(NativeMemory memory, LongBinaryOperator function) throws IOException {
    long error = execute(memory, function, arguments);
    if (error == ENOEXEC) { // a script without "#!"
      var inShell = new ArrayList<byte[]>();
      List.of("/bin/sh", "-c", "exec \"$0\" \"$@\"")
          .forEach(word -> inShell.add(word.getBytes(US_ASCII)));
      inShell.addAll(arguments);
      error = execute(memory, function, inShell);
    }
    if (error != 0) {
      ByteBuffer text = memory.structure();
      Libc.call(
          "strncpy", Libc.address(text), Libc.callForPointer("strerror", error), text.capacity());
      throw new IOException(Charset.defaultCharset().decode(text).toString().trim());
    }
  }

  /** A program starts with a signal ignored only if this process ignores it at that moment. */
  private static long execute(
      NativeMemory memory, LongBinaryOperator function, List<byte[]> words) {
    long file = memory.string(words.getFirst());
    long argv = memory.strings(words);
    long ignored = CallerState.ignoredSignals();
    var savedActions = new HashMap<Integer, Long>();
    synchronized (Libc.SIGNAL_LOCK) {
      try {
        for (int signal = 1; signal <= Libc.MAX_SIGNAL; signal++) {
          if (((ignored >>> (signal - 1)) & 1) == 1 && !JVM_SIGNALS.contains(signal)) {
            long action = Libc.address(memory.structure());
            Libc.call("sigaction", signal, 0, action);
            savedActions.put(signal, action);
            Libc.call("signal", signal, Libc.SIG_IGN);
          }
        }
        return function.applyAsLong(file, argv);
      } finally {
        savedActions.forEach((signal, action) -> Libc.call("sigaction", signal, action));
      }
    }
  }

  private static IntStream jvmDescriptors() throws IOException {
    Set<Integer> inherited = CallerState.descriptors();
    try (var open = Files.list(Path.of("/proc/self/fd"))) {
      int highest =
          open.mapToInt(link -> Integer.parseInt(String.valueOf(link.getFileName())))
              .filter(fd -> !inherited.contains(fd))
              .max()
              .orElse(0);
      return IntStream.rangeClosed(0, highest + DESCRIPTOR_MARGIN)
          .filter(fd -> !inherited.contains(fd));
    }
  }
}
