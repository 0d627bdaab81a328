package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemoryBudget;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Reserves client memory for the instances of one listing while it is built, because their number
 * has no other limit. A listing may exceed the fair share of its client, since it holds the memory
 * only while it computes. Not thread-safe.
 */
final class ListingMemory implements AutoCloseable {
  /** A smaller listing reserves nothing. */
  private static final long STEP_BYTES = 256 << 10;

  /** The objects of an instance, with the field names in its JSON. */
  private static final int INSTANCE_BYTES = 1_000;

  /** The objects of a metadata entry, with the prefix of its Prometheus label. */
  private static final int ENTRY_BYTES = 250;

  /** Text is held as a string, in the chunks of the JSON, and in the JSON. */
  private static final int TEXT_COPIES = 3;

  private final ClientMemoryBudget budget;
  private final ClientMemoryBudget.Account account;
  private long unchargedBytes;

  ListingMemory(ClientMemoryBudget budget, String client) {
    this.budget = budget;
    this.account = budget.open(client, ClientMemory.Kind.RESPONSES);
  }

  /** Returns a filter that also reserves memory for each instance that it accepts. */
  Predicate<ServiceInstance> reserving(Predicate<ServiceInstance> filter) {
    return instance -> {
      boolean isListed = filter.test(instance);
      if (isListed) {
        reserve(estimateBytes(instance));
      }
      return isListed;
    };
  }

  private static long estimateBytes(ServiceInstance instance) {
    long chars = instance.id().length();
    for (Map.Entry<String, String> entry : instance.metadata().entrySet()) {
      chars += entry.getKey().length() + entry.getValue().length();
    }
    return INSTANCE_BYTES + (long) ENTRY_BYTES * instance.metadata().size() + TEXT_COPIES * chars;
  }

  private void reserve(long bytes) {
    unchargedBytes += bytes;
    if (unchargedBytes < STEP_BYTES) {
      return;
    }
    long limitBytes = budget.memory().limitBytes();
    if (account.bytes() + unchargedBytes > limitBytes) {
      throw Problem.tooLarge(
          "the instances exceed this member's client memory; list fewer with metadata=KEY=VALUE,"
              + " or raise -Xmx");
    }
    if (budget.usedBytes() + unchargedBytes > limitBytes) {
      throw Problems.throttled("too many large responses are in progress");
    }
    account.charge(unchargedBytes);
    unchargedBytes = 0;
  }

  @Override
  public void close() {
    account.close();
  }
}
