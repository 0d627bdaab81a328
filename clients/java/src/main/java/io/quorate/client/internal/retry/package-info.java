/**
 * Turns attempts into one call: failover, backoff, credentials, idempotency keys, and the outcome
 * of a write. Must not depend on sessions or watches. Start with {@code Call}.
 *
 * <p>Internal: any release may change this package.
 */
package io.quorate.client.internal.retry;
