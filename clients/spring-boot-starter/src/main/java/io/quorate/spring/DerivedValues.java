package io.quorate.spring;

import java.beans.PropertyDescriptor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.ConcurrentModificationException;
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
 * {@code @PostConstruct} method derives from another property. They are undone before that method
 * runs again. Not thread-safe.
 */
final class DerivedValues {
  private final List<SavedField> properties = new ArrayList<>();

  /**
   * The boolean fields that are not properties. A change suggests that initialization runs only
   * once.
   */
  private final List<SavedField> flags = new ArrayList<>();

  private final List<Change> changes = new ArrayList<>();
  private final Predicate<Class<?>> isNeverReset;

  private record Change(SavedField before, SavedField after) {}

  private record SavedField(Object owner, Field field, SavedValue saved) {
    SavedField(Object owner, Field field) {
      this(owner, field, SavedValue.of(ReflectionUtils.getField(field, owner)));
    }

    boolean isUnchanged() {
      return saved.matches(ReflectionUtils.getField(field, owner));
    }

    void restore() {
      Object value = saved.restored();
      if (!Modifier.isFinal(field.getModifiers())) {
        ReflectionUtils.setField(field, owner, value);
      }
    }
  }

  DerivedValues(Predicate<Class<?>> isNeverReset) {
    this.isNeverReset = isNeverReset;
  }

  void beforeInitialization(Object bean) {
    try {
      save(bean, Collections.newSetFromMap(new IdentityHashMap<>()));
      ReflectionUtils.doWithFields(
          bean.getClass(),
          field -> flags.add(new SavedField(bean, field)),
          field ->
              (field.getType() == boolean.class || field.getType() == AtomicBoolean.class)
                  && properties.stream().noneMatch(property -> property.field().equals(field))
                  && field.trySetAccessible());
    } catch (RuntimeException | LinkageError e) {
      properties.clear(); // a class that cannot be introspected must still start
    }
  }

  void afterInitialization() {
    try {
      if (flags.stream().allMatch(SavedField::isUnchanged)) {
        properties.stream()
            .filter(before -> !before.isUnchanged())
            .forEach(
                before ->
                    changes.add(
                        new Change(before, new SavedField(before.owner(), before.field()))));
      }
    } catch (ConcurrentModificationException e) {
      changes.clear(); // the bean has started a thread that uses its properties
    }
    properties.clear();
    flags.clear();
  }

  /** Keeps a value that the application has changed since the initialization. */
  void undo() {
    afterInitialization(); // in case it failed
    for (Change change : changes) {
      try {
        if (change.after().isUnchanged()) {
          change.before().restore();
        }
      } catch (UnsupportedOperationException e) {
        // A read-only view follows the collection behind it.
      }
    }
    changes.clear();
  }

  /** Reads fields, because a getter such as {@code getConnection} has side effects. */
  private void save(Object owner, Set<Object> visited) {
    if (!visited.add(owner)) {
      return;
    }
    for (PropertyDescriptor property : BeanUtils.getPropertyDescriptors(owner.getClass())) {
      Field field = ReflectionUtils.findField(owner.getClass(), property.getName());
      if (field == null || Modifier.isStatic(field.getModifiers()) || !field.trySetAccessible()) {
        continue;
      }
      Object current = ReflectionUtils.getField(field, owner);
      if (isNeverReset.test(field.getType())
          || (current != null && isNeverReset.test(current.getClass()))) {
        continue;
      }
      SavedValue value = SavedValue.of(current);
      if (property.getWriteMethod() != null || value.isContainer()) {
        properties.add(new SavedField(owner, field, value));
      }
      if (value.reference() != null && holdsNestedProperties(field)) {
        save(value.reference(), visited);
      }
    }
  }

  static boolean holdsNestedProperties(Field field) {
    return field.isAnnotationPresent(NestedConfigurationProperty.class)
        || field.getType().getPackageName().equals(field.getDeclaringClass().getPackageName());
  }
}
