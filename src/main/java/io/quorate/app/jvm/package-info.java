/** Returns the unused memory of the JVM to the operating system. */
@NullMarked
package io.quorate.app.jvm;

import org.jspecify.annotations.NullMarked;
