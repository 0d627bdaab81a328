package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.recipes.RecipeService;
import io.quorate.simulation.RecipeTree.Content;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Produces and consumes the items of one queue. Some consumers outlast their lease, and some cancel
 * their take. No item is lost, and only a delivery counts as an attempt. A second queue has a
 * {@link DeadLetterWorkload}.
 */
final class QueueWorkload implements Workload {
  /** Outside the shared paths, because unique names after an import need the queue's own data. */
  private static final ZPath IMPORTED_QUEUE = ZPath.of("/queue");

  private static final int MAX_ITEMS = 5_000;

  private final Requests requests;
  private final RecipeTree tree;
  private final ZPath queue;
  private final DeadLetterWorkload deadLetters;
  private final List<RecipeService.Item> received = new ArrayList<>();
  private final TreeSet<String> ready = new TreeSet<>();
  private final Set<String> leased = new TreeSet<>();
  private final Map<String, Bytes> payloads = new HashMap<>();
  private final Map<String, Long> tokens = new HashMap<>();
  private final Map<String, Integer> attempts = new HashMap<>();

  /** The tokens of the takes that were cancelled after the upgrade. */
  private final Set<Long> undeliveredTokens = new TreeSet<>();

  QueueWorkload(Requests requests, RecipeTree tree) {
    this.requests = requests;
    this.tree = tree;
    deadLetters = new DeadLetterWorkload(requests);
    queue = requests.oneIn(2) ? IMPORTED_QUEUE : RecipeTree.pickPath(requests);
  }

  @Override
  public void act(Node node) {
    if (requests.oneIn(2)) {
      deadLetters.act(node);
    }
    boolean isImported = queue.equals(IMPORTED_QUEUE);
    if (isImported && payloads.isEmpty()) {
      importItem(node);
    } else if (!isImported && requests.oneIn(20)) {
      requests.write(node, Author.ANYONE, new Command.SetQueue(queue, 0, null, MAX_ITEMS));
    } else if (requests.oneIn(3)) {
      requests.write(
          node,
          Author.ANYONE,
          new Command.AddItem(
              queue,
              Bytes.utf8("job " + requests.random.nextInt()),
              null,
              requests.random.nextInt(3),
              0));
    } else if (received.isEmpty() || requests.oneIn(2)) {
      take(node);
    } else {
      RecipeService.Item item = requests.pickRecent(received, 4);
      requests.write(
          node,
          Author.ANYONE,
          requests.oneIn(5)
              ? new Command.ReturnItem(queue, item.name(), item.fencingToken())
              : new Command.Done(queue, item.name(), item.fencingToken()));
    }
  }

  private void take(Node node) {
    var take = new Command.TakeItems(queue, 1, 100 + requests.random.nextInt(2_000));
    var cancellation = new CompletableFuture<Void>();
    boolean isCancelled = requests.oneIn(3);
    if (isCancelled) {
      node.schedule(() -> cancellation.complete(null), WaitWorkload.cancellationDelayMs(requests));
    }
    Duration patience = isCancelled ? Duration.ofHours(1) : Duration.ofSeconds(1);
    requests.call(
        node,
        "take",
        node.recipes()
            .take(
                Submission.of(Author.ANYONE, take),
                take,
                WaitWorkload.waitFor(node, patience, cancellation)),
        result -> {
          if (cancellation.isDone()) {
            node.schedule(() -> returnItems(node, result), 0);
          } else if (result instanceof RecipeService.TakeResult.Taken taken) {
            for (RecipeService.Item item : taken.items()) {
              assertThat(item.node().data()).as("payload").isEqualTo(payloads.get(item.name()));
              received.add(item);
            }
          }
        });
  }

  private void returnItems(Node node, RecipeService.TakeResult result) {
    if (result instanceof RecipeService.TakeResult.Taken taken) {
      taken.items().forEach(item -> undeliveredTokens.add(item.fencingToken()));
    }
    requests.call(
        node, "return", node.recipes().returnItems(Author.ANYONE, queue, result), done -> {});
  }

