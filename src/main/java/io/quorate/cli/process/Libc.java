package io.quorate.cli.process;

import java.lang.invoke.MethodHandle;
import java.lang.reflect.Array;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Calls the C library of Linux on x86-64 and AArch64. Thread-safe.
 *
 * <p>Both pass 6 integers or pointers in registers, so one method handle serves all functions. It
 * is built by reflection, because {@code java.lang.foreign} is a preview API in Java 21.
 */
public final class Libc {
  static final long SIG_IGN = 1;
  static final int MAX_SIGNAL = 64;

  /** Held while signal actions are changed, or a new process inherits them. */
  static final Object SIGNAL_LOCK = new Object();

  private static final int ARGUMENT_COUNT = 6;
  private static final Object LINKER = invoke("Linker", "nativeLinker", null);
  private static final MethodHandle DOWNCALL = link();
  private static final Map<String, Object> SYMBOLS = new ConcurrentHashMap<>();
  private static final ThreadLocal<CallState> STATE = ThreadLocal.withInitial(CallState::allocate);

  private record CallState(ByteBuffer buffer, Object segment) {
    static CallState allocate() {
      ByteBuffer buffer = ByteBuffer.allocateDirect(Long.BYTES).order(ByteOrder.nativeOrder());
      return new CallState(buffer, invoke("MemorySegment", "ofBuffer", null, buffer));
    }
  }

  private Libc() {}

  /** Calls a function that returns an {@code int}. */
  public static int call(String function, long... arguments) {
    return (int) callForPointer(function, arguments);
  }

  static long callForPointer(String function, long... arguments) {
    long[] a = Arrays.copyOf(arguments, ARGUMENT_COUNT);
    Object state = STATE.get().segment();
    try {
      return (long)
          DOWNCALL.invokeExact(symbol(function), state, a[0], a[1], a[2], a[3], a[4], a[5]);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + function, e);
    }
  }

  /** Returns the error number of this thread's last call. */
  static int errno() {
    return STATE.get().buffer().getInt(0);
  }

  static long address(String function) {
    return (long) invoke("MemorySegment", "address", symbol(function));
  }

  static long address(Buffer direct) {
    return (long)
        invoke("MemorySegment", "address", invoke("MemorySegment", "ofBuffer", null, direct));
  }

  private static Object symbol(String function) {
    return SYMBOLS.computeIfAbsent(
        function,
        name -> {
          Object lookup = invoke("Linker", "defaultLookup", LINKER);
          return ((Optional<?>) invoke("SymbolLookup", "find", lookup, name)).orElseThrow();
        });
  }

  private static MethodHandle link() {
    try {
      Object word = type("ValueLayout").getField("JAVA_LONG").get(null);
      Object descriptor =
          invoke(
              "FunctionDescriptor", "of", null, word, repeat("MemoryLayout", word, ARGUMENT_COUNT));
      Object errno =
          invoke("Linker$Option", "captureCallState", null, (Object) new String[] {"errno"});
      var handle =
          (MethodHandle)
              invoke(
                  "Linker",
                  "downcallHandle",
                  LINKER,
                  descriptor,
                  repeat("Linker$Option", errno, 1));
      return handle.asType(handle.type().erase());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot link the C library", e);
    }
  }

  private static Object repeat(String type, Object element, int count)
      throws ClassNotFoundException {
    var array = (Object[]) Array.newInstance(type(type), count);
    Arrays.fill(array, element);
    return array;
  }

  private static Object invoke(
      String type, String name, @Nullable Object target, Object... arguments) {
    try {
      for (var method : type(type).getMethods()) {
        if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
          return method.invoke(target, arguments);
        }
      }
      throw new NoSuchMethodException(name);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + type + "." + name, e);
    }
  }

  private static Class<?> type(String name) throws ClassNotFoundException {
    return Class.forName("java.lang.foreign." + name);
  }
}
