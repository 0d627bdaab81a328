package io.quorate.protocol.http.recipe;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.description.ApiSchemas;
import io.quorate.protocol.http.description.ApiSchemas.OpenedSession;
import io.quorate.state.LockNode;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request and response bodies of locks, groups, queues, counters and barriers. */
final class RecipeSchemas {
  static final String LOCK_NODE_EXAMPLE =
      "\"_c_00000000-0000-0000-2001-9e2f3a400010-lock-0000000003\"";

  static final String WAITING_EXAMPLE =
      "{\"ahead\":2,\"place\":" + LOCK_NODE_EXAMPLE + ",\"timeoutMs\":15000}";
  static final String LEASED_ITEMS_EXAMPLE =
      "[{\"item\":\"5-000000000000002a\",\"fence\":\"0x2b\",\"attempt\":1,\"data\":\"hello\"}]";

  private static final String LOCK_NODE =
      "Name of the lock node: the client's ephemeral znode in the wait queue.";
  private static final String MEMBER_NODE = "Name of the member's ephemeral znode.";
  private static final String FENCING_TOKEN = "The fencing token.";
  private static final String TRUNCATED =
      "True if a listing stopped at its limit of 10,000 lock nodes or queues; otherwise absent.";
  private static final String DEAD_LETTER_QUEUE =
      "Path of the dead-letter queue, which receives an item after maxAttempts attempts.";

  private static final String TTL = "Without Quorate-Session: opens a session with this timeout.";

  private RecipeSchemas() {}

  @Api.Sample(
      name = "exclusive",
      value = "{\"owner\":\"report@host1\",\"mode\":\"exclusive\",\"ttl\":\"15s\"}")
  @Schema(name = "LockRequest")
  record LockRequest(
      @Schema(
              description = "Name of the holder, visible to other clients.",
              example = "report@host1",
              maxLength = LockController.MAX_OWNER_CHARS)
          @Nullable String owner,
      @Schema(allowableValues = {"exclusive", "shared", "write"}) @Nullable String mode,
      @Schema(
              description =
                  "Maximum number of concurrent holders; a value above 1 makes the lock a"
                      + " semaphore.",
              minimum = "1",
              maximum = "" + LockNode.MAX_LIMIT)
          @Nullable Integer permits,
      @Schema(description = TTL, example = "15s", implementation = String.class)
          @Nullable Duration ttl,
      @Schema(
              description =
                  "Grants the lock at most once per this period; further requests in the period are"
                      + " rejected with DONE.",
              example = "12h",
              implementation = String.class)
          @Nullable Duration every) {}

  @Api.Sample(
      name = "held",
      value =
          "{\"path\":\"/report\",\"owner\":\"report@host1\",\"mode\":\"exclusive\",\"place\":"
              + LOCK_NODE_EXAMPLE
              + ",\"fence\":\"0x2a\",\"timeoutMs\":15000,\"session\":"
              + ApiSchemas.OPENED_SESSION_EXAMPLE
              + "}")
  @Schema(
      name = "HeldLock",
      description =
          "The lock is held only if fence is present; the response to a waiter has ahead instead.")
  record HeldLock(
      @Nullable String path,
      @Nullable String owner,
      @Nullable String mode,
      @Schema(description = "Number of holders and waiters ahead of this client.")
          @Nullable Integer ahead,
      @Schema(description = LOCK_NODE) String place,
      @Schema(description = "The fencing token; increases with each new holder.", example = "0x2a")
          @Nullable String fence,
      @Nullable Integer timeoutMs,
      @Nullable OpenedSession session) {
    static HeldLock waiting(
        int ahead, String place, @Nullable Integer timeoutMs, @Nullable OpenedSession session) {
      return new HeldLock(null, null, null, ahead, place, null, timeoutMs, session);
    }
  }

  @Schema(name = "Place", description = "A holder or waiter of a lock.")
  record Place(
      String owner,
      String mode,
      @Schema(description = LOCK_NODE) String place,
      @Schema(description = FENCING_TOKEN) String fence,
      @Schema(
              description =
                  "When the holder acquired the lock or the waiter requested it, in ms since the"
                      + " epoch.")
          long sinceMs,
      String session) {}

