/**
 * An authoritative DNS server for the registered services. It never recurses or forwards. Start
 * with {@link io.quorate.protocol.dns.DnsServer}; {@code ServiceZone} defines the names.
 */
@NullMarked
package io.quorate.protocol.dns;

import org.jspecify.annotations.NullMarked;
