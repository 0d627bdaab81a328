/**
 * Jute, ZooKeeper's serialization format, and the protocol's constants. The client port and the
 * migration share {@code JuteReader} and {@code JuteWriter}.
 */
@NullMarked
package io.quorate.protocol.zookeeper.jute;

import org.jspecify.annotations.NullMarked;
