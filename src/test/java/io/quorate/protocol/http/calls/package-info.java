@NullMarked
package io.quorate.protocol.http.calls;

import org.jspecify.annotations.NullMarked;
