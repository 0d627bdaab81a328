/**
 * Runs each client library's own tests. They take longest, and this package's name lets them start
 * early in CI.
 */
@NullMarked
package io.quorate.libraries;

import org.jspecify.annotations.NullMarked;
