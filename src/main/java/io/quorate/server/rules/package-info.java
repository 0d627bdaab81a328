/**
 * Validates values against the format and JSON Schema of their rules. Start with {@link
 * io.quorate.server.rules.ValueValidator}. The parsers and the schema library are loaded on first
 * use.
 */
@NullMarked
package io.quorate.server.rules;

import org.jspecify.annotations.NullMarked;