  @Api.Sample(
      name = "lock",
      value =
          "{\"path\":\"/report\",\"permits\":1,\"holders\":[{\"owner\":\"report@host1\","
              + "\"mode\":\"exclusive\",\"place\":"
              + LOCK_NODE_EXAMPLE
              + ",\"fence\":\"0x2a\",\"sinceMs\":1767225600000,\"session\":\"0x100012ab\"}],\"waiting\":[],\"mayRelease\":true}")
  @Schema(name = "Lock")
  record Lock(
      String path,
      int permits,
      List<Place> holders,
      List<Place> waiting,
      @Schema(
              description =
                  "Whether the caller may force-release the lock by deleting the holder's lock"
                      + " node.")
          boolean mayRelease,
      @Schema(description = "The last grant to a request with \"every\".") @Nullable LastTurn last,
      @Schema(
              description =
                  "The locks below the path; present only in a response to /locks or /locks?path=.")
          @Nullable List<Lock> locks,
      @Schema(description = TRUNCATED) @Nullable Boolean truncated) {
    Lock asTruncated() {
      return new Lock(path, permits, holders, waiting, mayRelease, last, locks, true);
    }

    Lock withLocks(List<Lock> below, boolean isTruncated) {
      return new Lock(
          path, permits, holders, waiting, mayRelease, last, below, isTruncated ? true : null);
    }
  }

  @Schema(name = "LastTurn")
  record LastTurn(
      String owner,
      @Schema(description = "When the lock was granted.", example = "2026-01-01T00:00:01.204Z")
          String given) {}

  @Api.Sample(
      name = "leader candidate",
      value = "{\"id\":\"host1\",\"data\":\"http://host1:9000\",\"leads\":true,\"ttl\":\"15s\"}")
  @Schema(name = "GroupRequest")
  record GroupRequest(
      @Schema(maxLength = GroupController.MAX_ID_CHARS) @Nullable String id,
      @Schema(maxLength = GroupController.MAX_DATA_CHARS) @Nullable String data,
      @Schema(description = "Whether the member is a candidate for leader. Default: true.")
          @Nullable Boolean leads,
      @Schema(description = TTL, example = "15s", implementation = String.class)
          @Nullable Duration ttl) {}

  @Api.Sample(
      name = "joined",
      value =
          "{\"id\":\"host1\",\"leader\":true,\"fence\":\"0x2a\",\"place\":"
              + "\"_c_00000000-0000-0000-2001-9e2f3a400010-latch-0000000000\",\"timeoutMs\":15000}")
  @Schema(name = "JoinedGroup")
  record JoinedGroup(
      String id,
      boolean leader,
      @Schema(description = FENCING_TOKEN) String fence,
      @Schema(description = MEMBER_NODE) String place,
      @Nullable Integer timeoutMs,
      @Nullable OpenedSession session) {}

  @Schema(name = "GroupLeader", description = "The group's leader; null if there is none.")
  record GroupLeader(String id, String data, @Schema(description = FENCING_TOKEN) String fence) {}

  @Schema(name = "GroupMember")
  record GroupMember(
      String id,
      String data,
      @Schema(description = "Whether the member is a candidate for leader.") boolean leads,
      @Schema(description = MEMBER_NODE) String place,
      @Schema(description = "When the member joined, in ms since the epoch.") long sinceMs,
      String session) {}

  @Api.Sample(
      name = "group",
      value =
          "{\"leader\":{\"id\":\"host1\",\"data\":\"http://host1:9000\",\"fence\":\"0x2a\"},"
              + "\"members\":[{\"id\":\"host1\",\"data\":\"http://host1:9000\",\"leads\":true,"
              + "\"place\":\"_c_00000000-0000-0000-2001-9e2f3a400010-latch-0000000000\","
              + "\"sinceMs\":1767225600000,\"session\":\"0x100012ab\"}]}")
  @Schema(name = "Group")
  record Group(
      @JsonInclude(ALWAYS) @Nullable GroupLeader leader,
      @Schema(description = "Absent with view=leader.") @Nullable List<GroupMember> members,
      @Schema(
              description =
                  "The groups below the path; present only in a response to /groups or"
                      + " /groups?path=, without view=leader.")
          @Nullable List<ListedGroup> groups,
      @Schema(description = "With since: the places of the members that have left.")
          @Nullable List<String> removed,
      @Schema(description = TRUNCATED) @Nullable Boolean truncated) {
    Group asTruncated() {
      return new Group(leader, members, groups, removed, true);
    }

    Group withGroups(List<ListedGroup> below, boolean isTruncated) {
      return new Group(leader, members, below, removed, isTruncated ? true : null);
    }
  }

