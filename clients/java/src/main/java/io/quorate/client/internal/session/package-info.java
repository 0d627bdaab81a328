/**
 * The state that outlasts a call: sessions and their heartbeats, leased items, the last zxid seen,
 * and timed waits. Must not depend on the recipes. Start with {@code ClusterClient}, through which
 * the API reaches all internal packages.
 *
 * <p>Internal: any release may change this package.
 */
package io.quorate.client.internal.session;
