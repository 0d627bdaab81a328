package io.quorate.spring;

import java.lang.invoke.VarHandle;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.cglib.core.SpringNamingPolicy;
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.InvocationHandler;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Gives the rebinding thread a copy of a map or collection, and other threads the live one. */
final class StagedContainer implements InvocationHandler {
  private static final Pattern WRITE = Pattern.compile("add|put|set|re[mpt]|clear|compute|merge");

  final Object target;
  final Object copy;
  final Object proxy;
  boolean isWritten; // by the rebinding thread
  private final Queue<Runnable> writes = new ConcurrentLinkedQueue<>();
  private volatile @Nullable Thread rebinder = Thread.currentThread();
  private volatile Object live;

  StagedContainer(Object target, Object copy, Object live, Class<?> type) {
    this.target = target;
    this.copy = copy;
    this.live = live;
    var enhancer = new Enhancer();
    enhancer.setSuperclass(type);
    enhancer.setInterfaces(ClassUtils.getAllInterfaces(copy));
    enhancer.setContextClass(getClass()); // java.util is closed to new classes
    enhancer.setClassLoader(getClass().getClassLoader());
    enhancer.setNamingPolicy(
        (prefix, source, key, taken) ->
            SpringNamingPolicy.INSTANCE.getClassName(getClass().getName(), source, key, taken));
    enhancer.setCallback(this);
    this.proxy = enhancer.create();
    VarHandle.releaseFence(); // its field may not be volatile
  }

  @Override
  @SuppressWarnings("unchecked") // only maps compute and merge
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
    boolean isWrite = WRITE.matcher(method.getName()).lookingAt();
    if (Thread.currentThread() == rebinder) {
      isWritten |= isWrite;
      return ReflectionUtils.invokeMethod(method, copy, arguments);
    }
    Object result = ReflectionUtils.invokeMethod(method, live, arguments);
    if (!isWrite || rebinder == null || live != target) { // initialization replaces the live one
      return result;
    } else if (method.getName().matches("compute.*|merge")) {
      writes.add(() -> ((Map<Object, Object>) copy).compute(arguments[0], (k, v) -> result));
    } else {
      writes.add(() -> ReflectionUtils.invokeMethod(method, copy, arguments));
    }
    return result;
  }

  /** The proxy keeps forwarding afterwards, because initialization may have stored it. */
  Object close(boolean publishes) {
    rebinder = null;
    if (publishes) {
      for (Runnable write : writes) {
        try {
          write.run();
        } catch (IndexOutOfBoundsException | NoSuchElementException e) {
          // The element is not in the new contents.
        }
      }
      SavedValue.of(copy).copyInto(target);
      live = target;
    }
    return live;
  }
}
