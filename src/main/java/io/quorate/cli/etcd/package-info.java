/** Reads an etcd member's settings, and translates them into Quorate's configuration. */
@NullMarked
package io.quorate.cli.etcd;

import org.jspecify.annotations.NullMarked;
