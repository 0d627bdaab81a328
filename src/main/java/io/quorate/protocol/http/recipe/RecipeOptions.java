package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.description.Api;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/**
 * Annotations that describe the query parameters shared by several recipe operations in the OpenAPI
 * description.
 */
final class RecipeOptions {
  private RecipeOptions() {}

  /** {@code ?path=} of a lock. */
  @Api.Param(name = "path", description = "Znode path of the lock.", example = "/report")
  @Retention(RetentionPolicy.RUNTIME)
  @interface LockPath {}

  /** {@code ?path=} of a queue. */
  @Api.Param(name = "path", description = "Znode path of the queue.", example = "/queues/mail")
  @Retention(RetentionPolicy.RUNTIME)
  @interface QueuePath {}

  /** {@code ?path=} of a counter. */
  @Api.Param(name = "path", description = "Znode path of the counter.", example = "/counters/hits")
  @Retention(RetentionPolicy.RUNTIME)
  @interface CounterPath {}

  /** {@code ?path=} of a barrier. */
  @Api.Param(name = "path", description = "Znode path of the barrier.", example = "/barriers/start")
  @Retention(RetentionPolicy.RUNTIME)
  @interface BarrierPath {}

  /** {@code ?path=} of a group. */
  @Api.Param(name = "path", description = "Znode path of the group.", example = "/groups/reporters")
  @Retention(RetentionPolicy.RUNTIME)
  @interface GroupPath {}

  /** Name and fencing token of a leased item. */
  @Api.Param(name = "item", description = "Name of the leased item.", required = true)
  @Api.Param(
      name = "fence",
      description = "The fencing token returned with the item.",
      required = true)
  @Retention(RetentionPolicy.RUNTIME)
  @interface TakenItem {}
}
