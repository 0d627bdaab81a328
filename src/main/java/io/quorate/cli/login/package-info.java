/**
 * Obtains, stores and refreshes the tokens of {@code quorate login}. Depends on no command. Start
 * with {@link io.quorate.cli.login.LoginStore}.
 */
@NullMarked
package io.quorate.cli.login;

import org.jspecify.annotations.NullMarked;
