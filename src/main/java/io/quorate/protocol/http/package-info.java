/**
 * The HTTP API. This package holds the servlet filters that every request passes first, and the
 * Tomcat and Spring MVC configuration. The infrastructure packages are layered, each depending only
 * on those before it: {@code connection}, {@code exchange} (request and response), {@code access},
 * {@code handler} and {@code description}.
 *
 * <p>On top of them, each resource has its own package, on which no other depends, except that
 * {@code setup} uses {@code rules}. Start with {@code znode}.
 */
@NullMarked
package io.quorate.protocol.http;

import org.jspecify.annotations.NullMarked;
