/** Adapts the JVM to a member: its memory, its JIT compiler and its cryptography. */
@NullMarked
package io.quorate.app.jvm;

import org.jspecify.annotations.NullMarked;
