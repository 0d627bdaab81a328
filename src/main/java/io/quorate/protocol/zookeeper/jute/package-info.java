/**
 * Jute, ZooKeeper's serialization format, and the protocol's constants. {@code JuteReader} and
 * {@code JuteWriter} read and write client frames without copying; {@code JuteInput} and {@code
 * JuteOutput} are for streams and files. They are separate because an event loop must not block and
 * checks every length against its frame, whereas a snapshot has no frames and can exceed the heap.
 */
@NullMarked
package io.quorate.protocol.zookeeper.jute;

import org.jspecify.annotations.NullMarked;
