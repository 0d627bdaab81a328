/**
 * Finds the clients that gain read access through a change, and decides whether the request permits
 * that. Does not depend on the rest of the server. Start with {@link
 * io.quorate.server.access.ReadGains}, which defines the terms.
 */
@NullMarked
package io.quorate.server.access;

import org.jspecify.annotations.NullMarked;
