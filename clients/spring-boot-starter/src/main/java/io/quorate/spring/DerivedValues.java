package io.quorate.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.util.ReflectionUtils;

/**
 * The properties that a bean's initialization changed, such as a default that a
 * {@code @PostConstruct} method derives from another property. Not thread-safe.
 *
 * <p>After a change outside the bean's prefix, a derived collection or map is kept if the
 * initialization does not write to it and the bean has no injected inputs: beans, {@code @Value}
 * members or an {@code Aware} interface. Another derived property is reset if it has a non-null
 * default, changes on every run, or the bean has such inputs.
 */
final class DerivedValues {
  private final List<SavedField> properties = new ArrayList<>();

  /** Boolean fields that are not properties. A change suggests a one-time initialization. */
  private final List<SavedField> flags = new ArrayList<>();

  private final List<Change> changes = new ArrayList<>();
  private final Predicate<Class<?>> isNeverReset;

  private final List<Staged> staged = new ArrayList<>();

  /** The fields that were not reset and changed again in this rebind. */
  private final List<Field> drifts = new ArrayList<>();

  private final Set<Field> nonIdempotent = new HashSet<>();

  private record Change(SavedField before, SavedField after) {}

  private record Staged(Change change, StagedContainer container, boolean hasNewInputs) {
    boolean isInstalled() {
      return change.before.read() == container.proxy;
    }

    boolean isFilled() {
      return !change.before.saved.matches(container.copy);
    }
  }

  private record SavedField(Object owner, Field field, boolean hasSetter, SavedValue saved) {
    SavedField(Object owner, Field field, boolean hasSetter) {
      this(owner, field, hasSetter, SavedValue.of(ReflectionUtils.getField(field, owner)));
    }

    boolean isSameField(SavedField other) {
      return owner == other.owner && field.equals(other.field);
    }

    boolean isUnchanged() {
      return saved.matches(read());
    }

    Object read() {
      return ReflectionUtils.getField(field, owner);
    }

    void restore() {
      try {
        saved.copyInto(saved.reference());
        if (!Modifier.isFinal(field.getModifiers())) {
          ReflectionUtils.setField(field, owner, saved.reference());
        }
      } catch (UnsupportedOperationException e) {
        // A read-only view follows the collection behind it.
      }
    }
  }

  DerivedValues(Predicate<Class<?>> isNeverReset) {
    this.isNeverReset = isNeverReset;
  }

  void beforeInitialization(Object bean) {
    staged.stream().filter(each -> !each.isInstalled()).forEach(each -> finish(each, false));
    staged.removeIf(each -> !each.isInstalled()); // a setter replaced it
    try {
      changes.removeIf(change -> !change.after().isUnchanged());
      save(bean, Collections.newSetFromMap(new IdentityHashMap<>()));
      changes.removeIf(old -> properties.stream().noneMatch(old.after()::isSameField));
      ReflectionUtils.doWithFields(
          bean.getClass(),
          field -> flags.add(new SavedField(bean, field, false)),
          field ->
              (field.getType() == boolean.class || field.getType() == AtomicBoolean.class)
                  && properties.stream().noneMatch(property -> property.field().equals(field))
                  && field.trySetAccessible());
    } catch (RuntimeException | LinkageError e) {
      properties.clear(); // a class that cannot be introspected must still start
    }
  }

  void afterInitialization(boolean succeeded) {
    // An unfilled copy goes first, because its target may be a view of a filled one.
    staged.sort(Comparator.comparing(Staged::isFilled));
    for (; !staged.isEmpty(); staged.removeFirst()) {
      finish(staged.getFirst(), succeeded);
    }
    try {
      if (flags.stream().allMatch(SavedField::isUnchanged)) {
        properties.stream().filter(before -> !before.isUnchanged()).forEach(this::record);
      }
    } catch (ConcurrentModificationException e) {
      changes.clear(); // the bean has started a thread that uses its properties
    }
    properties.clear();
    flags.clear();
  }

