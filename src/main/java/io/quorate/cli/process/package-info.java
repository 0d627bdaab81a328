/**
 * Starts programs so that they inherit the state of the CLI's caller, not that of the JVM, and
 * forwards signals to them. Depends only on the JDK. Start with {@link
 * io.quorate.cli.process.ChildProcesses}.
 */
@NullMarked
package io.quorate.cli.process;

import org.jspecify.annotations.NullMarked;
