package io.quorate.spring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.cglib.proxy.Factory;
import org.springframework.core.CollectionFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A value at one point in time.
 *
 * @param contents a shallow copy of a map, a collection or a flag, and else the value
 */
record SavedValue(@Nullable Object reference, @Nullable Object contents) {
  static SavedValue of(@Nullable Object value) {
    return new SavedValue(
        value instanceof Factory p && p.getCallback(0) instanceof StagedContainer staged
            ? staged.target
            : value,
        switch (value) {
          case Map<?, ?> map -> new LinkedHashMap<>(map);
          case Collection<?> collection -> new ArrayList<>(collection);
          case AtomicBoolean flag -> flag.get();
          case null, default -> value;
        });
  }

  boolean isContainer() {
    return reference instanceof Map || reference instanceof Collection;
  }

  boolean matches(@Nullable Object value) {
    return Objects.equals(contents, of(value).contents);
  }

  /** Lists the value's elements and nested fields as they are now, for a deep comparison. */
  List<?> flatten() {
    var parts = new ArrayList<@Nullable Object>();
    try {
      flatten(contents, parts, Collections.newSetFromMap(new IdentityHashMap<>()));
    } catch (RuntimeException | LinkageError e) {
      parts.clear(); // a concurrent change or a missing optional class must not fail the binding
    }
    return parts;
  }

  private static void flatten(
      @Nullable Object value, List<@Nullable Object> parts, Set<Object> visited) {
    if (value == null || BeanUtils.isSimpleValueType(value.getClass()) || !visited.add(value)) {
      parts.add(value);
    } else if (value instanceof Map<?, ?> map) {
      parts.addAll(map.keySet());
      flatten(map.values(), parts, visited);
    } else if (value instanceof Collection<?> items) {
      parts.add(items.size());
      items.forEach(item -> flatten(item, parts, visited));
    } else if (value.getClass().isArray()) {
      flatten(Arrays.asList(ObjectUtils.toObjectArray(value)), parts, visited);
    } else {
      parts.add(value);
      ReflectionUtils.doWithFields(
          value.getClass(),
          field -> {
            Object part = field.get(value);
            if (of(part).isContainer() || DerivedValues.holdsNestedProperties(field)) {
              flatten(part, parts, visited);
            } else {
              parts.add(part);
            }
          },
          field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
    }
  }

  /** Returns a mutable copy of a map or collection, and any other value itself. */
  @Nullable Object copy(Class<?> type) {
    if (!isContainer()) {
      return reference;
    }
    Object copy =
        reference instanceof Map
            ? CollectionFactory.createApproximateMap(reference, 0)
            : CollectionFactory.createApproximateCollection(reference, 0);
    if ((copy instanceof TreeMap || copy instanceof TreeSet) && reference instanceof Cloneable) {
      var clone = ClassUtils.getMethod(reference.getClass(), "clone"); // keeps the comparator
      copy = ReflectionUtils.invokeMethod(clone, reference);
    } else if (ClassUtils.hasConstructor(reference.getClass())) {
      copy = BeanUtils.instantiateClass(reference.getClass());
    } else if (reference instanceof ConcurrentHashMap.KeySetView) {
      copy = ConcurrentHashMap.newKeySet();
    } else if (reference.getClass().getName().startsWith("java.util.Collections$Synchronized")) {
      copy =
          switch (copy) {
            case TreeMap<?, ?> map -> Collections.synchronizedNavigableMap(map);
            case TreeSet<?> set -> Collections.synchronizedNavigableSet(set);
            case Map<?, ?> map -> Collections.synchronizedMap(map);
            case Set<?> set -> Collections.synchronizedSet(set);
            default -> Collections.synchronizedList((List<?>) copy);
          };
    }
    copyInto(copy);
    return type.isInstance(copy) ? copy : reference;
  }

  /** Gives a map or collection the saved contents. Only a queue is cleared first. */
  @SuppressWarnings("unchecked") // the contents come from the same property
  void copyInto(@Nullable Object container) {
    if (container instanceof LinkedHashMap<?, ?> map
        && contents instanceof Map<?, ?> entries
        && !Arrays.equals(map.keySet().toArray(), entries.keySet().toArray())) {
      entries.forEach(((LinkedHashMap<Object, Object>) map)::putLast);
    }
    if (matches(container)) {
      return;
    } else if (container instanceof Map<?, ?> map && contents instanceof Map<?, ?> entries) {
      ((Map<Object, Object>) map).putAll(entries);
      map.keySet().retainAll(entries.keySet());
    } else if (container instanceof List<?> list && contents instanceof List<?> items) {
      if (list.size() == items.size()) {
        Collections.copy((List<Object>) list, items); // does not fail an iteration
      } else {
        ((List<Object>) list).addAll(items);
        list.subList(0, list.size() - items.size()).clear();
      }
    } else if (container instanceof Collection<?> set && contents instanceof List<?> items) {
      set.removeIf(item -> !(set instanceof Set)); // a queue would hold each item twice
      var all = (Collection<Object>) set;
      items.forEach(all instanceof LinkedHashSet<Object> ordered ? ordered::addLast : all::add);
      set.retainAll(new HashSet<>(items));
    }
  }
}