  /** Requests lock the proxy. Locking the live container as well could deadlock with them. */
  private void finish(Staged next, boolean succeeded) {
    SavedField before = next.change.before;
    boolean isDerived = next.container.isWritten || next.isFilled() || !next.isInstalled();
    boolean publishes = succeeded && (isDerived || next.hasNewInputs);
    synchronized (next.container.proxy) {
      Object value = next.container.close(publishes);
      if (next.isInstalled()) {
        ReflectionUtils.setField(before.field, before.owner, value);
        if (!publishes) {
          properties.removeIf(before::isSameField);
          changes.add(next.change);
        }
      }
    }
  }

  private void record(SavedField before) {
    var first = changes.stream().map(Change::before).filter(before::isSameField).findAny();
    if (first.isPresent()) {
      (drifts.contains(before.field) ? nonIdempotent : drifts).add(before.field);
    }
    changes.removeIf(change -> before.isSameField(change.before()));
    var after = new SavedField(before.owner, before.field, before.hasSetter);
    changes.add(new Change(first.orElse(before), after));
  }

  /**
   * Runs a lifecycle that calls {@link #undo}. If a value that was not reset changes, a second run
   * tells a new input from a value that compounds, and a third derives the latter from its default.
   */
  void repeat(Runnable lifecycle) {
    drifts.clear();
    int known;
    do {
      known = drifts.size() + nonIdempotent.size();
      try {
        lifecycle.run();
      } finally {
        afterInitialization(false); // has no effect after a success
      }
    } while (drifts.size() + nonIdempotent.size() > known);
  }

  /** Stages containers, and resets all other values or those that may compound. */
  void undo(boolean all) {
    changes.removeIf(change -> !change.after().isUnchanged() || stage(change, all));
    changes.removeIf(c -> !c.before.hasSetter && c.before.saved.reference() != c.before.read());
    for (Change change : List.copyOf(changes)) {
      SavedValue initial = change.before().saved();
      boolean hasDefault = initial.reference() != null && !initial.isContainer();
      if (all || hasDefault || nonIdempotent.contains(change.before.field)) {
        change.before().restore();
        changes.remove(change);
      }
    }
  }

  private boolean stage(Change change, boolean hasNewInputs) {
    SavedField before = change.before();
    Object target = before.saved.reference();
    Object live = change.after.saved.reference();
    try {
      Object copy = before.saved.copy(before.field.getType());
      if (copy == target
          || !change.after.saved.isContainer()
          || !before.field.getType().getName().startsWith("java.util.")
          || target.getClass().getName().matches(".*(Unmodifiable.*|Queue)")) {
        return false;
      }
      var container = new StagedContainer(target, copy, live, before.field.getType());
      synchronized (live) { // waits for a request that has locked the field
        ReflectionUtils.setField(before.field, before.owner, container.proxy);
      }
      return staged.add(new Staged(change, container, hasNewInputs));
    } catch (RuntimeException | LinkageError e) {
      return false; // such as an EnumSet, or the field of a record
    }
  }

  /** Reads fields, because a getter such as {@code getConnection} has side effects. */
  private void save(Object owner, Set<Object> visited) {
    if (!visited.add(owner)) {
      return;
    }
    for (var property : BeanUtils.getPropertyDescriptors(owner.getClass())) {
      Field field = ReflectionUtils.findField(owner.getClass(), property.getName());
      if (field == null || Modifier.isStatic(field.getModifiers()) || !field.trySetAccessible()) {
        continue;
      }
      Object current = ReflectionUtils.getField(field, owner);
      if (isNeverReset.test(field.getType())
          || (current != null && isNeverReset.test(current.getClass()))) {
        continue;
      }
      var value = new SavedField(owner, field, property.getWriteMethod() != null);
      if (value.hasSetter() || value.saved().isContainer()) {
        properties.add(value);
      }
      if (current != null && holdsNestedProperties(field)) {
        save(current, visited);
      }
    }
  }

  static boolean holdsNestedProperties(Field field) {
    return field.isAnnotationPresent(NestedConfigurationProperty.class)
        || field.getType().getPackageName().equals(field.getDeclaringClass().getPackageName());
  }
}
