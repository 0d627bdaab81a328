/**
 * The run that a class cache is recorded from. Open {@link io.quorate.app.rehearsal.Rehearsal}
 * first.
 */
@NullMarked
package io.quorate.app.rehearsal;

import org.jspecify.annotations.NullMarked;
