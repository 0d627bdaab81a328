package io.quorate.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.CollectionFactory;
import org.springframework.util.ReflectionUtils;

/** A JavaBean property, with the value that it had before it was first bound. Not thread-safe. */
final class BoundProperty {
  private static final Log LOG = LogFactory.getLog(BoundProperty.class);

  private final ConfigurationPropertyName name;
  private Object owner;
  private Bindable<?> target;

  /** Null until it is needed, and if the property is unreadable. */
  private @Nullable SavedValue original;

  /** The flattened value at the last lifecycle step. Null during a binding. */
  private @Nullable List<?> snapshot;

  private boolean isChangedByCode;
  private boolean areContentsChangedByInitialization;

  /** Whether the value is a nested bean whose properties are tracked separately. */
  private boolean isNested;

  /** Whether the owner holds a configured value, or is about to. */
  private boolean isBound;

  /** The value that the binder last got from {@link #existingValue} in the current binding. */
  private @Nullable Object existing;

  /** Whether the current binding has its result. Validation reads the value after that. */
  private boolean isFinished;

  BoundProperty(ConfigurationPropertyName name, Object owner, Bindable<?> target) {
    this.name = name;
    this.owner = owner;
    this.target = target;
  }

  /** Begins a binding. The application may have replaced a nested owner since the last one. */
  void start(Object owner, Bindable<?> target) {
    this.owner = owner;
    this.target = target;
    existing = null;
    isFinished = false;
  }

  /** Returns the value into which the binder merges, without the results of earlier bindings. */
  @Nullable Object existingValue() {
    existing = read();
    if (!isBound && original == null) {
      original = SavedValue.of(existing);
    } else if (isBound && original != null && !isFinished) {
      if (original.reference() == null && setter().isPresent()) {
        existing = null;
      } else if (original.contents() instanceof Map<?, ?> entries) {
        existing = copyOf(entries);
      }
    }
    return existing;
  }

  /** Returns the object whose properties the binder sets, unless the binder creates it. */
  @Nullable Object nestedBean() {
    return existing == null
            || existing instanceof Map
            || existing instanceof Collection
            || existing instanceof Record
            || existing.getClass().isArray()
        ? null
        : existing;
  }

  /** Precedes the call of the setter. */
  void onBound(Object result) {
    if (!isBound && original == null) {
      original = save();
    } else if (isBound
        && result instanceof Map
        && target.getValue() != null
        && setter().isEmpty()) {
      SavedValue.of(result).copyInto(read());
    }
    isBound = true;
    isFinished = true;
    isChangedByCode = false;
    isNested = result == nestedBean();
  }

  void beforeInitialization() {
    updateSnapshot();
  }

  void onInitialized() {
    boolean hasContents = snapshot != null && snapshot.size() > 1;
    areContentsChangedByInitialization = updateSnapshot() && hasContents && !isChangedByCode;
  }

  void beforeRebind() {
    isChangedByCode |= updateSnapshot();
  }

  /** Returns true if code has changed the value, and no lifecycle method needs a new one. */
  boolean onDestroyed() {
    boolean isChangedByDestruction = updateSnapshot();
    snapshot = null;
    return isChangedByCode && !isChangedByDestruction && !areContentsChangedByInitialization;
  }

  /** Returns true if the value differs from the previous snapshot. */
  private boolean updateSnapshot() {
    List<?> previous = snapshot;
    SavedValue saved = save();
    snapshot = saved == null ? List.of() : isNested ? List.of(saved) : saved.flatten();
    return previous != null && !previous.equals(snapshot);
  }

  void restore() {
    try {
      Optional<Method> setter = setter();
      if (original == null) {
        warnNotRestored("it has no getter");
      } else if (setter.isPresent()) {
        write(setter.get(), original);
      } else if (original.isContainer()) {
        original.copyInto(read());
      }
    } catch (RuntimeException e) {
      warnNotRestored(e.getClass().getSimpleName());
    }
  }

