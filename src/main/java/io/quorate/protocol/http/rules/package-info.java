/**
 * {@code /rules}: manages the rules of subtrees and key prefixes, and validates without writing.
 */
@NullMarked
package io.quorate.protocol.http.rules;

import org.jspecify.annotations.NullMarked;
