package io.quorate.client.internal.retry;

import io.quorate.client.internal.support.Stopwatch;
import io.quorate.client.internal.transport.ClusterTransport;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The state that all calls and watches of one client share. Each part is thread-safe.
 *
 * @param sequencedKeys empty for a short-lived client, whose keys are plain: a member would keep a
 *     record of its client ID that no later write acknowledges
 * @param stopwatches starts a stopwatch when a request is sent
 * @param zxidListener receives the {@code Quorate-Zxid} of each response
 * @param reloadsTls whether a rejected certificate may be renewed
 */
public record CallContext(
    ClusterTransport transport,
    ConnectionTracker connectionTracker,
    Credentials credentials,
    CallListeners callListeners,
    Optional<IdempotencyKeys> sequencedKeys,
    Supplier<Stopwatch> stopwatches,
    Consumer<String> zxidListener,
    boolean reloadsTls) {}
