/** Logging of events that unauthenticated clients can cause. Depends on no other package. */
@NullMarked
package io.quorate.security.logging;

import org.jspecify.annotations.NullMarked;
