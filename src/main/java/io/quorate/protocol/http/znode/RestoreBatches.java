package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.TransactionBatches;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Splits the operations of a {@link RestorePlan} into transactions. Other clients see the state
 * after each of them, and a repeated restore is planned from it, so a batch exceeds its limits
 * rather than separate operations that depend on each other. The steps of {@code POST /plan} are
 * grouped by the same rules.
 */
final class RestoreBatches {

  private RestoreBatches() {}

  /**
   * @param operations of a plan whose znodes are in depth-first order
   * @param queues those that must not be split
   */
  static List<List<Command.Op>> split(List<Command.Op> operations, Set<ZPath> queues) {
    return TransactionBatches.split(
        withCountersAtCreation(operations),
        RestoreBatches::sizeBytes,
        (last, next) -> !maySeparate(last, next, queues));
  }

  /**
   * Returns the queues below {@code root} that get items. A part of one would be among the {@link
   * LiveRecipes} of the next plan, which would leave its other items out.
   *
   * @throws Problem 413 if such a queue does not fit into one transaction
   */
  static Set<ZPath> recreatedQueues(List<Command.Op> operations, ZPath root) {
    var itemCounts = new HashMap<ZPath, Integer>();
    for (Command.Op operation : operations) {
      if (operation instanceof Command.Create create && ItemQueue.isItem(create.path())) {
        ZPath queue = create.parent().parent();
        boolean isBelowRoot = queue.depth() > root.depth();
        if (isBelowRoot && itemCounts.merge(queue, 1, Integer::sum) > RestorePlan.MAX_CHANGES) {
          throw Problem.tooLarge(
              "the deleted queue %s had more than %d items; restore that path first, then %s"
                  .formatted(queue, RestorePlan.MAX_CHANGES, root),
              RestorePlan.MAX_CHANGES);
        }
      }
    }
    return itemCounts.keySet();
  }

  /** Only the transaction that creates a znode may set its counter regardless of its ACL. */
  static List<Command.Op> withCountersAtCreation(List<Command.Op> operations) {
    Set<ZPath> created = new HashSet<>();
    Map<ZPath, Integer> childCounts = new HashMap<>();
    Map<ZPath, Integer> counters = new HashMap<>();
    for (Command.Op operation : operations) {
      if (operation instanceof Command.Create create) {
        created.add(create.path());
        childCounts.merge(create.parent(), 1, Integer::sum);
      } else if (operation instanceof Command.Sequence sequence) {
        counters.put(sequence.path(), sequence.next());
      }
    }
    var reordered = new ArrayList<Command.Op>();
    for (Command.Op operation : operations) {
      ZPath path = operation.path();
      if (!(operation instanceof Command.Sequence && created.contains(path))) {
        reordered.add(operation);
      }
      if (operation instanceof Command.Create && counters.get(path) instanceof Integer next) {
        // Each child that follows increments the counter.
        reordered.add(new Command.Sequence(path, next - childCounts.getOrDefault(path, 0)));
      }
    }
    return reordered;
  }

  private static boolean maySeparate(Command.Op last, Command.Op next, Set<ZPath> queues) {
    boolean isSameQueue =
        queues.stream()
            .anyMatch(queue -> last.path().isWithin(queue) && next.path().isWithin(queue));
    return !(dependsOn(next, last) || isSameQueue);
  }

  /** Whether {@code next} must be in the transaction of the operation that precedes it. */
  static boolean dependsOn(Command.Op next, Command.Op last) {
    // A container without children is reaped, and a rule takes a childless folder for a value.
    boolean isNewFolder =
        last instanceof Command.Sequence
            || (last instanceof Command.Create create && !isPersistentValue(create));
    boolean fillsFolder = isNewFolder && next.path().isWithin(last.path());
    boolean deletesFolder = next instanceof Command.Delete && last.path().isWithin(next.path());
    // A counter is not listed as a change, so a client would not repeat a restore for it.
    boolean isCounter = next instanceof Command.Sequence;
    boolean isSameZnode = next.path().equals(last.path());
    return fillsFolder || deletesFolder || isCounter || isSameZnode;
  }

  private static boolean isPersistentValue(Command.Create create) {
    return create.lifetime().equals(Lifetime.PERSISTENT)
        && create.data() instanceof Bytes data
        && data.size() > 0;
  }

  private static long sizeBytes(Command.Op operation) {
    long aclChars =
        switch (operation) {
          case Command.Create create -> create.acl().chars();
          case Command.SetAcl set -> set.acl().chars();
          default -> 0;
        };
    Bytes data = dataOf(operation);
    return operation.path().toString().length() + aclChars + (data == null ? 0 : data.size());
  }

  /** Returns the value that {@code operation} writes, if any. */
  static @Nullable Bytes dataOf(Command.Op operation) {
    return switch (operation) {
      case Command.Create create -> create.data();
      case Command.SetData set -> set.data();
      case Command.Put put -> put.data();
      default -> null;
    };
  }
}
