package io.quorate.protocol.http.recipe;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestParking;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.SettingsCondition;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.protocol.http.recipe.RecipeSchemas.ListedQueue;
import io.quorate.protocol.http.recipe.RecipeSchemas.Queue;
import io.quorate.protocol.http.recipe.RecipeSchemas.QueueItem;
import io.quorate.protocol.http.recipe.RecipeSchemas.QueueSettings;
import io.quorate.server.Clock;
import io.quorate.server.WriteResult;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.recipes.RecipeService.Item;
import io.quorate.server.recipes.RecipeService.TakeResult;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;

/**
 * Serves the work queue recipe at {@code /queues/<path>} or {@code /queues?path=}, and at {@code
 * /queue-items}.
 */
@Controller
class QueueController implements QueueApi {
  private static final String RESOURCE = "/queues";
  private static final int MAX_LISTED_QUEUES = 10_000;

  /** The heap of a listed queue, with its path and its ETag. */
  private static final int LISTED_QUEUE_BYTES = 500;

  private static final ItemQueue.Depth NO_QUEUE =
      new ItemQueue.Depth(0, 0, 0, 0, ItemQueue.Config.DEFAULT);

  private static final int DEFAULT_PRIORITY = 5;

  private static final String DEFAULT_LEASE = "30s";

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final LockRequests lockRequests;
  private final RecipeService recipes;
  private final RecipeWaits waits;
  private final Clock clock;

