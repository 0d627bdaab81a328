/**
 * Sends one attempt to one member, as a call on the {@code /calls} WebSocket or as an HTTP request.
 * Has no retries, and depends only on {@code support}. Start with {@code ClusterTransport}.
 *
 * <p>Internal: any release may change this package.
 */
package io.quorate.client.internal.transport;