  /** Copies an item from a cluster whose zxids are slightly larger. */
  private void importItem(Node node) {
    String name = ItemQueue.itemName(0, node.server().coordinator().state().zxid() + 30);
    var put =
        ZnodeWorkload.put(
            ItemQueue.readyFolder(queue).child(name), Bytes.utf8("imported"), Lifetime.PERSISTENT);
    var isNew = new Command.Condition(queue, Precondition.ABSENT);
    requests.write(node, Author.ANYONE, new Command.Guarded(List.of(isNew), put));
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    deadLetters.onCommand(submission, outcome);
    if (DeadLetterWorkload.owns(submission.command())) {
      return;
    }
    switch (submission.command()) {
      case Command.AddItem add -> {
        String name = ((Outcome.Created) outcome).path().name();
        move(name, ItemQueue.READY);
        assertThat(payloads.put(name, add.data())).as("earlier item named %s", name).isNull();
      }
      case Command.Guarded guarded
          when guarded.command() instanceof Command.Put put
              && put.path().isWithin(IMPORTED_QUEUE)
              && !outcome.isRejection() -> {
        move(put.path().name(), ItemQueue.READY);
        payloads.put(put.path().name(), put.data());
      }
      case Command.TakeItems take -> onTaken(((Outcome.MultiResult) outcome).results());
      case Command.EndLease end when outcome instanceof Outcome.Created ->
          move(end.item().name(), ItemQueue.READY);
      case Command.Lend lend -> {
        assertThat(undeliveredTokens)
            .as("cancelled takes, which must not count as attempts")
            .doesNotContain(lend.fencingToken());
        onReleased(lend, lend.item(), lend.fencingToken(), outcome);
      }
      case Command.ReturnItem returned -> {
        onReleased(returned, returned.item(), returned.fencingToken(), outcome);
        if (!outcome.isRejection()) {
          requests.trace.count(RareBranch.ITEM_RETURNED);
          attempts.merge(returned.item(), -1, Integer::sum);
        }
      }
      case Command.SetQueue set -> onConfigured(set, outcome);
      case Command.Done done -> {
        boolean isLatest =
            attempts.getOrDefault(done.item(), 0) > 0
                && tokens.remove(done.item(), done.fencingToken());
        assertThat(outcome.isRejection()).as("rejection of %s", done).isEqualTo(!isLatest);
        if (isLatest) {
          remove(done.item());
        }
      }
      default -> {}
    }
  }

  @Override
  public void onEntry(State after) {
    deadLetters.onEntry(after);
  }

  private void onTaken(List<Outcome> items) {
    assertThat(items).as("taken items").hasSize(Math.min(1, ready.size()));
    if (!items.isEmpty()) {
      var item = (Outcome.Found) items.getFirst();
      String name = ready.getFirst();
      assertThat(item.path().name()).as("taken item").isEqualTo(name);
      assertThat(item.stat().version())
          .as("attempt of item %s", name)
          .isEqualTo(attempts.merge(name, 1, Integer::sum));
      move(name, ItemQueue.TAKEN);
      if (tokens.put(name, item.stat().czxid()) != null) {
        requests.trace.count(RareBranch.ITEM_REDELIVERED);
      }
    }
  }

  private void onReleased(Command command, String item, long token, Outcome outcome) {
    boolean holdsLease = leased.contains(item) && tokens.getOrDefault(item, 0L) == token;
    Requests.checkError(command, outcome, holdsLease ? null : ErrorCode.FENCED);
    if (holdsLease) {
      move(item, ItemQueue.READY);
    }
  }

  private void onConfigured(Command.SetQueue set, Outcome outcome) {
    Content content = tree.content(queue);
    boolean conflicts =
        content == Content.EMPTY ? tree.rejectsValues(queue) : content != Content.QUEUE_SETTINGS;
    Requests.checkError(set, outcome, conflicts ? ErrorCode.CONFLICT : null);
    if (!conflicts) {
      tree.createContainers(queue);
      tree.store(queue, Content.QUEUE_SETTINGS, Bytes.utf8("maxItems=" + MAX_ITEMS));
    }
  }

  private void move(String item, String folder) {
    remove(item);
    (folder.equals(ItemQueue.READY) ? ready : leased).add(item);
    tree.createContainers(queue.child(folder));
    tree.createPersistent(queue.child(folder).child(item));
  }

  private void remove(String item) {
    ready.remove(item);
    leased.remove(item);
    tree.delete(queue.child(ItemQueue.READY).child(item));
    tree.delete(queue.child(ItemQueue.TAKEN).child(item));
  }

  @Override
  public Stream<String> unfinished() {
    return leased.stream().map(item -> "return of item " + item);
  }
}
