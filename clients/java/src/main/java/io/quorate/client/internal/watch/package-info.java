/**
 * The event stream of one watch from one member, on a shared WebSocket or as server-sent events.
 * Must not depend on sessions. Start with {@code WatchStream}.
 *
 * <p>Internal: any release may change this package.
 */
package io.quorate.client.internal.watch;
