import io.quorate.client.Group;
import io.quorate.client.Holding;
import io.quorate.client.Item;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Semaphore;

/**
 * One consumer of a sharded queue of orders. The running consumers divide the shards, and add each
 * order's amount to its shard's total exactly once. The arguments are the members' addresses.
 */
public final class ConsumerGroup {
  private static final int SHARDS = 8;
  private static final String GROUP = "/orders/consumers";

  /** After this time, the shards and the current orders of a dead consumer go to the others. */
  private static final Duration TAKEOVER = Duration.ofSeconds(5);

  private final Quorate q;
  private final String id = UUID.randomUUID().toString();

  /** The thread of each assigned shard. Confined to the main thread. */
  private final Map<Integer, Thread> workers = new TreeMap<>();

  private ConsumerGroup(Quorate q) {
    this.q = q;
  }

  public static void main(String[] addresses) throws InterruptedException {
    Quorate q = Quorate.to(addresses).session(TAKEOVER).connect();
    // Closing leaves the group and releases the locks, so the others need not wait for a timeout.
    Runtime.getRuntime().addShutdownHook(new Thread(q::close));
    new ConsumerGroup(q).run();
  }

  private void run() throws InterruptedException {
    var changed = new Semaphore(0);
    Group group = q.group(GROUP);
    group.onChange(members -> changed.release());
    repeatInBackground(this::join);
    while (true) {
      changed.acquire();
      changed.drainPermits();
      rebalance(group.members());
    }
  }

  /** A candidate is a member while it waits and while it leads. Returns if its session is lost. */
  private void join() throws InterruptedException {
    try (Holding leadership = q.lead(GROUP, id, "")) {
      var lost = new Semaphore(0);
      leadership.onLost(lost::release);
      lost.acquire();
    }
  }

  /** All consumers compute the same assignment from the same list, so none has to coordinate. */
  private void rebalance(List<Group.Member> members) {
    for (int i = 0; i < SHARDS; i++) {
      int shard = i;
      boolean isMine = !members.isEmpty() && members.get(shard % members.size()).id().equals(id);
      if (isMine && !workers.containsKey(shard)) {
        workers.put(shard, repeatInBackground(() -> consume(shard)));
      } else if (!isMine && workers.containsKey(shard)) {
        workers.remove(shard).interrupt();
      }
    }
    System.out.println("shards " + workers.keySet());
  }

  /** Consumers see a new list at different times, so the lock waits for the previous owner. */
  private void consume(int shard) {
    try (Holding lock = q.lock("/orders/locks/" + shard)) {
      lock.queue("/orders/shards/" + shard)
          .lending(TAKEOVER)
          .work(order -> process(lock, shard, order));
    }
  }

  /** Records the result and removes the order atomically, and only while the lock is held. */
  private static void process(Holding lock, int shard, Item order) {
    long amount = Long.parseLong(order.text());
    lock.transaction().add("/orders/totals/" + shard, amount).done(order).commit();
  }

  private interface Task {
    void run() throws InterruptedException;
  }

  /** Starts the task again whenever it ends, as after a lost lock, until an interrupt. */
  private static Thread repeatInBackground(Task task) {
    return Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              runAndReport(task);
              Thread.sleep(Duration.ofSeconds(1));
            }
          } catch (InterruptedException e) {
            // The shard has moved to another consumer.
          }
        });
  }

  private static void runAndReport(Task task) throws InterruptedException {
    try {
      task.run();
    } catch (QuorateException e) {
      if (!Thread.currentThread().isInterrupted()) {
        System.err.println("Retrying after an error: " + e.getMessage());
      }
    }
  }
}
