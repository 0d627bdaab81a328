/**
 * The boundary between the server and the JVM's threads, timers and heap. Start with {@code
 * Environment}. Does not depend on the request pipeline.
 */
@NullMarked
package io.quorate.server.env;

import org.jspecify.annotations.NullMarked;