  @Schema(name = "ListedGroup")
  record ListedGroup(
      String path, @JsonInclude(ALWAYS) @Nullable GroupLeader leader, List<GroupMember> members) {}

  @Schema(name = "QueueItem")
  record QueueItem(
      String item,
      @Schema(description = FENCING_TOKEN) String fence,
      int attempt,
      @Nullable String data,
      @Nullable String dataBase64,
      @Nullable String contentType) {}

  @Api.Sample(
      name = "extended",
      value = "{\"item\":\"5-000000000000002a\",\"fence\":\"0x2b\",\"leaseMs\":30000}")
  @Schema(name = "ItemLease")
  record ItemLease(String item, @Schema(description = FENCING_TOKEN) String fence, long leaseMs) {}

  @Api.Sample(
      name = "settings",
      value = "{\"maxAttempts\":5,\"dead\":\"/mail-dead\",\"maxItems\":100000}")
  @Schema(name = "QueueSettings")
  record QueueSettings(
      @Schema(nullable = true, minimum = "0", maximum = "1000000") @JsonInclude(ALWAYS)
          @Nullable Integer maxAttempts,
      @Schema(description = DEAD_LETTER_QUEUE, nullable = true) @JsonInclude(ALWAYS)
          @Nullable String dead,
      @Schema(minimum = "1", maximum = "10000000") @Nullable Integer maxItems) {}

  @Api.Sample(name = "added", value = "{\"path\":\"/jobs\",\"item\":\"5-0000000000000014\"}")
  @Schema(name = "AddedItem")
  record AddedItem(String path, String item) {}

  @Api.Sample(
      name = "queue",
      value =
          "{\"ready\":12,\"taken\":3,\"delayed\":0,\"oldestMs\":830,\"settings\":{\"maxAttempts\":5,"
              + "\"dead\":\"/mail-dead\",\"maxItems\":100000}}")
  @Schema(name = "Queue")
  record Queue(
      int ready,
      @Schema(description = "Number of leased items.") int taken,
      int delayed,
      @Schema(
              description = "Age of the oldest ready item in ms; null if there is none.",
              nullable = true)
          @JsonInclude(ALWAYS)
          @Nullable Long oldestMs,
      QueueSettings settings,
      @Schema(
              description =
                  "The queues below the path; present only in a response to /queues or"
                      + " /queues?path=.")
          @Nullable List<ListedQueue> queues,
      @Schema(description = TRUNCATED) @Nullable Boolean truncated) {
    Queue withQueues(List<ListedQueue> below, boolean isTruncated) {
      return new Queue(ready, taken, delayed, oldestMs, settings, below, isTruncated ? true : null);
    }

    ListedQueue listedAt(String path) {
      return new ListedQueue(path, ready, taken, delayed, oldestMs, settings);
    }
  }

  @Schema(name = "ListedQueue")
  record ListedQueue(
      String path,
      int ready,
      int taken,
      int delayed,
      @Schema(nullable = true) @JsonInclude(ALWAYS) @Nullable Long oldestMs,
      QueueSettings settings) {}

  @Api.Sample(name = "add 5", value = "{\"add\":5}")
  @Schema(name = "CounterRequest")
  record CounterRequest(long add) {}

  @Api.Sample(name = "zero", value = "{\"value\":0}")
  @Schema(name = "CounterValue")
  record CounterValue(long value) {}

  @Api.Sample(name = "added", value = "{\"value\":47,\"previous\":42}")
  @Schema(name = "Counter")
  record Counter(long value, long previous) {}

  @Api.Sample(name = "5 parties", value = "{\"parties\":5,\"ttl\":\"15s\"}")
  @Schema(name = "BarrierRequest")
  record BarrierRequest(
      @Schema(minimum = "1", maximum = "" + LockNode.MAX_LIMIT) int parties,
      @Schema(description = TTL, example = "15s", implementation = String.class)
          @Nullable Duration ttl) {}

  @Api.Sample(name = "passed", value = "{\"present\":5,\"timeoutMs\":15000}")
  @Schema(name = "Barrier")
  record Barrier(
      @Schema(description = "Number of parties that have arrived.") int present,
      @Nullable Integer timeoutMs,
      @Nullable OpenedSession session) {}
}
