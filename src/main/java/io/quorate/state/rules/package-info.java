/**
 * The rules on subtrees and key prefixes: value formats and schemas, secrets, and the number of
 * kept versions.
 *
 * <p>Schemas are opaque text here. Values are validated before they enter the log, so the
 * replicated state does not depend on a validator's version. Start with {@code Rules}.
 */
@NullMarked
package io.quorate.state.rules;

import org.jspecify.annotations.NullMarked;
