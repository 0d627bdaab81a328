package io.quorate.server.limit;

import java.lang.instrument.Instrumentation;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.bytebuddy.agent.ByteBuddyAgent;
import org.jspecify.annotations.Nullable;

/**
 * Sums the JVM's sizes of reachable objects. Unlike a GC's figures, other threads do not affect it.
 */
final class RetainedHeap {
  private static final Instrumentation JVM = ByteBuddyAgent.install();

  private RetainedHeap() {}

  static long bytesOf(Object root) throws IllegalAccessException {
    Map<Class<?>, List<Field>> fields = new HashMap<>();
    Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
    List<@Nullable Object> pending = new ArrayList<>();
    pending.add(root);
    long bytes = 0;
    while (!pending.isEmpty()) {
      Object object = pending.removeLast();
      if (object == null
          || object instanceof Class
          || object instanceof Reference
          || !visited.add(object)) {
        continue;
      }
      bytes += JVM.getObjectSize(object);
      if (object instanceof Object[] elements) {
        Collections.addAll(pending, elements);
      }
      for (Field field : fields.computeIfAbsent(object.getClass(), RetainedHeap::referenceFields)) {
        pending.add(field.get(object));
      }
    }
    return bytes;
  }

  private static List<Field> referenceFields(Class<?> type) {
    var fields = new ArrayList<Field>();
    for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
      for (Field field : owner.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive()) {
          var opens = Map.of(owner.getPackageName(), Set.of(RetainedHeap.class.getModule()));
          JVM.redefineModule(owner.getModule(), Set.of(), Map.of(), opens, Set.of(), Map.of());
          field.setAccessible(true);
          fields.add(field);
        }
      }
    }
    return fields;
  }
}
