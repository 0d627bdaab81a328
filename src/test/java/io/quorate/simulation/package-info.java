/**
 * The clients of the deterministic simulation, and the model that checks what they observe. Start
 * with {@code Clients}. The simulated machines are in {@code io.quorate.consensus.microraft}.
 */
@NullMarked
package io.quorate.simulation;

import org.jspecify.annotations.NullMarked;
