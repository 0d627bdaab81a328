package io.quorate.client.internal.retry;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.transport.Address;
import io.quorate.client.internal.transport.WireRequest;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An attempt that has listeners, with what they add to it. Confined to the thread of its call. */
public final class ObservedAttempt {
  /** The headers that change the meaning of a request or of its response. */
  private static final Pattern RESERVED_HEADER =
      Pattern.compile(
          "(?i)(Quorate|Content|If|Accept|Proxy|Sec)-.*|Accept|Authorization|Connection|Expect"
              + "|Host|Idempotency-Key|Origin|Prefer|Range|Transfer-Encoding|Upgrade");

  private static final Pattern PATH_PARAMETER = Pattern.compile("[?&]path=([^&]*)");

  public final String method;
  public final Address member;
  public final int number;

  private final Request request;
  private final Map<String, String> addedHeaders = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final List<Consumer<End>> endCallbacks = new ArrayList<>();
  private final long startNanos = System.nanoTime();

  public record End(OptionalInt status, Optional<QuorateException> error, Duration duration) {}

  ObservedAttempt(Request request, Address member) {
    this.request = request;
    this.method = request.method;
    this.member = member;
    this.number = request.attemptCount;
  }

  public String route() {
    return request.target().substring(1).split("[/?]", 2)[0];
  }

  public String path() {
    String target = request.target();
    Matcher parameter = PATH_PARAMETER.matcher(target);
    String encoded =
        parameter.find()
            ? parameter.group(1)
            : target.substring(1 + route().length()).split("\\?", 2)[0].replace("+", "%2B");
    return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
  }

  public void addHeader(String name, String value) {
    WireRequest.requireValidHeader(name, value);
    if (RESERVED_HEADER.matcher(name).matches()
        || request.headers.keySet().stream().anyMatch(name::equalsIgnoreCase)) {
      throw new IllegalArgumentException(
          "a listener cannot set " + name + ", which is one of the client's own headers");
    }
    addedHeaders.put(name, value);
  }

  public void onEnd(Consumer<End> callback) {
    endCallbacks.add(callback);
  }

  WireRequest toWire() {
    return request.toWire(addedHeaders);
  }

  /** Runs the callbacks in reverse order, so that their scopes nest. */
  void end(OptionalInt status, Optional<QuorateException> error, ConnectionTracker log) {
    var end = new End(status, error, Duration.ofNanos(System.nanoTime() - startNanos));
    endCallbacks.reversed().forEach(callback -> log.deliver(callback, end));
  }

  @Override
  public String toString() {
    return "%s /%s, attempt %d at %s".formatted(method, route(), number, member.base());
  }
}