  private void write(Method setter, SavedValue saved) {
    // A getter may have returned a read-only view, which only a copy can stand in for.
    Object value =
        switch (saved.contents()) {
          case Map<?, ?> entries -> copyOf(entries);
          case Collection<?> items -> copyOf(items);
          case null, default -> saved.reference();
        };
    try {
      ReflectionUtils.makeAccessible(setter);
      ReflectionUtils.invokeMethod(setter, owner, value);
    } catch (RuntimeException e) { // many setters reject the initial null
      ReflectionUtils.setField(field().orElseThrow(() -> e), owner, value);
    }
  }

  private Map<Object, Object> copyOf(Map<?, ?> entries) {
    Object model = Objects.requireNonNull(original).reference();
    Map<Object, Object> copy =
        model instanceof ConcurrentHashMap
            ? new ConcurrentHashMap<>()
            : CollectionFactory.createApproximateMap(model, entries.size());
    if (!type().isInstance(copy)) {
      copy = CollectionFactory.createMap(model.getClass(), entries.size());
    }
    copy.putAll(entries);
    return copy;
  }

  private Collection<Object> copyOf(Collection<?> items) {
    Object model = Objects.requireNonNull(original).reference();
    Collection<Object> copy = CollectionFactory.createApproximateCollection(model, items.size());
    if (!type().isInstance(copy)) {
      copy = CollectionFactory.createCollection(model.getClass(), items.size());
    }
    copy.addAll(items);
    return copy;
  }

  private @Nullable Object read() {
    return Objects.requireNonNull(target.getValue()).get();
  }

  /** An unset field takes priority over its getter, which may compute a fallback. */
  private @Nullable SavedValue save() {
    try {
      Optional<SavedValue> stored =
          field().map(field -> SavedValue.of(ReflectionUtils.getField(field, owner)));
      boolean isUnset = stored.isPresent() && stored.get().reference() == null;
      return isUnset || target.getValue() == null ? stored.orElse(null) : SavedValue.of(read());
    } catch (RuntimeException e) {
      return null; // a getter that fails before initialization must not fail the binding
    }
  }

  private Optional<Method> setter() {
    String property = field().map(Field::getName).orElse("");
    return Arrays.stream(ReflectionUtils.getAllDeclaredMethods(owner.getClass()))
        .filter(method -> method.getName().startsWith("set") && method.getParameterCount() == 1)
        .filter(
            method ->
                (method.getModifiers() & (Modifier.PRIVATE | Modifier.PROTECTED | Modifier.STATIC))
                    == 0)
        .filter(
            method ->
                hasName(method.getName().substring(3))
                    || method.getName().equalsIgnoreCase("set" + property))
        .filter(method -> method.getParameterTypes()[0].isAssignableFrom(type()))
        .findFirst();
  }

  private Optional<Field> field() {
    var fields = new ArrayList<Field>();
    ReflectionUtils.doWithFields(
        owner.getClass(), fields::add, field -> !Modifier.isStatic(field.getModifiers()));
    return fields.stream()
        .filter(
            field ->
                hasName(
                    field.isAnnotationPresent(Name.class)
                        ? field.getAnnotation(Name.class).value()
                        : field.getName()))
        .filter(field -> field.getType() == type() && field.trySetAccessible())
        .findFirst();
  }

  private boolean hasName(String javaName) {
    return javaName
        .replace("_", "")
        .replace("-", "")
        .equalsIgnoreCase(name.getLastElement(ConfigurationPropertyName.Form.UNIFORM));
  }

  private Class<?> type() {
    return target.getType().toClass();
  }

  private void warnNotRestored(String reason) {
    LOG.warn(
        "A removed property keeps its value: property="
            + name
            + ", reason="
            + reason
            + ". Restart the application, or make the bean @RefreshScope.");
  }
}
