package io.quorate.query;

import io.quorate.query.Query.Result;
import io.quorate.query.syntax.QueryException;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.discovery.InstanceChanges;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Builds a state from commands and runs SQL queries against it. Not thread-safe. */
final class QueryFixture {
  static final QueryLimits LIMITS = new QueryLimits(Duration.ofSeconds(60), 100_000, 32 << 20);
  static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
  private static final QuerySource.Services SERVICES =
      new QuerySource.Services(ZPath.of("/services"), InstanceChanges::describe);

  State state = State.initial(ClusterSettings.DEFAULT);
  private long nowMs = Instant.parse("2026-12-01T10:00:00Z").toEpochMilli();

  QueryFixture apply(Command command) {
    return apply(0, command);
  }

  QueryFixture apply(long session, Command command) {
    nowMs += 1_000;
    StateMachine.Applied applied =
        StateMachine.apply(
            state,
            Submission.of(
                new Submission.Author(
                    session, Submission.Author.ANY_GENERATION, List.of(Identity.SUPER)),
                command),
            new LeaderStamp(nowMs));
    if (applied.result().outcome() instanceof Outcome.Rejected rejected) {
      throw new IllegalStateException(command + ": " + rejected);
    }
    state = applied.state();
    return this;
  }

  QueryFixture put(String path, String data) {
    return put(path, data, Acl.OPEN);
  }

  QueryFixture put(String path, String data, Acl acl) {
    return apply(
        new Command.Put(
            ZPath.of(path),
            Bytes.utf8(data),
            null,
            Precondition.NONE,
            acl,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED));
  }

  QueryFixture delete(String path) {
    return apply(new Command.Delete(ZPath.of(path), Precondition.NONE));
  }

  /** Runs the query as an anonymous client and returns each row formatted as {@code [a, b]}. */
  List<String> rows(String sql, @Nullable Object... parameters) {
    return rowsAs(List.of(), sql, parameters);
  }

  List<String> rowsAs(List<Identity> identities, String sql, @Nullable Object... parameters) {
    return execute(identities, LIMITS, sql, parameters).rows().stream()
        .map(Arrays::toString)
        .toList();
  }

  Result execute(
      List<Identity> identities, QueryLimits limits, String sql, @Nullable Object... parameters) {
    var source =
        new QuerySource(
            CallerView.of(state, identities).masking(SecretMask.ALL), NOW, CLUSTER, SERVICES);
    var result = new CompletableFuture<Result>();
    Thread thread =
        new Thread(
            null,
            () -> {
              try {
                result.complete(
                    new Query(sql, Arrays.asList(parameters))
                        .execute(source, limits, System.nanoTime(), usedBytes -> true));
              } catch (Throwable e) {
                result.completeExceptionally(e);
              }
            },
            "query",
            Query.STACK_BYTES);
    thread.start();
    try {
      return result.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof QueryException failure ? failure : e;
    }
  }

  static final QuerySource.Cluster CLUSTER =
      new QuerySource.Cluster() {
        @Override
        public QuerySource.Contacts contacts() {
          return id -> id == 7 ? new QuerySource.Contact("10.0.0.7", "zookeeper", NOW) : null;
        }

        @Override
        public List<@Nullable Object[]> members() {
          return List.<@Nullable Object[]>of(
              new Object[] {1L, "leader", 3L, 9L, 9L, 0L, "h:1", "z:1", "", "ok"});
        }
      };
}