  QueueController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      LockRequests lockRequests,
      RecipeService recipes,
      RecipeWaits waits,
      Clock clock) {
    this.waits = waits;
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.lockRequests = lockRequests;
    this.recipes = recipes;
    this.clock = clock;
  }

  @Override
  public Response post(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    if (target.parameter("take") == null) {
      return add(request, target);
    }
    boolean isSingle = takeCount(target) == 1;
    return take(
        request,
        target,
        target.znode(RESOURCE),
        items ->
            items.isEmpty()
                ? Response.of(204)
                : isSingle ? singleItemResponse(items.getFirst()) : itemListResponse(items));
  }

  @Override
  public Response takeItems(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    return take(
        request, target, target.znode("/queue-items/take"), QueueController::itemListResponse);
  }

  private static int takeCount(RequestTarget target) {
    return target.number("take").orElse(1);
  }

  private Response add(ApiRequest request, RequestTarget target) {
    ZPath path = target.znode(RESOURCE);
    int priority = target.number("priority").orElse(DEFAULT_PRIORITY);
    long delayMs = durationMs(target, "delay", "0s");
    String type = ContentTypes.typeToStore(request);
    byte[] body = bodyReader.readData(request);
    var add = new Command.AddItem(path, Bytes.wrap(body), type, priority, delayMs);
    WriteResult result = submitter.submit(request, target, body, add);
    String item = ((Outcome.Created) result.outcome()).path().name();
    var document = new RecipeSchemas.AddedItem(path.toString(), item);
    return Response.of(201, result).header("Quorate-Item", item).json(document);
  }

  private static long durationMs(RequestTarget target, String name, String defaultValue) {
    String value = target.parameter(name);
    Duration duration = RequestTarget.duration(name, value == null ? defaultValue : value);
    if (duration.toMillis() > Lifetime.MAX_TTL_MS) {
      throw Problem.badArguments(
          "\"" + name + "\" must be from 0 to " + Lifetime.MAX_TTL_MS + " ms");
    }
    return duration.toMillis();
  }

  private Response take(
      ApiRequest request, RequestTarget target, ZPath path, Function<List<Item>, Response> format) {
    int count = takeCount(target);
    long leaseMs = durationMs(target, "lease", DEFAULT_LEASE);
    if (leaseMs == 0) {
      throw Problem.badArguments("\"lease\" must be greater than 0");
    }
    byte[] body = bodyReader.read(request, LockRequests.MAX_BODY_BYTES);
    CommandSubmitter.WriteOptions writeContext = submitter.writeOptions(request, target, body);
    var take = new Command.TakeItems(path, count, leaseMs);
    RecipeService.Wait requested = RecipeWaits.requestedWait(request);
    // A take that finds nothing has no effect, so an almost full port can reject it.
    boolean mayWait = RequestParking.hasCapacityFor(request);
    RecipeService.Wait wait = mayWait ? requested : RecipeService.Wait.NONE;
    HttpCaller caller = writeContext.caller();
    Submission submission = writeContext.submission(take);
    return waits.respond(
        request,
        caller,
        wait,
        recipes.take(submission, take, wait),
        result -> {
          TakeResult outcome = await(result);
          if (!mayWait && outcome instanceof TakeResult.Taken taken && taken.items().isEmpty()) {
            throw new RequestParking.NoCapacityException();
          }
          Response response = toResponse(caller, format, outcome);
          // A retry with the same idempotency key recovers the items.
          return writeContext.idempotencyKey() != null
              ? response
              : response.whenUndelivered(
                  () -> recipes.returnItems(submission.author(), path, outcome));
        });
  }

  private static Response toResponse(
      HttpCaller caller, Function<List<Item>, Response> format, TakeResult outcome) {
    if (!(outcome instanceof TakeResult.Taken taken)) {
      TakeResult.Failed rejected = (TakeResult.Failed) outcome;
      throw Problems.of(rejected.rejection(), caller, rejected.state().settings())
          .atZxid(rejected.state().zxid());
    }
    Response response = format.apply(taken.items());
    if (taken.repeated()) {
      response.header("Idempotency-Replayed", "true");
    }
    return response.zxid(taken.state().zxid());
  }

  private static Response singleItemResponse(Item item) {
    String type = item.node().contentType();
    return Response.of(200)
        .header("Quorate-Item", item.name())
        .header("Quorate-Fence", Json.hex(item.fencingToken()))
        .header("Quorate-Attempt", Integer.toString(item.attempt()))
        .header("X-Content-Type-Options", "nosniff")
        .header("Content-Security-Policy", "sandbox")
        .bytes(data(item), type == null ? "application/octet-stream" : type);
  }

  private static Bytes data(Item item) {
    Bytes data = item.node().data();
    return data == null ? Bytes.EMPTY : data;
  }

  private static Response itemListResponse(List<Item> items) {
    return Response.of(200).json(items.stream().map(QueueController::describe).toList());
  }

  /** Returns the JSON document of a leased item, including its data. */
  static QueueItem describe(Item item) {
    var data = TextOrBase64.of(data(item));
    return new QueueItem(
        item.name(),
        Json.hex(item.fencingToken()),
        item.attempt(),
        data.text(),
        data.base64(),
        item.node().contentType());
  }

  @Override
  public Response done(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    var done =
        new Command.Done(
            target.znode(RESOURCE), requireItemName(target), requireFencingToken(target));
    byte[] body = bodyReader.read(request, LockRequests.MAX_BODY_BYTES);
    return Response.of(204, submitter.submit(request, target, body, done));
  }

  private static String requireItemName(RequestTarget target) {
    return requireItemName(target.parameter("item"));
  }

  /** Validates an item name sent by a client. */
  static String requireItemName(@Nullable String item) {
    if (item == null || !ItemQueue.isItemName(item)) {
      throw Problem.badArguments(
          "\"item\" must be the name of a leased item, as returned in Quorate-Item");
    }
    return item;
  }

  private static long requireFencingToken(RequestTarget target) {
    return target
        .zxid("fence")
        .orElseThrow(
            () ->
                Problem.badArguments(
                    "\"fence\" is required: the item's fencing token, as returned in"
                        + " Quorate-Fence"));
  }

  @Override
  public Response put(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    return target.parameter("item") == null
        ? configure(request, target)
        : updateLease(request, target, target.znode(RESOURCE));
  }

  @Override
  public Response extendLease(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    return updateLease(request, target, target.znode("/queue-items/lease"));
  }

  private Response updateLease(ApiRequest request, RequestTarget target, ZPath path) {
    long leaseMs = durationMs(target, "lease", DEFAULT_LEASE);
    var command =
        new Command.Lend(path, requireItemName(target), requireFencingToken(target), leaseMs);
    byte[] body = bodyReader.read(request, LockRequests.MAX_BODY_BYTES);
    WriteResult result = submitter.submit(request, target, body, command);
    return Response.of(200, result)
        .json(
            new RecipeSchemas.ItemLease(command.item(), Json.hex(command.fencingToken()), leaseMs));
  }

  private Response configure(ApiRequest request, RequestTarget target) {
    ZPath path = target.znode(RESOURCE);
    byte[] body = bodyReader.readJson(request, LockRequests.MAX_BODY_BYTES);
    QueueSettings requested = JsonRecords.read(body, QueueSettings.class);
    int maxAttempts = requireNonNullElse(requested.maxAttempts(), 0);
    String deadLetterQueue = requireNonNullElse(requested.dead(), "");
    if (deadLetterQueue.isEmpty() != (maxAttempts == 0)) {
      throw Problem.badArguments(
          "\"maxAttempts\" and \"dead\" (the dead-letter queue for items that reach that many"
              + " attempts) must be set together");
    }
    var command =
        new Command.SetQueue(
            path,
            maxAttempts,
            deadLetterQueue.isEmpty() ? null : RequestTarget.path(deadLetterQueue),
            requireNonNullElse(requested.maxItems(), ItemQueue.Config.DEFAULT_MAX_ITEMS));
    CommandSubmitter.WriteOptions options = submitter.writeOptions(request, target, body);
    WriteResult result =
        submitter.submit(
            SettingsCondition.of(request, target)
                .map(condition -> guard(condition, options, path))
                .orElse(options),
            command);
    return Response.of(200, result)
        .json(settings(command.maxAttempts(), command.deadLetterQueue(), command.maxItems()));
  }

  /** The settings are the data of the queue's znode, which its items do not change. */
  private CommandSubmitter.WriteOptions guard(
      SettingsCondition condition, CommandSubmitter.WriteOptions options, ZPath path) {
    if (condition.requested() instanceof Precondition.Absent) {
      throw Problem.badArguments("If-None-Match does not apply here; use If-Match");
    }
    State state = stateReader.linearizableState();
    Znode node = ViewReader.findOrDeny(options.caller(), path, state);
    ItemQueue.Config config =
        node == null ? ItemQueue.Config.DEFAULT : ItemQueue.Config.of(path, node, state.level());
    Precondition unchanged =
        node == null
            ? Precondition.ABSENT
            : new Precondition.OneOf(List.of(Precondition.Etags.data(node)));
    return condition.guard(
        options, state, settingsEtag(config), new Command.Condition(path, unchanged));
  }

  private static String settingsEtag(ItemQueue.Config config) {
    return LockRequests.contentEtag(
        settings(config.maxAttempts(), config.deadLetterQueue(), config.maxItems()));
  }

  private static QueueSettings settings(
      int maxAttempts, @Nullable ZPath deadLetterQueue, int maxItems) {
    String dead = deadLetterQueue == null ? null : deadLetterQueue.toString();
    return new QueueSettings(maxAttempts == 0 ? null : maxAttempts, dead, maxItems);
  }

  @Override
  public Response read(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = target.znode(RESOURCE);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    return LockRequests.isListRequest(request, RESOURCE)
        ? lockRequests.list(request, target, path, caller, state -> queues(state, path, caller))
        : lockRequests.read(request, target, path, state -> queue(state, path));
  }

  private ViewReader.View<Queue> queue(State state, ZPath path) {
    return view(ItemQueue.depth(state, path).orElse(NO_QUEUE));
  }

  private ViewReader.View<Queue> view(ItemQueue.Depth depth) {
    // The ETag covers the timestamp rather than the age, so it changes only when the queue does.
    String etag =
        settingsEtag(depth.config())
            + ConditionalHeaders.VIEW_SEPARATOR
            + LockRequests.contentEtag(document(depth, depth.oldestMs()));
    long ageMs = Math.max(0, clock.wallMs() - depth.oldestMs());
    return ViewReader.View.of(document(depth, ageMs), etag);
  }

  /**
   * Returns the view of the queue at {@code root}, plus the queues below it that the caller may
   * read.
   */
  private ViewReader.View<Queue> queues(State state, ZPath root, HttpCaller caller) {
    Predicate<ZPath> isReadable = Predicate.not(caller.view(state)::isDenied);
    List<ZPath> below =
        RequestWork.compute(
            state.tree().weightBytes(),
            () -> ItemQueue.findBelow(state, root, isReadable, MAX_LISTED_QUEUES + 1));
    RequestWork.reserve((long) below.size() * LISTED_QUEUE_BYTES);
    var queues = new ArrayList<ViewReader.View<ListedQueue>>();
    boolean isTruncated = below.size() > MAX_LISTED_QUEUES;
    for (ZPath path : isTruncated ? below.subList(0, MAX_LISTED_QUEUES) : below) {
      ViewReader.View<Queue> queue = queue(state, path);
      ListedQueue document = queue.document().get().listedAt(path.toString());
      queues.add(ViewReader.View.of(document, path + " " + queue.etag()));
    }
    List<ListedQueue> listed = queues.stream().map(queue -> queue.document().get()).toList();
    ViewReader.View<Queue> own = isReadable.test(root) ? queue(state, root) : view(NO_QUEUE);
    return own.with(queues, isTruncated, document -> document.withQueues(listed, isTruncated));
  }

  private static Queue document(ItemQueue.Depth depth, long oldestMs) {
    ItemQueue.Config config = depth.config();
    return new Queue(
        depth.ready(),
        depth.taken(),
        depth.delayed(),
        depth.oldestMs() == 0 ? null : oldestMs,
        settings(config.maxAttempts(), config.deadLetterQueue(), config.maxItems()),
        /* queues= */ null,
        /* truncated= */ null);
  }
}
