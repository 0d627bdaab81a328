package io.quorate.spring;

import io.quorate.client.Quorate;

/**
 * A callback bean that customizes the auto-configured client after the properties are applied, for
 * example to set a token supplier.
 *
 * <p>{@code spring.config.import} runs before beans exist, and uses the customizer in the bootstrap
 * registry instead.
 */
@FunctionalInterface
public interface QuorateCustomizer {
  /** Called once, before the client is created. */
  void customize(Quorate.Connection connection);
}
