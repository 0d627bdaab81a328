/** The JIT warm-up of a member that starts while its cluster is under load. */
@NullMarked
package io.quorate.app.warmup;

import org.jspecify.annotations.NullMarked;
