/**
 * The setup file, which keeps grants, rules and queue settings in YAML. This package converts
 * between YAML and the JSON of {@code /setup}; a member validates, plans and applies the content.
 * It depends on no command. Start with {@link io.quorate.cli.setup.SetupFile}.
 */
@NullMarked
package io.quorate.cli.setup;

import org.jspecify.annotations.NullMarked;
