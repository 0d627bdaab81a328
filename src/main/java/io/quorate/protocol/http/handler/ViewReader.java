package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.security.auth.CallerView;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Serves conditional and long-poll reads of JSON documents that are derived from znodes. */
@Component
public final class ViewReader {
  private final HttpAuthenticator httpAuthenticator;
  private final StateReader stateReader;
  private final LongPoll longPoll;

  ViewReader(HttpAuthenticator httpAuthenticator, StateReader stateReader, LongPoll longPoll) {
    this.httpAuthenticator = httpAuthenticator;
    this.stateReader = stateReader;
    this.longPoll = longPoll;
  }

  /** The result of a read, whose body is needed only if the client has not cached it. */
  public interface Representation {
    String etag();

    Response toResponse();
  }

  /**
   * A lazily built JSON view of a znode and its descendants.
   *
   * @param etag changes whenever the document changes; {@link ConditionalHeaders#ABSENT_ETAG} for a
   *     404
   * @param dataBytes size of the data in the document
   */
  public record View<T>(String etag, long dataBytes, Supplier<T> document)
      implements Representation {
    @Override
    public Response toResponse() {
      return Response.of(200).json(dataBytes, document);
    }

    public static <T> View<T> of(T document, String etag) {
      return new View<>(etag, 0, () -> document);
    }

    /**
     * Returns this view with {@code others} added by {@code merge}, and folded into its ETag.
     *
     * @param isTruncated whether {@code merge} marks the document as incomplete
     */
    public View<T> with(
        List<? extends View<?>> others, boolean isTruncated, UnaryOperator<T> merge) {
      var crc = new CRC32C();
      long bytes = dataBytes;
      for (View<?> other : others) {
        crc.update(other.etag.getBytes(StandardCharsets.UTF_8));
        bytes += other.dataBytes;
      }
      String merged = others.isEmpty() ? etag : etag + "-" + Long.toHexString(crc.getValue());
      return new View<>(
          isTruncated ? merged + "-t" : merged, bytes, () -> merge.apply(document.get()));
    }
  }

  /**
   * Serves a read whose view is built as {@link RequestWork}, since 1,000 requests may long-poll
   * thousands of znodes.
   */
  public Response read(
      ApiRequest request,
      RequestTarget target,
      ZPath path,
      ToLongFunction<State> estimatedBytes,
      Function<State, ? extends Representation> builder) {
    return read(request, target, path, List.of(), estimatedBytes, builder);
  }

  /**
   * @param others the subtrees outside {@code path} on which the view depends
   */
  public Response read(
      ApiRequest request,
      RequestTarget target,
      ZPath path,
      List<ZPath> others,
      ToLongFunction<State> estimatedBytes,
      Function<State, ? extends Representation> builder) {
    return readListing(request, target, path, others, state -> false, estimatedBytes, builder);
  }

  /**
   * Serves a listing of what the caller may read below {@code path}.
   *
   * @param mayReadBelow admits a caller that may not read {@code path} itself, about which {@code
   *     builder} must then reveal nothing
   */
  public Response readListing(
      ApiRequest request,
      RequestTarget target,
      ZPath path,
      List<ZPath> others,
      Predicate<State> mayReadBelow,
      ToLongFunction<State> estimatedBytes,
      Function<State, ? extends Representation> builder) {
    Function<State, Representation> view =
        state -> RequestWork.compute(estimatedBytes.applyAsLong(state), () -> builder.apply(state));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    Predicate<State> isAllowed =
        state -> !caller.view(state).isDenied(path) || mayReadBelow.test(state);
    Optional<Integer> seconds = LongPoll.pollSeconds(request);
    if (seconds.isEmpty()) {
      return respond(request, caller, path, stateReader.state(request, target), isAllowed, view);
    }
    stateReader.state(request, target);
    // A denied read returns immediately; otherwise its timing would reveal when the znode changes.
    Predicate<State> shouldRespond =
        state ->
            !isAllowed.test(state)
                || !ConditionalHeaders.isCached(
                    request, RequestWork.releasing(() -> view.apply(state).etag()));
    State state =
        longPoll.awaitState(
            request, path, LongPoll.ANY_DEPTH, others, shouldRespond, seconds.get());
    stateReader.requireFresh(request, state);
    return respond(request, caller, path, state, isAllowed, view)
        .header("Preference-Applied", "wait=" + seconds.get());
  }

  private static Response respond(
      ApiRequest request,
      HttpCaller caller,
      ZPath path,
      State state,
      Predicate<State> isAllowed,
      Function<State, Representation> view) {
    if (!isAllowed.test(state)) {
      throw denial(caller, path, state);
    }
    Representation current = view.apply(state);
    boolean isCached = ConditionalHeaders.isCached(request, current.etag());
    if (current.etag().equals(ConditionalHeaders.ABSENT_ETAG)
        && !(isCached && LongPoll.pollSeconds(request).isPresent())) {
      throw ConditionalHeaders.absent(Problems.noNode(path)).atZxid(state.zxid());
    }
    Response response = isCached ? Response.of(304) : current.toResponse();
    return response.etag(current.etag()).zxid(state.zxid());
  }

  /** Returns null if the znode is absent, and throws if it is denied. */
  public static @Nullable Znode findOrDeny(HttpCaller caller, ZPath path, State state) {
    CallerView view = caller.view(state);
    if (view.isDenied(path)) {
      throw denial(caller, path, state);
    }
    return view.find(path);
  }

  private static Problem denial(HttpCaller caller, ZPath path, State state) {
    return Problems.noAuth("not allowed to read " + path, caller).atZxid(state.zxid());
  }
}
