package io.quorate.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;

/**
 * Records the values that Spring Boot's binder replaces in a bean, and restores each when its
 * property is no longer configured. Serves one binding of one bean. Not thread-safe.
 */
final class RestoringBindHandler extends AbstractBindHandler {
  private final BoundBeans beans;

  /** The properties that are being bound. Omits those of objects that the binder creates. */
  private final Map<ConfigurationPropertyName, BoundProperty> started = new HashMap<>();

  private @Nullable BoundBean bean;

  RestoringBindHandler(BindHandler parent, BoundBeans beans) {
    super(parent);
    this.beans = beans;
  }

  @Override
  @SuppressWarnings("unchecked") // the existing value comes from the target's own getter
  public <T> @Nullable Bindable<T> onStart(
      ConfigurationPropertyName name, Bindable<T> original, BindContext context) {
    Bindable<T> target = super.onStart(name, original, context);
    if (target != null && context.getDepth() == 0 && target.getValue() != null) {
      bean = beans.findByInstance(target.getValue().get()).orElse(null);
    }
    if (target == null || bean == null) {
      return target;
    } else if (context.getDepth() == 0) {
      restoreRemoved(bean, context);
    }
    if (bean.skips(name)) {
      return null;
    }
    Object owner = ownerOf(name, context);
    if (owner == null || beans.isNeverReset(target.getType().toClass())) {
      return target;
    }
    BoundProperty property = bean.properties().getOrDefault(name, new BoundProperty(name));
    property.start(owner, target);
    started.put(name, property);
    return target.getValue() == null
        ? target
        : target.withSuppliedValue(() -> (T) property.existingValue(bean.isInUse()));
  }

  @Override
  public @Nullable Object onSuccess(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
    var source = context.getConfigurationProperty();
    boolean isLeaf = bean != null && source != null && source.getName().equals(name);
    return super.onSuccess(name, target, context, isLeaf ? bean.pinRandom(source, result) : result);
  }

  /** Runs before the binder calls the setter. */
  @Override
  public void onFinish(
      ConfigurationPropertyName name,
      Bindable<?> target,
      BindContext context,
      @Nullable Object result)
      throws Exception {
    BoundProperty property = started.remove(name);
    if (property != null) {
      if (result != null && beans.isNeverReset(result.getClass())) {
        bean.properties().remove(name);
      } else if (result != null) {
        property.onBound(result, bean.isInUse());
        bean.properties().put(name, property);
        bean.skip(name);
      } else if (!bean.isPrefixUnchanged() && bean.properties().remove(name) != null) {
        property.restore(); // such as for an empty number
      }
    }
    try {
      super.onFinish(name, target, context, result);
    } catch (UnboundConfigurationPropertiesException e) {
      if (bean == null || !bean.isPrefixUnchanged()) { // skipped properties count as unknown
        throw e;
      }
    }
    if (bean != null && context.getDepth() == 0) {
      bean.onBound();
    }
  }

  /** Returns only with {@code ignoreInvalidFields}, where an invalid value counts as absent. */
  @Override
  public @Nullable Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    Object result = super.onFailure(name, target, context, error);
    BoundProperty property = started.remove(name);
    if (property != null && bean.properties().remove(name) != null) {
      property.restore();
      return null;
    }
    return result;
  }

  private @Nullable Object ownerOf(ConfigurationPropertyName name, BindContext context) {
    // A bean that is a map or a collection counts as its own only property.
    boolean isContainer = bean.instance() instanceof Map || bean.instance() instanceof Collection;
    if (context.getDepth() == (isContainer ? 0 : 1)) {
      return bean.instance();
    }
    BoundProperty parent = started.get(name.getParent());
    Object nested = parent == null ? null : parent.nestedBean();
    return nested == null || beans.isNeverReset(nested.getClass()) ? null : nested;
  }

  /** Precedes all setters, because a removed property may be an alias of a configured one. */
  private static void restoreRemoved(BoundBean bean, BindContext context) {
    var removed = new ArrayList<>(bean.properties().reversed().keySet());
    for (var source : context.getSources()) {
      removed.removeIf(
          name ->
              source.getConfigurationProperty(name) != null
                  || source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT);
    }
    removed.forEach(name -> bean.properties().remove(name).restore());
  }
}
