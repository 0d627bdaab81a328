package io.quorate.protocol.http.recipe;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LimitedHttpProtocol;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.connection.ParkedRequest;
import io.quorate.protocol.http.connection.RequestParking;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.Continuation;
import io.quorate.security.auth.ClientName;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.recipes.RecipeService.Wait;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.springframework.stereotype.Component;

/** Lets an HTTP request wait for a lock, an item or a barrier at the cost of a parked long poll. */
@Component
final class RecipeWaits {
  private final RequestParking parking;
  private final RecipeService recipes;

  RecipeWaits(RequestParking parking, RecipeService recipes) {
    this.parking = parking;
    this.recipes = recipes;
  }

  /**
   * Returns the wait requested with {@code Prefer: wait}; no wait if the header is absent. On a
   * port without capacity, the wait is short. A rejection would cost a waiter its session and
   * position, and could hit the last party of a barrier.
   */
  static Wait requestedWait(ApiRequest request) {
    int seconds = LongPoll.requestedWaitSeconds(request).orElse(0);
    if (seconds == 0) {
      return Wait.NONE;
    }
    long limitMs = TimeUnit.SECONDS.toMillis(RequestParking.limitWait(request, seconds));
    long waitMs = Math.min(limitMs, LongPoll.requestedWaitMs(request).orElse(Integer.MAX_VALUE));
    return new Wait(
            ClientName.network(request.getRemoteAddr()),
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs))
        .withDisconnectCheck(LimitedHttpProtocol.disconnectCheck(request));
  }

  /**
   * Responds once {@code result} is complete. The wait ends early if the client disconnects.
   *
   * @param respond must use the result and not refer to {@code request}, which may have ended
   * @throws ParkedRequest.ParkedException if the response is sent later
   */
  <T> Response respond(
      ApiRequest request,
      HttpCaller caller,
      Wait wait,
      CompletableFuture<T> result,
      Function<CompletableFuture<T>, Response> respond) {
    int seconds = LongPoll.requestedWaitSeconds(request).orElse(-1);
    Function<ApiRequest, Response> rest =
        ignored -> {
          Response response = respond.apply(result);
          return seconds < 0 ? response : response.header("Preference-Applied", "wait=" + seconds);
        };
    if (!wait.cancellation().isDone()) {
      await(CompletableFuture.anyOf(result, wait.blocked()).handle((value, failure) -> true));
      ParkedRequest parked =
          result.isDone()
              ? null
              : parking.tryPark(
                  request, recipes.waitingCount(), new Continuation(caller, rest::apply));
      if (parked != null) {
        result.whenComplete((value, failure) -> parked.wake());
        parked.whenAbandoned(() -> wait.cancellation().complete(null));
        parked.whenEnded(() -> wait.cancellation().complete(null));
        throw new ParkedRequest.ParkedException();
      }
      if (!parking.awaitWhileConnected(request, result)) {
        wait.cancellation().complete(null);
      }
    }
    return rest.apply(request);
  }
}
