/**
 * The Java client for Quorate's HTTP API: znodes, watches, locks, leader election, queues and
 * counters. {@link io.quorate.client.AsyncQuorate} has the non-blocking calls.
 *
 * <p>Start with {@link io.quorate.client.Quorate}. The packages below {@code internal} are not part
 * of the API. From the top, their layers are {@code session}, {@code watch}, {@code retry}, {@code
 * transport} and {@code support}.
 *
 * <p>No method accepts or returns null. All types are thread-safe except {@link
 * io.quorate.client.Transaction}, {@link io.quorate.client.Watch} and {@link
 * io.quorate.client.Quorate.Connection}. A thread that is interrupted in a blocking call gets a
 * {@link io.quorate.client.QuorateException} with the code {@code INTERRUPTED}, and its interrupt
 * status remains set.
 */
package io.quorate.client;
